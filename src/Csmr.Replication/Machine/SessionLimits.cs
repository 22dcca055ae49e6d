namespace Csmr.Replication.Machine;

/// <summary>Bounds of the session table of a group, the same at every replica.</summary>
public sealed record SessionLimits
{
    /// <summary>Kept results of all sessions together, at most. The budget of a server's memory mostly refuses new ones long before.</summary>
    public int ResultsMax { get; init; } = 100_000_000;

    /// <summary>The most pending operations: composite ones, and commands that wait for them. The group refuses further ones.</summary>
    public int PendingMax { get; init; } = 20_000;

    /// <summary>The same limit for the memory of pending operations and channels, in bytes.</summary>
    public long PendingBytesMax { get; init; } = 128 << 20;

    /// <summary>
    /// The memory of long answers, in bytes, from which on the group refuses composite operations. The host refuses other commands earlier (<see cref="ReplicatedMachine.KeptBytes"/>).
    /// </summary>
    public long LongBytesMax { get; init; } = 512 << 20;

    /// <summary>What one batch may add: long answers, pending operations, and the entities that it writes (<see cref="BatchRun"/>).</summary>
    public long BatchBytesMax { get; init; } = 1 << 20;

    /// <summary>
    /// The longest time between a request's entry and its expiry, in milliseconds. The group refuses requests with a later expiry. The limit is an hour above the one that gateways
    /// set, because callers' clocks may differ from the group's.
    /// </summary>
    public long RetentionMsMax { get; init; } = 25L * 3600 * 1000;
}
