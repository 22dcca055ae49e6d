using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas.Hangs;
using Csmr.Grains.Replicas.Preparing;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Replicas.Snapshots;
using Csmr.Grains.Replicas.Tables;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Machines.Maps;
using Csmr.Replication.Changes;
using Csmr.Replication.Machine;
using Csmr.Replication.Messages;
using Csmr.Replication.Ports;
using Csmr.Replication.Preparing;
using Csmr.Replication.Tables;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Placement;

namespace Csmr.Grains.Replicas;

/// <summary>Owns the state of one replica, and executes the chosen entries in slot order. It is a grain of its own, so that long executions do not delay the log grain.</summary>
[GrainType(ReplicaKey.ReplicaGrainType), Pinned, GrainDirectory(PinnedDirectory.Name), KeepAlive, Immovable]
internal sealed class ReplicaGrain(
    LocalReplicas local, LocalStorage storage, ReplicaReports reports, ICompositeLanguage language, TimeProvider clock,
    ILogger<ReplicaGrain> logger) : SiloOnlyGrain, IReplicaGrain
{
    private const int ChannelBytesMax = 256 << 10;

    private readonly List<byte[]> _replies = [];
    private ReplicatedMachine _machine = null!;
    private RequestWaiters _waiters = null!;
    private FootprintWatches _watches = null!;
    private ExpectedCalls? _expected;
    private RunningCalls? _running;
    private GroupPlan _group = null!;
    private MachineFaults _faults = null!;
    private ReplicaStore _store = null!;
    private ReplicaMemory _memory = null!;
    private RaiseMark _raise = null!;
    private MachineRoom? _room;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _group = local.ClaimExecution(this.GetPrimaryKeyString());
        _store = storage.GetStore(_group);
        _memory = storage.GetMemory(_group);
        _running = local.Running.GetValueOrDefault(_group.Id);
        _faults = new MachineFaults(_group.Id.Name, local.Silo, logger) { SharedBy = local.HasAllNodes ? _group : null };
        Begin();
        return Task.CompletedTask;
    }

    public async Task<ExecutionResult> ExecuteAsync(ExecutionWork work)
    {
        using var scope = EnterState();
        var result = new ExecutionResult();
        try
        {
            if (work.Restore > Slot.None)
            {
                Forget(result);
                Use(await LongWork.RunAsync(() => Load(work.Restore)));
                storage.Verifications.NoteRestore(_group.Id);
                _waiters.Restore(_machine, result.Answers);
                _watches.Restore(_machine, result.Answers);
            }

            _expected?.Expect(work.Deliveries, work.Reads.Select(static read => read.Batch));
            using var cold = BeginToReadAhead(work);
            var allocatedBytes = GC.GetAllocatedBytesForCurrentThread();
            Execute(work, result);
            _memory.AllocatedBytes += GC.GetAllocatedBytesForCurrentThread() - allocatedBytes;
            _expected?.Clear();
            _store.Tables?.RequireIntact();
        }
        catch (MissingBuildException missing)
        {
            result.MissingBuild = missing.Build;
            Begin();
        }

        return result;
    }

    // TB9: each turn that reads rows needs it, because a snapshot may end meanwhile.
    private ViewScope EnterState() => _store.Views.Enter("a running call");

    private ColdRows? BeginToReadAhead(ExecutionWork work)
    {
        if (_store.Tables is not { Files.IsCold: true })
        {
            return null;
        }

        var rows = _machine.FindColdRows(work.Deliveries, work.Reads.Select(static read => read.Batch), _store.Views);
        ReadAhead.Begin(rows);
        return rows;
    }

    private void Execute(ExecutionWork work, ExecutionResult result)
    {
        using HeldThreads.Scope? held = _running is null ? null : HeldThreads.Enter();
        using var room = MapRoom.Enter(_room!);
        foreach (var token in work.CancelledWatches)
        {
            _watches.Remove(token);
        }

        var begun = clock.GetTimestamp();
        foreach (var delivery in work.Deliveries)
        {
            var isAwaited = delivery.Tokens.Count > 0;
            _replies.Clear();
            _machine.Apply(delivery.Slot, delivery.Entry, isAwaited ? _replies : null);
            _raise.Note(delivery, _machine.Level);
            foreach (var cut in _machine.TakeCuts())
            {
                storage.Cuts.Add(_group.Id, cut, _store.Views);
            }

            foreach (var id in _machine.TakeVerifications())
            {
                storage.Verifications.Capture(_group.Id, id, _machine, _store.Views);
            }

            for (var i = 0; i < delivery.Tokens.Count; i++)
            {
                result.Answers.Add((delivery.Tokens[i], _replies[i]));
            }

            _waiters.Release(result.Answers);
            _watches.Notify(result.Answers);
        }

        result.Duration = clock.GetElapsedTime(begun);
        foreach (var read in work.Reads)
        {
            result.Answers.Add((read.Token, _machine.Read(read.Batch, work.TimeMs)));
        }

        foreach (var wait in work.Awaits)
        {
            _waiters.Add(wait, result.Answers);
        }

        foreach (var watch in work.Watches)
        {
            _watches.Add(watch, result.Answers);
        }

        if (work.IsRecheckDue)
        {
            _watches.NotifyHeads(result.Answers);
        }

        NoteState(result);
    }

    private void NoteState(ExecutionResult result)
    {
        _machine.ListOutgoing(result.Outgoing);
        result.AppliedUpTo = _machine.AppliedUpTo.Number;
        (result.TimeMs, result.DueAtMs) = (_machine.TimeMs, _machine.FindDueTime());
        result.Oldest = (_machine.FindOldestPendingMs(), _machine.FindOldestWaitMs());
        result.MessagesAtMs = GroupOutboxes.FindDueTime(_machine);
        result.LastReset = _machine.LastReset;
        result.RaisedAt = _raise.Slot;
        result.Suspicion = _machine.Suspicion;
        result.KeptBytes = _machine.KeptBytes;
        result.HasWaitingWriters = _watches.HasWaitingWriters;
        result.Build = (_machine.Code, _machine.Build is not null);
        result.RowBytes = _machine.MeasureRows();
        result.Migration = MigrationStatus.Of(_machine.MeasureMigration());

        var usage = MemoryUsage.Of(_machine);
        _memory.Note(usage);
        result.LargestRow = usage.LargestRow;
        result.SweepAtMs = MemoryUsage.FindSweepTime(_machine);
        result.ChangedBytes = _machine.HasMaps() ? usage.Rows : null;
    }

    public Task ResetAsync()
    {
        Begin();
        return Task.CompletedTask;
    }

    public Task<Immutable<byte[][]>> PackOutgoingAsync(string[] to, long[] after) => Task.FromResult(
        to.Select((group, i) => _machine.PackOutgoing(new GroupId(group), after[i], ChannelBytesMax)).ToArray().AsImmutable());

    public Task<byte[][]> PackDueAsync(long nowMs)
    {
        using var scope = EnterState();
        return Task.FromResult(_machine.PackDue(nowMs, DueSender.AtOnceMax));
    }

    public Task<PendingStatus> PendingAsync(long nowMs)
    {
        using var scope = EnterState();
        return Task.FromResult(PendingStatuses.Of(_machine, Math.Max(nowMs, _machine.TimeMs)));
    }

    public Task<CapturedState> CaptureAsync()
    {
        try
        {
            return Task.FromResult(new CapturedState { View = _machine.Capture() });
        }
        catch (Exception cause)
        {
            // A state machine of a user may throw anything. The replica goes on without a snapshot.
            return Task.FromResult(new CapturedState { Failure = $"the state machine gives no snapshot: {cause.Message}" });
        }
    }

    public Task<CapturedState> CaptureHeadAsync()
    {
        _memory.Freeze();
        return Task.FromResult(new CapturedState { Head = _machine.CaptureHead(), View = _machine.Capture() });
    }

    public Task<CapturedKeys> SurveyKeysAsync() => Task.FromResult(new CapturedKeys { Survey = _machine.SurveyKeys() });

    public Task<CapturedFigures> CaptureFiguresAsync(long nowMs) =>
        Task.FromResult(new CapturedFigures { Queues = _machine.CaptureFigures(nowMs) });

    public Task<CapturedOutboxes> CaptureOutboxesAsync() =>
        Task.FromResult(new CapturedOutboxes { Outboxes = GroupOutboxes.Capture(_machine) });

    private void Begin()
    {
        Empty();
        (_waiters, _watches) = (new RequestWaiters(_machine, clock), new FootprintWatches(_machine, clock));
    }

    // FS1: the old state and the one of the snapshot may not fit into memory together.
    private void Forget(ExecutionResult result)
    {
        Empty();
        _waiters.Use(_machine);
        _watches.Restore(_machine, result.Answers);
    }

    private void Empty()
    {
        _room?.End();
        _room = new MachineRoom(_group, storage, reports, clock);
        _memory.Clear();
        Use(NewMachine());
    }

    private void Use(ReplicatedMachine machine)
    {
        _machine = machine;
        _expected = _group.Threads > 1 ? new ExpectedCalls(machine, new PreparingThreads(_group.Threads)) : null;
        _raise = new RaiseMark(machine.Level);
    }

    private ReplicatedMachine NewMachine()
    {
        var machine = new ReplicatedMachine(GroupCode.Of(_group), _group.Id, language, storage.FindBuilds(_group));
        (machine.Failed, machine.Counter) = (_faults.Note, local.Counters.GetValueOrDefault(_group.Id));
        _running?.Watch(machine);
        machine.Writes.Changes = _group.IsFollowed
            ? ChangeHistory.Share(storage.Memory.LimitBytes, Math.Max(1, local.Groups.Count(static group => group.IsFollowed)))
            : null;
        return machine;
    }

    private ReplicatedMachine Load(Slot slot)
    {
        using var room = MapRoom.Enter(_room!);
        var machine = NewMachine();
        _store.Load(slot, machine);
        return machine;
    }
}
