using System.Text.Json.Serialization;

namespace Csmr.Administration.Status;

public sealed record OverviewAnswer(
    string Composition,
    long Version,
    string Gateway,
    long AgeMs,
    OverviewState State,
    IEnumerable<OverviewNode> Nodes,
    int GroupCount,
    IEnumerable<OverviewGroup> Groups);

public sealed record OverviewState(
    string Code,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Group,
    IEnumerable<string> Nodes,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Detail,
    long Lag,
    int Count,
    int AtRisk,
    int FragileCount,
    IEnumerable<string> Fragile);

public sealed record OverviewNode(string Node, int Leads, int Replicas, bool Answers);

public sealed record OverviewGroup(
    string Group,
    string Service,
    string Machine,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Leader,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Problem,
    long LastSlot,
    long StateBytes,
    IEnumerable<OverviewReplica> Replicas)
{
    /// <summary>True if the group needs a reset; else null.</summary>
    public bool? Lost { get; init; }

    /// <summary>The nodes whose replicas have their state on disk; null if none has.</summary>
    public IReadOnlyList<string>? OnDisk { get; init; }
}

public sealed record OverviewReplica(string Replica, string Node, string State, long Lag, bool Votes)
{
    /// <summary>The lanes that it leads, from 1; null if it leads none.</summary>
    public IReadOnlyList<int>? Lanes { get; init; }
}

public sealed record CompositionAnswer(
    string Composition,
    IEnumerable<string> Exposed,
    int CheckpointGroupsMax,
    IEnumerable<ComposedService> Compositions,
    IEnumerable<ReplicatedService> Services);

public sealed record ComposedService(string Name, string Kind, IEnumerable<ComposedPart> Parts);

public sealed record ComposedPart(string Service, [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Share);

public sealed record ReplicatedService(string Name, string Machine, bool IsInMemory, IEnumerable<string> Groups, bool? IsEntity = null)
{
    /// <summary>Its shard in each of these groups; null if they are not shared. Steps and checkpoints name shards.</summary>
    public IEnumerable<string>? Shards { get; init; }
}

public sealed record HistoryAnswer(
    int StepMs, long EndsAtMs, double?[] PerSecond, double?[] Failed, double?[] MedianMs, double?[] P99Ms, IEnumerable<string> Silent);

public sealed record EventsAnswer(IEnumerable<PastEvent> Events, IEnumerable<PastJob> Jobs);

public sealed record PastEvent(
    long AtMs, string Kind, string Node, [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Group);

public sealed record PastJob(
    long AtMs,
    string Kind,
    string State,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Checkpoint,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Keys);

public sealed record MovesAnswer(IEnumerable<MovableGroups> Sets, IEnumerable<MovedKeys> Moved);

public sealed record MovableGroups(IEnumerable<string> Groups, IEnumerable<string> Homes);

public sealed record WaitersAnswer(int Count, IEnumerable<Waiter> Waiters);

public sealed record Waiter([property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Owner, long WaitedMs);

public sealed record CallerAnswer(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Name,
    bool AccessControl,
    IEnumerable<string> Areas,
    IEnumerable<string> Operations,
    IEnumerable<string> Direct,
    IEnumerable<string> Reads,
    bool Transactions,
    string Cluster,
    string Composition,
    long Version,
    string? ApiPage,
    IEnumerable<DataStore> Stores)
{
    /// <summary>True if the manifest has workflows; else null.</summary>
    public bool? Workflows { get; init; }
}

/// <summary>A service, or a partition of services with one machine. <c>Homes</c> are its groups without the spare ones.</summary>
public sealed record DataStore(string Name, string Machine, bool? IsEntity, IEnumerable<string> Groups, IEnumerable<string> Homes)
{
    /// <summary>The indexes of an entity; null if it has none.</summary>
    public IEnumerable<DataIndex>? Indexes { get; init; }

    /// <summary><c>Groups</c> and <c>Homes</c> name shards. This is the group of each one that has another name; null for none.</summary>
    public IReadOnlyDictionary<string, string>? SharedGroups { get; init; }
}

/// <summary>An index with the names of its two operations, and the arguments that choose entities.</summary>
public sealed record DataIndex(string Name, string Find, string Count, IEnumerable<FilterArgument> Arguments);

/// <summary><c>Schema</c> is the text of a JSON Schema, if the type alone does not say all.</summary>
public sealed record FilterArgument(string Name, string Type, string Summary, bool IsOptional, string? Schema);

public sealed record ServersAnswer(
    IEnumerable<ServerLoad> Servers, int SlowMsMin, IEnumerable<PastCall> Calls, IReadOnlyDictionary<string, long> DeadJobs)
{
    public JobTrouble? Jobs { get; init; }

    /// <summary>Null if no message is dead or late.</summary>
    public MessageTrouble? Messages { get; init; }

    /// <summary>Null if no workflow has failed or lacks a worker.</summary>
    public WorkflowTrouble? Workflows { get; init; }

    /// <summary>Null if none has reported.</summary>
    public IEnumerable<ListedProjection>? Projections { get; init; }

    /// <summary>The names of further ones that have reported once; null if there is none. Their tables may still exist.</summary>
    public IEnumerable<string>? FormerProjections { get; init; }
}

/// <summary><c>Problem</c> is null if there is none. It lacks the reason if the caller may not see keys.</summary>
public sealed record ListedProjection(string Name, long LagMs, long FailedRows, string? Problem, bool IsSilent);

/// <summary>The number of dead messages, and the groups in which one has waited for more than a minute.</summary>
public sealed record MessageTrouble(long Dead, IEnumerable<string> LateGroups);

/// <summary>The dead jobs of a cluster, and those that no worker takes. <c>Queues</c> are the worst of <c>QueueCount</c>.</summary>
public sealed record JobTrouble(long Dead, long Untaken, int QueueCount, IEnumerable<QueueTrouble> Queues);

/// <summary><c>Queue</c> is null if the caller may not see keys.</summary>
public sealed record QueueTrouble(string Group, string? Queue, long Dead, long Untaken, bool IsPaused);

public sealed record ServerLoad(string Server, long MemoryUsedBytes, long MemoryBytes, long? DiskUsedBytes, long? DiskBytes);

public sealed record PastCall(long AtMs, string Operation, string Gateway, long DurationMs, string? Failure);

public sealed record LengthsAnswer(IEnumerable<PastLength> Lengths);

public sealed record PastLength(long AtMs, long Jobs, long Dead);

public sealed record WorkersAnswer(int Count, IEnumerable<ListedWorker> Workers, IEnumerable<string> Silent);

public sealed record ListedWorker(string Name, string Gateway, long? AskedAgeMs, long SeenAgeMs);
