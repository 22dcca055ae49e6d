using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Replication.Verifying;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Sends chosen entries and ready reads to the replica grain, in order. One batch is in flight at a time, while the next one gathers. Used within the log
/// grain's turns only.
/// </summary>
/// <param name="outgoing">Takes the numbers of the unacknowledged messageses, after each batch.</param>
/// <param name="fail">Called if a batch fails: the replica stops.</param>
internal sealed class ExecutionQueue(
    IReplicaGrain replica, PendingReplies pending, Action<IReadOnlyList<(GroupId To, long Oldest, long Newest)>> outgoing,
    Action<Exception> fail, TimeProvider clock)
{
    private const int DeliveriesPerBatchMax = 256;

    // Leases expire without a write.
    private static readonly TimeSpan RecheckPause = TimeSpan.FromSeconds(1);

    private readonly Queue<Delivery> _deliveries = new();
    private readonly Queue<(PendingRead Read, long After)> _reads = new();
    private readonly List<PendingRead> _awaits = [];
    private readonly List<PendingWatch> _watches = [];
    private readonly List<long> _cancelledWatches = [];
    private (Slot Slot, long After)? _restore;
    private long _added;
    private long _taken;
    private long _waitingBytes;
    private Deadline _nextRecheck;
    private bool _hasWaitingWriters;
    private bool _isRecheckDue;
    private bool _isSending;
    private bool _isStopped;

    /// <summary>Reads the group's time, for reads of what may have ended.</summary>
    public Func<long> ReadTimeMs { get; init; } = static () => 0;

    /// <summary>Called if the replica lacks a build, and no snapshot is queued that could bring it forward.</summary>
    public Action DropState { get; init; } = static () => { };

    /// <summary>Tells whether the replica's answers are wrong. Then their callers must ask another replica.</summary>
    public Func<bool> IsWrong { get; init; } = static () => false;

    /// <summary>Finds the group's shortage. Gateways get it with each answer, so they stop writing at once.</summary>
    public Func<Shortage?> FindShortage { get; init; } = static () => null;

    public Suspicion Suspicion { get; private set; } = Suspicion.None;

    public long AppliedUpTo { get; private set; }

    /// <inheritdoc cref="ExecutionResult.TimeMs"/>
    public long TimeMs { get; private set; }

    /// <inheritdoc cref="ExecutionResult.Oldest"/>
    public (long? PendingMs, long? WaitMs) Oldest { get; private set; }

    /// <inheritdoc cref="ExecutionResult.LastReset"/>
    public long LastReset { get; private set; }

    /// <inheritdoc cref="ExecutionResult.RaisedAt"/>
    public Slot RaisedAt { get; private set; }

    /// <inheritdoc cref="ExecutionResult.Build"/>
    public (MachineBuild? Code, bool IsNamed) Build { get; private set; }

    /// <inheritdoc cref="ExecutionResult.Migration"/>
    public MigrationStatus? Migration { get; private set; }

    /// <inheritdoc cref="ExecutionResult.ChangedBytes"/>
    public long? ChangedBytes { get; private set; }

    /// <inheritdoc cref="ExecutionResult.RowBytes"/>
    public long RowBytes { get; private set; }

    /// <summary>The size of the entries that wait.</summary>
    public long WaitingBytes => _waitingBytes;

    /// <summary>The size of all entries that it has given to the replica.</summary>
    public long ExecutedBytes { get; private set; }

    /// <summary>How long the replica has executed these entries.</summary>
    public TimeSpan ExecutedTime { get; private set; }

    /// <summary>The build that the replica lacks; null while it has a state.</summary>
    public string? MissingBuild { get; private set; }

    /// <summary>The memory of the long answers that are kept for repetitions, in bytes.</summary>
    public long KeptBytes { get; private set; }

    /// <summary>The earliest time at which the state machine has work without a call.</summary>
    public long DueAtMs { get; private set; } = long.MaxValue;

    /// <inheritdoc cref="ExecutionResult.MessagesAtMs"/>
    public long MessagesAtMs { get; private set; } = long.MaxValue;

    /// <inheritdoc cref="ExecutionResult.LargestRow"/>
    public long LargestRow { get; private set; }

    /// <inheritdoc cref="ExecutionResult.SweepAtMs"/>
    public long SweepAtMs { get; private set; } = long.MaxValue;

    /// <summary>Whether it executes something, or needs ticks.</summary>
    public bool HasWork => _hasWaitingWriters || MissingBuild is not null || _deliveries.Count > 0 || _restore is not null || _isSending;

    /// <summary>Queues a snapshot that replaces the state, behind all entries in the queue.</summary>
    public void Restore(Slot slot)
    {
        if (_restore is not null)
        {
            // The store deletes the earlier snapshot, so the entries behind it cannot be executed. The new snapshot contains their effects.
            foreach (var token in _deliveries.SelectMany(static delivery => delivery.Tokens))
            {
                pending.Complete(token, GroupReply.LeadershipLost);
            }

            _deliveries.Clear();
            _waitingBytes = 0;
            _taken = _added;
        }

        _restore = (slot, _added);
    }

    /// <summary>Queues chosen entries.</summary>
    /// <param name="deliveries">The entries, in slot order.</param>
    public void Add(List<Delivery> deliveries)
    {
        foreach (var delivery in deliveries)
        {
            _deliveries.Enqueue(delivery);
            _waitingBytes += Measure(delivery);
        }

        _added += deliveries.Count;
    }

    /// <summary>Queues reads behind all entries in the queue.</summary>
    public void AddReads(List<long> tokens)
    {
        foreach (var token in tokens)
        {
            if (pending.FindBatch(token) is { } batch)
            {
                _reads.Enqueue((new PendingRead(token, batch), _added));
            }
        }
    }

    /// <summary>Queues a question about the state of requests.</summary>
    public void AddAwait(in PendingRead wait) => _awaits.Add(wait);

    public void AddWatch(in PendingWatch watch) => _watches.Add(watch);

    public void CancelWatch(long token)
    {
        if (_watches.RemoveAll(watch => watch.Token == token) == 0)
        {
            _cancelledWatches.Add(token);
        }
    }

    /// <summary>Each second, has the first writer of each queue of watches notified (<see cref="FairWatchQueues"/>).</summary>
    public void Tick()
    {
        if (_hasWaitingWriters && _nextRecheck.IsOver)
        {
            (_nextRecheck, _isRecheckDue) = (Deadline.After(RecheckPause, clock), true);
            SendNext();
        }
    }

    /// <summary>Tells all callers to ask another replica. The entries stay in the queue.</summary>
    public void AbandonCallers()
    {
        _reads.Clear();
        _awaits.Clear();
        _watches.Clear();
        pending.AbandonAll();
    }

    /// <summary>Sends no further batches. Another replica of the group may take over the replica grain.</summary>
    public void Stop() => _isStopped = true;

    /// <summary>Sends the next batch, unless one is in flight.</summary>
    public void SendNext()
    {
        if (_isStopped || _isSending || IsEmpty)
        {
            return;
        }

        var work = new ExecutionWork();
        if (_restore is { } restore && restore.After == _taken)
        {
            (work.Restore, _restore) = (restore.Slot, null);
        }

        while (work.Deliveries.Count < DeliveriesPerBatchMax && _taken != _restore?.After && _deliveries.Count > 0)
        {
            work.Deliveries.Add(TakeDelivery());
        }

        // A read waits for a queued snapshot: the age that its caller got may be the snapshot's (A8).
        while (_restore is null && _reads.TryPeek(out var read) && read.After <= _taken)
        {
            work.Reads.Add(_reads.Dequeue().Read);
        }

        work.TimeMs = work.Reads.Count > 0 ? ReadTimeMs() : 0;
        work.Awaits.AddRange(_awaits);
        _awaits.Clear();
        work.Watches.AddRange(_watches);
        _watches.Clear();
        work.CancelledWatches.AddRange(_cancelledWatches);
        _cancelledWatches.Clear();
        (work.IsRecheckDue, _isRecheckDue) = (_isRecheckDue, false);
        _isSending = true;
        _ = SendAsync(work);
    }

    private static long Measure(Delivery delivery)
    {
        var bytes = 0L;
        foreach (var proposal in delivery.Entry.Proposals)
        {
            bytes += proposal.Length;
        }

        return bytes;
    }

    private Delivery TakeDelivery()
    {
        var delivery = _deliveries.Dequeue();
        var bytes = Measure(delivery);
        _waitingBytes -= bytes;
        ExecutedBytes += bytes;
        _taken++;
        return delivery;
    }

    // G4. Other replicas execute the entries, and the callers ask there.
    private void GiveUp()
    {
        while (_taken < (_restore?.After ?? _added))
        {
            TakeDelivery();
        }

        if (_restore is null)
        {
            DropState();
        }

        AbandonCallers();
    }

    private bool IsEmpty => _deliveries.Count == 0 && _reads.Count == 0 && _awaits.Count == 0 && _watches.Count == 0 && !_isRecheckDue && _restore is null;

    private System.Diagnostics.ActivityContext FindTrace(ExecutionWork work) => CallTrace.IsOn
        ? pending.FindTrace(work.Deliveries.SelectMany(static delivery => delivery.Tokens).Concat(work.Reads.Select(static read => read.Token)))
        : default;

    private async Task SendAsync(ExecutionWork work)
    {
        try
        {
            using var span = CallTrace.StartExecution(FindTrace(work), pending.Group, work.Deliveries.Count > 0 ? work.Deliveries[0].Slot.Number : 0);
            var result = await replica.ExecuteAsync(work);
            span?.Stop();
            Build = result.Build;
            MissingBuild = result.MissingBuild;
            Migration = result.Migration;
            ChangedBytes = result.ChangedBytes;
            RowBytes = result.RowBytes;
            ExecutedTime += result.Duration;
            TimeMs = result.TimeMs;
            MessagesAtMs = result.MessagesAtMs;
            SweepAtMs = result.SweepAtMs;
            LargestRow = result.LargestRow;
            Oldest = result.Oldest;
            LastReset = result.LastReset;
            RaisedAt = result.RaisedAt;
            (AppliedUpTo, KeptBytes, DueAtMs, _hasWaitingWriters) = (result.AppliedUpTo, result.KeptBytes, result.DueAtMs, result.HasWaitingWriters);
            Suspicion = result.Suspicion ?? Suspicion;
            var shortage = FindShortage();
            foreach (var (token, replies) in result.Answers)
            {
                var reply = IsWrong() ? GroupReply.LeadershipLost : GroupReply.Answered(replies, result.TimeMs);
                pending.Complete(token, reply with { Shortage = shortage, LargestRow = LargestRow });
            }

            if (MissingBuild is not null)
            {
                GiveUp();
            }

            outgoing(result.Outgoing);
            _isSending = false;
            SendNext();
        }
        catch (Exception cause)
        {
            fail(cause);
        }
    }
}
