using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Messages;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Replication.Verifying;
using Orleans.Concurrency;

namespace Csmr.Grains.Replicas;

/// <summary>
/// The executing half of a replica, which owns the replicated state. Only grains of the same silo call it.
/// </summary>
[Alias("csmr.IReplicaGrain")]
internal interface IReplicaGrain : IGrainWithStringKey
{
    /// <summary>Applies chosen entries in order, then answers reads.</summary>
    /// <returns>The answers to the batches that have a token.</returns>
    /// <remarks>A time-out would stop a replica that hangs, and take its server out of the load balancer.</remarks>
    [Alias("Execute"), ResponseTimeout("365.00:00:00")]
    Task<ExecutionResult> ExecuteAsync(ExecutionWork work);

    /// <summary>Empties the state, because another replica of the group starts in this silo.</summary>
    /// <returns>Completes when all earlier work is done and the state is empty.</returns>
    [Alias("Reset"), ResponseTimeout("00:05:00")]
    Task ResetAsync();

    /// <summary>Packs a batch of messages for each of some other groups.</summary>
    /// <param name="after">For each of them, the number of the last message that it has acknowledged.</param>
    [Alias("PackOutgoing"), ResponseTimeout("00:05:00")]
    Task<Immutable<byte[][]>> PackOutgoingAsync([Immutable] string[] to, [Immutable] long[] after);

    /// <summary>Packs the first updates that are due without a call (<see cref="ITimedStateMachine"/>).</summary>
    [Alias("PackDue"), ResponseTimeout("00:05:00")]
    Task<byte[][]> PackDueAsync(long nowMs);

    /// <summary>Lists the atomic calls that are not finished.</summary>
    /// <param name="nowMs">The group's time. It is later than that of the last entry.</param>
    /// <returns>Their number, and the oldest ones.</returns>
    [Alias("Pending"), ResponseTimeout("00:05:00")]
    Task<PendingStatus> PendingAsync(long nowMs);

    /// <summary>Captures the current state. Another thread can write it while this grain goes on executing.</summary>
    /// <returns>The state, or the reason why there is none.</returns>
    [Alias("Capture"), ResponseTimeout("01:00:00")]
    Task<CapturedState> CaptureAsync();

    /// <summary>The same, with a head for the tables. That ends the present changes of the maps.</summary>
    [Alias("CaptureHead"), ResponseTimeout("01:00:00")]
    Task<CapturedState> CaptureHeadAsync();

    /// <summary>Captures the keys for the balancer. Another thread can read them while this grain goes on executing.</summary>
    [Alias("SurveyKeys"), ResponseTimeout("00:01:00")]
    Task<CapturedKeys> SurveyKeysAsync();

    /// <summary>Captures the queues for the metrics. Another thread can read them while this grain goes on executing.</summary>
    [Alias("CaptureFigures")]
    Task<CapturedFigures> CaptureFiguresAsync(long nowMs);

    /// <summary>Captures the messages. Another thread can read them while this grain goes on executing.</summary>
    [Alias("CaptureOutboxes"), ResponseTimeout("00:05:00")]
    Task<CapturedOutboxes> CaptureOutboxesAsync();
}

/// <summary>A batch of work for the replica grain. Both grains are in one silo, so it is passed by reference and never serialized.</summary>
[GenerateSerializer, Immutable, Alias("csmr.ExecutionWork")]
internal sealed class ExecutionWork
{
    /// <summary>The slot of a snapshot that replaces the state before all other work; <see cref="Slot.None"/> for no snapshot.</summary>
    [field: NonSerialized]
    public Slot Restore { get; set; }

    /// <summary>Chosen entries, in slot order.</summary>
    [field: NonSerialized]
    public List<Delivery> Deliveries { get; } = [];

    /// <summary>Reads, which are answered after the entries.</summary>
    [field: NonSerialized]
    public List<PendingRead> Reads { get; } = [];

    /// <summary>The group's time, taken after the reads have arrived; 0 if it is unknown.</summary>
    [field: NonSerialized]
    public long TimeMs { get; set; }

    /// <summary>Questions about requests that wait. They are answered after the entries, when a request has its reply.</summary>
    [field: NonSerialized]
    public List<PendingRead> Awaits { get; } = [];

    /// <summary>New watches. They are notified of writes after the entries.</summary>
    [field: NonSerialized]
    public List<PendingWatch> Watches { get; } = [];

    /// <summary>The tokens of cancelled watches. They are removed before the entries are applied, so that no entry notifies a caller that has gone.</summary>
    [field: NonSerialized]
    public List<long> CancelledWatches { get; } = [];

    /// <summary>Whether to notify the first caller of each queue of watches without a write.</summary>
    [field: NonSerialized]
    public bool IsRecheckDue { get; set; }
}

/// <summary>A batch of reads, or of ids of requests.</summary>
internal readonly record struct PendingRead(long Token, byte[] Batch);

/// <summary>A watch.</summary>
/// <param name="Call">The call and its slot; see <see cref="WatchRequest.Pack"/>.</param>
/// <param name="WaitedMs">The time that the caller has waited, if it wants to change the state that the call has touched; null if it only wants to read it.</param>
internal readonly record struct PendingWatch(long Token, byte[] Call, long? WaitedMs);

/// <summary>The results of a batch of work. Passed by reference within one silo.</summary>
[GenerateSerializer, Immutable, Alias("csmr.ExecutionResult")]
internal sealed class ExecutionResult
{
    /// <summary>The packed replies by the token of the proposal or read.</summary>
    [field: NonSerialized]
    public List<(long Token, byte[] Replies)> Answers { get; } = [];

    /// <summary>The groups that have unacknowledged messages, with the numbers of the oldest and the newest one.</summary>
    [field: NonSerialized]
    public List<(GroupId To, long Oldest, long Newest)> Outgoing { get; } = [];

    [Id(0)]
    public long AppliedUpTo { get; set; }

    /// <summary>The group's time at that slot, in milliseconds.</summary>
    [Id(1)]
    public long TimeMs { get; set; }

    /// <summary>The memory of the long answers that are kept for repetitions, in bytes.</summary>
    [Id(3)]
    public long KeptBytes { get; set; }

    /// <summary>Whether a caller waits to change state (<see cref="FairWatchQueues"/>).</summary>
    [Id(4)]
    public bool HasWaitingWriters { get; set; }

    /// <summary>The earliest time at which the state machine has work without a call.</summary>
    [Id(5)]
    public long DueAtMs { get; set; } = long.MaxValue;

    /// <inheritdoc cref="GroupOutboxes.FindDueTime"/>
    [field: NonSerialized]
    public long MessagesAtMs { get; set; } = long.MaxValue;

    /// <inheritdoc cref="MemoryUsage.FindSweepTime"/>
    [field: NonSerialized]
    public long SweepAtMs { get; set; } = long.MaxValue;

    /// <inheritdoc cref="MemoryUsage.LargestRow"/>
    [field: NonSerialized]
    public long LargestRow { get; set; }

    /// <summary>The arrival of the oldest pending atomic call, and of the oldest one that is not overdue; null if there is none.</summary>
    [field: NonSerialized]
    public (long? PendingMs, long? WaitMs) Oldest { get; set; }

    /// <inheritdoc cref="ReplicatedMachine.LastReset"/>
    [field: NonSerialized]
    public long LastReset { get; set; }

    /// <inheritdoc cref="Snapshots.RaiseMark.Slot"/>
    [field: NonSerialized]
    public Slot RaisedAt { get; set; }

    /// <summary>Null if the replica has no state.</summary>
    [field: NonSerialized]
    public Suspicion? Suspicion { get; set; }

    /// <summary>The code that executes the next entry, and whether the group has named it.</summary>
    [field: NonSerialized]
    public (MachineBuild? Code, bool IsNamed) Build { get; set; }

    /// <inheritdoc cref="BuildStatus.Migration"/>
    [field: NonSerialized]
    public MigrationStatus? Migration { get; set; }

    /// <summary>The size of the rows that a snapshot of the tables would take out of the memory; null if the machine has no maps.</summary>
    [field: NonSerialized]
    public long? ChangedBytes { get; set; }

    /// <inheritdoc cref="Replication.Tables.MachineMaps.MeasureRows"/>
    [field: NonSerialized]
    public long RowBytes { get; set; }

    /// <summary>How long the entries of the work took, without its reads.</summary>
    [field: NonSerialized]
    public TimeSpan Duration { get; set; }

    /// <summary>The build that the work needed and the server lacks. The state is gone then, and only the answers count.</summary>
    [field: NonSerialized]
    public string? MissingBuild { get; set; }
}

/// <summary>The state of a replica at one slot. Passed by reference within one silo.</summary>
[GenerateSerializer, Immutable, Alias("csmr.CapturedState")]
internal sealed class CapturedState
{
    /// <summary>The state, which does not change any more; null if the state machine has failed.</summary>
    [field: NonSerialized]
    public MachineView? View { get; init; }

    [field: NonSerialized]
    public MachineView? Head { get; init; }

    [Id(0)]
    public string? Failure { get; init; }
}

/// <summary>The keys of a replica at one slot. Passed by reference within one silo.</summary>
[GenerateSerializer, Immutable, Alias("csmr.CapturedKeys")]
internal sealed class CapturedKeys
{
    [field: NonSerialized]
    public required KeySurvey Survey { get; init; }
}

/// <summary>The messages of a replica at one slot. Passed by reference within one silo.</summary>
[GenerateSerializer, Immutable, Alias("csmr.CapturedOutboxes")]
internal sealed class CapturedOutboxes
{
    [field: NonSerialized]
    public required GroupOutboxes Outboxes { get; init; }
}

/// <summary>The queues of a replica at one slot. Passed by reference within one silo.</summary>
[GenerateSerializer, Immutable, Alias("csmr.CapturedFigures")]
internal sealed class CapturedFigures
{
    [field: NonSerialized]
    public required IEnumerable<QueueFigures> Queues { get; init; }
}
