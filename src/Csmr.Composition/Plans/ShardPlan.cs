namespace Csmr.Composition.Plans;

/// <summary>
/// One partition of one service, with its own state machine. A <see cref="Router"/> leads a key to its shard, which is the key's
/// <em>original group</em>. A service that shares no group has one group for each shard, with the same name.
/// </summary>
public sealed record ShardPlan
{
    /// <summary>The remedy if <see cref="HasOtherKeys"/> is true.</summary>
    public const string KeysStay = "Stored keys do not move when the manifest changes, so calls would not find them: "
        + "restore the old partitions (docs/operate/manifest-changes.md explains how to repartition a service)";

    /// <summary>The remedy if a manifest gives a shard another group.</summary>
    public const string GroupStays = "Stored keys do not move when the manifest changes, so calls would not find them: "
        + "restore the old 'group', or finish its move first (docs/operate/share-a-group.md)";

    /// <summary>Its name: that of the service, and for a partition a dot and more.</summary>
    public required GroupId Id { get; init; }

    /// <summary>The group that has its keys until they are moved.</summary>
    public required GroupId Group { get; init; }

    public required string Service { get; init; }

    /// <summary>Its position among the service's partitions, starting at 0.</summary>
    public int Part { get; init; }

    /// <summary>
    /// Whether it has no keys of its own. Its group takes those that the balancer moves out of the service's other groups.
    /// </summary>
    public bool IsSpare { get; init; }

    /// <summary>The shared group that its service is about to move to, without the number of a partition; null if it stays.</summary>
    public string? MovesTo { get; init; }

    /// <summary>Whether it only gives a shared group the code of a service that moves there. It never has keys.</summary>
    public bool IsGuest => Id.IsGuest;

    /// <summary>Whether clients can follow its changes (<see cref="Plan.Followed"/>).</summary>
    public bool IsFollowed { get; init; }

    /// <inheritdoc cref="Plan.IsCalledByWorkflows"/>
    public bool IsCalledByWorkflows { get; init; }

    /// <summary>Assigns the service's keys to its partitions; null if the service has a single shard.</summary>
    public PartitionFunction? Function { get; init; }

    /// <summary>
    /// The keys that calls look up here: a text for each partition function that leads to it; empty if it is no partition.
    /// </summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>The type of its state machine.</summary>
    public required IStateMachineType Machine { get; init; }

    public MachineDefinition Definition => Machine.Definition;

    public required MachineSettings Settings { get; init; }

    /// <summary>Returns the service in the name of a shard, or the name that a group has in common with its other partitions.</summary>
    public static string GetService(string name) => new GroupId(name).Service.ToString();

    /// <summary>
    /// Whether calls look up other keys in a shard than before. The stored keys stay in the old shard, so calls would not find them. It is
    /// no problem if only a partition function was added or removed.
    /// </summary>
    /// <param name="before">The old value of <see cref="Keys"/>.</param>
    /// <param name="now">The new value.</param>
    public static bool HasOtherKeys(IReadOnlyCollection<string> before, IReadOnlyCollection<string> now) =>
        before.Except(now).Any() && now.Except(before).Any();
}
