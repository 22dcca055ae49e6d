namespace Csmr.Replication.Machine;

/// <summary>A composite operation that is not exposed yet, as seen by one of its groups.</summary>
/// <param name="SinceMs">The group's time when the operation arrived.</param>
/// <param name="IsFinal">Whether all groups have proposed timestamps.</param>
/// <param name="IsExecuted">Whether this group's steps are done.</param>
public readonly record struct PendingComposite(
    RequestId Id, IReadOnlyList<GroupId> Destinations, long SinceMs, bool IsFinal, bool IsExecuted)
{
    /// <summary>Whether it holds no keys any more, and only waits for its last messages.</summary>
    public bool IsGivenUp { get; init; }

    public Multicast.OwedMessage? WaitsFor { get; init; }

    /// <summary>Its steps; see <see cref="Ports.ICompositeLanguage"/>.</summary>
    public ReadOnlyMemory<byte> Program { get; init; }
}
