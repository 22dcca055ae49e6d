namespace Csmr.Grains.Routing;

/// <summary>What has happened in the cluster in the last hour, for people.</summary>
public interface IClusterHistory
{
    /// <summary>The cluster's name.</summary>
    string Cluster { get; }

    /// <summary>Asks all gateways for their calls, and adds them up.</summary>
    /// <returns>The calls.</returns>
    Task<CallFigures> GetCallsAsync();

    /// <summary>The events that this silo has noticed, the newest first.</summary>
    /// <param name="countMax">How many to return at most.</param>
    /// <returns>The events.</returns>
    IReadOnlyList<ClusterEvent> GetEvents(int countMax);

    /// <summary>Asks all silos for the calls that wait to take a key, such as a lock.</summary>
    /// <param name="group">The key's original group.</param>
    /// <param name="key">The key.</param>
    /// <returns>The calls, the oldest first. Calls at silos that do not answer are missing.</returns>
    Task<IReadOnlyList<WaitingClient>> GetWaitersAsync(GroupId group, string key);

    /// <summary>Asks all silos for their reports.</summary>
    /// <returns>The reports, by the silos' names. Silos that do not answer are missing.</returns>
    Task<IReadOnlyList<SiloReport>> GetReportsAsync();

    /// <summary>Asks all gateways for their measurements of a queue.</summary>
    /// <param name="group">The queue's original group.</param>
    /// <param name="queue">The queue.</param>
    /// <returns>The measurements, the oldest first. A length holds until the next one.</returns>
    Task<IReadOnlyList<QueueLength>> GetLengthsAsync(GroupId group, string queue);

    /// <summary>Asks all gateways for the workers of a queue.</summary>
    /// <param name="group">The queue's original group.</param>
    /// <param name="queue">The queue.</param>
    /// <returns>The workers.</returns>
    Task<SeenWorkers> GetWorkersAsync(GroupId group, string queue) => Task.FromResult(new SeenWorkers([], []));
}

/// <summary>The workers of a queue in the last hour.</summary>
/// <param name="Workers">Each worker once, the one with the latest call first.</param>
/// <param name="Silent">The silos that did not answer. Workers there are missing.</param>
public sealed record SeenWorkers(IReadOnlyList<SeenWorker> Workers, IReadOnlyList<string> Silent);

/// <summary>A worker of a queue. It is sent between silos as JSON, so its members keep their names.</summary>
/// <param name="Name">The name that it has given, or its address; empty for all callers that have neither.</param>
/// <param name="Gateway">The gateway of its latest call.</param>
/// <param name="AskedAgeMs">The time since it has asked for a job; null if it has only renewed leases.</param>
/// <param name="SeenAgeMs">The time since it has asked for a job or renewed a lease.</param>
[Alias("csmr.SeenWorker")]
public sealed record SeenWorker(string Name, string Gateway, long? AskedAgeMs, long SeenAgeMs);

/// <summary>What a silo tells about itself. It is sent between silos as JSON, so its members keep their names.</summary>
/// <param name="Silo">Its name.</param>
/// <param name="Memory">The memory of its process, and the most that the process can get.</param>
/// <param name="Disk">The disk of its replicas, with all other files on it; null if it has none.</param>
/// <param name="Calls">Its latest failed and slow calls.</param>
/// <param name="Dead">The dead jobs in the groups that it has measured.</param>
[Alias("csmr.HistoryReport")]
public sealed record SiloReport(string Silo, Space Memory, Space? Disk, IReadOnlyList<NotableCall> Calls, IReadOnlyList<DeadJobs> Dead)
{
    /// <summary>The groups with queues that it leads.</summary>
    public IReadOnlyList<QueueReport> Queues { get; init; } = [];

    /// <summary>The groups with entities that it leads.</summary>
    public IReadOnlyList<OutboxReport> Outboxes { get; init; } = [];

    /// <summary>The groups with workflows that it leads.</summary>
    public IReadOnlyList<WorkflowReport> Workflows { get; init; } = [];

    /// <summary>The projections that have reported to it.</summary>
    public IReadOnlyList<ProjectionStatus> Projections { get; init; } = [];

    /// <summary>The projections of which it has only the name.</summary>
    public IReadOnlyList<string> ProjectionNames { get; init; } = [];
}

/// <summary>The number of a group's dead messages, and the age of its oldest waiting one, at a time of the group.</summary>
public sealed record OutboxReport(string Group, long AtMs, long Dead, long WaitMs);

/// <summary>The jobs of a group that need a person.</summary>
/// <param name="Dead">Its dead jobs.</param>
/// <param name="Untaken">The number of jobs that no worker takes.</param>
/// <param name="QueueCount">The number of queues with jobs of either kind.</param>
/// <param name="Worst">Those with the most such jobs.</param>
public sealed record QueueReport(DeadJobs Dead, long Untaken, int QueueCount, IReadOnlyList<TroubledQueue> Worst);

/// <summary>A queue with jobs that need a person.</summary>
/// <param name="Group">Its original group.</param>
/// <param name="Queue">Its name.</param>
/// <param name="Dead">The number of its dead jobs.</param>
/// <param name="Untaken">The number of its jobs that no worker takes.</param>
/// <param name="IsPaused">Whether its limits allow no take.</param>
public sealed record TroubledQueue(string Group, string Queue, long Dead, long Untaken, bool IsPaused);

/// <summary>The used part of a memory or disk.</summary>
/// <param name="UsedBytes">The bytes that are not free.</param>
/// <param name="Bytes">All bytes.</param>
public sealed record Space(long UsedBytes, long Bytes);

/// <summary>A call that has failed or was slow.</summary>
/// <param name="AtMs">Its end, in milliseconds since 1970-01-01 UTC.</param>
/// <param name="Operation">Its operation.</param>
/// <param name="DurationMs">The time from its arrival to its answer.</param>
/// <param name="Failure"><c>unavailable</c>, <c>outcome-unknown</c> or <c>fault</c>; null if it was only slow.</param>
public sealed record NotableCall(long AtMs, string Operation, long DurationMs, string? Failure)
{
    /// <summary>A call is slow from this duration on.</summary>
    public const int SlowMsMin = 250;
}

/// <summary>The dead jobs in the queues of a group.</summary>
/// <param name="Group">The group.</param>
/// <param name="AtMs">The time of the measurement, in milliseconds since 1970-01-01 UTC.</param>
/// <param name="Count">Their number.</param>
public sealed record DeadJobs(string Group, long AtMs, long Count);

/// <summary>A measurement of a queue.</summary>
/// <param name="AtMs">Its time, in milliseconds since 1970-01-01 UTC.</param>
/// <param name="Jobs">The jobs that are not dead.</param>
/// <param name="Dead">The dead jobs.</param>
[Alias("csmr.QueueLength")]
public sealed record QueueLength(long AtMs, long Jobs, long Dead);

/// <summary>A call that waits to take a key.</summary>
/// <param name="Owner">The owner that the call names; null if it names none.</param>
/// <param name="WaitedMs">How long it has waited, in milliseconds.</param>
[Alias("csmr.WaitingClient")]
public sealed record WaitingClient(string? Owner, long WaitedMs);

/// <summary>The calls of the last hour.</summary>
/// <param name="StepMs">The length of a step, in milliseconds.</param>
/// <param name="EndsAtMs">The end of the last step, in milliseconds since 1970-01-01 UTC.</param>
/// <param name="Steps">The steps, the oldest first.</param>
/// <param name="Silent">The silos that did not answer. Calls there are missing.</param>
public sealed record CallFigures(int StepMs, long EndsAtMs, IReadOnlyList<CallStep> Steps, IReadOnlyList<string> Silent);

/// <summary>The calls of a short time.</summary>
/// <param name="PerSecond">The number of calls in a second.</param>
/// <param name="Failed">The calls that were not executed, or whose outcome is unknown.</param>
/// <param name="MedianMs">The median of their durations; null if there was no call.</param>
/// <param name="P99Ms">The duration that one call in a hundred exceeded.</param>
public readonly record struct CallStep(double PerSecond, long Failed, double? MedianMs, double? P99Ms);

/// <summary>The kind of an event.</summary>
public enum ClusterEventKind
{
    /// <summary>A node leads a group.</summary>
    Leader = 0,

    /// <summary>A group has no leader. The node has led it before.</summary>
    NoLeader = 1,

    /// <summary>A silo takes part in the cluster.</summary>
    SiloUp = 2,

    /// <summary>A silo does not take part any more.</summary>
    SiloDown = 3,
}

/// <summary>An event.</summary>
/// <param name="AtMs">When it was noticed, in milliseconds since 1970-01-01 UTC.</param>
/// <param name="Kind">Its kind.</param>
/// <param name="Node">The node or silo.</param>
/// <param name="Group">The group; null if it is about a silo.</param>
public readonly record struct ClusterEvent(long AtMs, ClusterEventKind Kind, string Node, string? Group);
