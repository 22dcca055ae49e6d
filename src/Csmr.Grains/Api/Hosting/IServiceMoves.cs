namespace Csmr.Grains.Hosting;

/// <summary>A node's note that the keys of a service have begun to move to a shared group.</summary>
/// <param name="Destination">The shared group, without the number of a partition.</param>
/// <param name="ArrivedAtMs">When the node has heard that all keys are there; null before.</param>
[GenerateSerializer, Immutable, Alias("csmr.ServiceMove")]
public sealed record ServiceMove([property: Id(0)] string Destination, [property: Id(1)] long? ArrivedAtMs)
{
    /// <summary>Says what to do if a manifest lacks the move.</summary>
    public string ExplainUnfinished(string service) =>
        $"the keys of '{service}' have begun to move to group '{Destination}', and that cannot be undone. Keep 'movesTo: {Destination}' "
        + $"at it until 'csmr move-keys {service} --into {Destination}' has ended. Then write 'movedTo: {Destination}'";
}

/// <summary>The moves that a node keeps on its disk, until the former groups of their services are dropped. Thread-safe.</summary>
public interface IServiceMoves
{
    /// <summary>The moves by the names of their services.</summary>
    IReadOnlyDictionary<string, ServiceMove> All { get; }

    /// <summary>Stores a move durably. One that has arrived stays as it is.</summary>
    void Keep(string service, ServiceMove move);
}
