using System.Buffers;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas.Builds;
using Csmr.Grains.Replicas.Hangs;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Replicas.Tables;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas.Snapshots;

/// <summary>
/// Takes a snapshot of a replica if its journal has become large, its level has risen, or a peer needs a newer one. The replica grain
/// captures the state in one turn, at a cost that does not grow with the state. A thread of the store writes it meanwhile. A witness has no
/// state, so it fetches the snapshot of another replica. Used within the log grain's turns only.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="group">Its group.</param>
/// <param name="executor">The replica grain, which has the state; null at a witness.</param>
/// <param name="execution">Tells how far that is.</param>
/// <param name="step">Runs a step of the node and performs its effects.</param>
/// <param name="clock">The time.</param>
internal sealed class SnapshotScheduler(
    ILogNode node, GroupPlan group, LocalStorage storage, ReplicaReports reports, IReplicaGrain? executor, ExecutionQueue execution,
    Action<Action<ILogNode>> step, TimeProvider clock)
{
    /// <summary>Ticks between two checks of the journal.</summary>
    private const int CheckTicks = 8;

    /// <summary>The size that each entry counts at least. After a restart, executing an entry takes longer than writing so many bytes of a snapshot.</summary>
    private const int EntryBytes = 1 << 10;

    // Each further failure in a row doubles the pause, because each try may write gigabytes.
    private const int PauseDoublingsMax = 4;

    // While it is full, a replica spends a tenth of its time at most on snapshots.
    private const int PausesPerSnapshot = 10;

    private const int LogsBeforeWait = 2;

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PauseWhileFull = TimeSpan.FromSeconds(2);

    private readonly IJournal _journal = storage.GetJournal(group);
    private readonly ReplicaStore _store = storage.GetStore(group);
    private readonly ReplicaMemory _memory = storage.GetMemory(group);
    private readonly TableSnapshots _tables = new(node, group, storage, reports, clock);
    private readonly Slot _chosenAtStart = node.Status.ChosenUpTo;

    // The replicas of a group become quiet together. They wait for different times, so that they take their snapshots in turn.
    private readonly ReplayBudget _replay = new(TimeSpan.FromSeconds(1 + (node.Options.Self.Ordinal % 3 * 2)), clock);
    private long _ticks;
    private bool _hasTaken;
    private bool _isWanted;
    private int _failures;
    private Deadline _nextTry;
    private Deadline _nextWhileFull;
    private long _heldBytesAtSnapshot = long.MaxValue;
    private Shortage? _ofState;
    private Slot _requested;
    private Slot _dropped;
    private TaskCompletionSource? _captureHangs;

    /// <summary>Tells whether the replica hangs in a call. It can capture no state then.</summary>
    public HangWatch? Hangs { get; init; }

    /// <summary>Tells the journal how many of the entries that a snapshot covers it must keep.</summary>
    public JournalCatchUp? CatchUp { get; init; }

    /// <summary>
    /// Awaits a snapshot after a switch of builds. If the store already has that one, for example from a peer, it only verifies it.
    /// </summary>
    public BuildWatch? Builds { get; init; }

    /// <summary>Why this replica can take no more data. A witness has no state in memory.</summary>
    public RoomReport Room => new(executor is null ? null : Shortage.Worse(_memory.Service.Shortage, _ofState), Disk?.Shortage);

    /// <summary>FS5: whether the log has grown to twice its size while snapshots are written. A start must hold all of it in memory.</summary>
    public bool IsBehind => HasWork && _failures == 0 && _journal.HeldBytes(group.Id) / LogsBeforeWait >= storage.Memory.LogBytesMax;

    /// <summary>Completes when no snapshot is being taken.</summary>
    public Task Taking { get; private set; } = Task.CompletedTask;

    /// <summary>Whether a snapshot is being taken, or waits for its turn.</summary>
    public bool HasWork => _isWanted || !Taking.IsCompleted;

    private bool IsLoadedWhole => group.Definition.IsLoadedWhole;

    private MachineEstimate? Estimate =>
        field ??= executor is not null && _memory.Service.IsEstimated ? new MachineEstimate(_memory, storage.Memory, execution) : null;

    private bool IsRequested => _requested > Slot.None && _tables.MayCopy;

    // S11: such a snapshot writes the whole state, so it waits for a time in which it holds up few calls. A batch counts only at its end.
    private bool MayShortenReplay => _replay is { IsSpent: true, IsQuiet: true } && !execution.HasWork && Disk is { HasLittleRoom: false };

    private ServerDisk? Disk => group.Durability == Durability.Memory ? null : storage.Disk;

    /// <summary>
    /// Requests a snapshot for a peer. An idle group would take none by itself. Repeated requests for one slot lead to one snapshot.
    /// </summary>
    /// <param name="atLeast">The slot that the snapshot must contain.</param>
    /// <returns>Whether the file is on its way, and takes so long that the peer should ask no other replica.</returns>
    public bool Request(Slot atLeast)
    {
        if (executor is null || atLeast > node.Status.ChosenUpTo)
        {
            return false;
        }

        _requested = atLeast > _requested ? atLeast : _requested;
        return _tables.NoteRequest();
    }

    /// <inheritdoc cref="TableSnapshots.NotePlace"/>
    public void NotePlace() => _tables.NotePlace();

    /// <summary>Checks from time to time whether a snapshot is due.</summary>
    /// <param name="isIdle">Whether ticks are rare. The journal grows all the same, by the records of other groups.</param>
    public void Tick(bool isIdle)
    {
        var isHanging = Hangs?.Own is not null;
        if (isHanging)
        {
            _captureHangs?.TrySetResult();
        }

        if (++_ticks % CheckTicks != 0 && !isIdle)
        {
            return;
        }

        var stored = _store.FindNewest();
        var newest = stored?.Slot ?? Slot.None;
        DropErased(stored);
        _replay.NoteExecuted(execution.ExecutedTime);
        _tables.Tick(execution, hasExecuted: execution.AppliedUpTo > newest.Number, _replay.IsSpent);
        _requested = _requested <= _store.Files.Find(group.Id)?.Slot || _tables.HasNoRequest ? Slot.None : _requested;
        var size = MeasureState(stored);
        Estimate?.Update(size.Snapshot);
        _ofState = IsLoadedWhole ? size.FindShortage(group.Id) : null;
        storage.Snapshots.NoteGrowth(group.Id, Disk is null ? 0 : size.Growth);
        if (!Taking.IsCompleted || !_nextTry.IsOver)
        {
            return;
        }

        // After a start, the replica executes its log first. An earlier snapshot would replace only a small part of the log.
        var awaited = _tables.IsDue ? newest : _chosenAtStart > newest ? _chosenAtStart : newest;
        if (executor is not null && execution.AppliedUpTo < awaited.Number && !node.HasDroppedState && !isHanging)
        {
            return;
        }

        var entries = executor is null ? 0 : node.Status.ChosenUpTo.Number - newest.Number;
        var isDue = Math.Max(_journal.HeldBytes(group.Id), entries * EntryBytes) >= ComputeDueBytes() || _journal.HoldsRetired(group.Id);

        // A snapshot frees the room of the log, and shows what deletions have freed.
        var hasGrown = (IsLoadedWhole && size.NeedsSnapshot) || size.Growth >= Disk?.GrowthBytesMax || Estimate?.NeedsSnapshot == true;
        var isUseful = entries > 0 && (hasGrown || (Room.NeedsSnapshots && _nextWhileFull.IsOver) || MayShortenReplay);
        var isAwaited = IsRequested || Builds is { AwaitsSnapshot: true } || isUseful || _tables.IsDue || newest < execution.RaisedAt;
        _isWanted = isDue || (isAwaited && !node.HasDroppedState);
        if (_isWanted)
        {
            Begin(isDue, newest, isHanging);
        }
    }

    // ER3: a new replica would get these entries, and write them to its disk.
    private void DropErased(StoredSnapshot? stored)
    {
        if (storage.Snapshots.FindErased(group.Id) is var erased && erased > _dropped && stored?.Slot >= erased)
        {
            step(node => _dropped = node.TryDropUpTo(erased) ? erased : _dropped);
        }
    }

    /// <summary>Takes a snapshot, or shortens the journal in the way of a replica that has no state of its own.</summary>
    private void Begin(bool isDue, Slot newest, bool isHanging)
    {
        if (node.Status.Role is NodeRole.Forming or NodeRole.DiskLost)
        {
            // The group may exist without this replica. Then no snapshot shortens its journal.
            step(static node => node.RewriteIdentity());
            return;
        }

        if (isDue && Hangs is { IsReplaced: true })
        {
            // Otherwise the entries that wait for the hanging call would fill the memory and the journal.
            step(static node => node.DropState());
        }

        if (node.HasDroppedState)
        {
            // Like a witness, it has no state of its own that could shorten its journal.
            step(static node => node.FetchState(node.Status.ChosenUpTo));
        }
        else if (executor is null && newest < node.Status.ChosenUpTo)
        {
            step(static node => node.FetchSnapshot());
        }
        else if (!isHanging && newest <= node.Status.ChosenUpTo && storage.Snapshots.TryBegin(group.Id))
        {
            // A snapshot that is ahead of the log was received, and is about to be installed. The log must not begin behind it before that (S1).
            Taking = TakeAsync(isDue || _tables.IsDue ? Slot.None : _requested, newest);
        }
    }

    /// <summary>
    /// Computes the size of the journal at which a snapshot is due. After a start, replicas with lower ids take their first snapshot earlier. The journals of a
    /// group grow alike, so its replicas take their snapshots in turn from then on.
    /// </summary>
    private long ComputeDueBytes()
    {
        var bytes = Math.Min(storage.Snapshots.ComputeDueBytes(storage.Options), storage.Memory.LogBytesMax);
        bytes = Math.Min(Math.Min(bytes, _tables.JournalBytesMax), Disk?.GrowthBytesMax ?? long.MaxValue);
        var members = node.Configuration.Members;
        return _hasTaken ? bytes : bytes * (1 + members.Count(member => member.Id.Ordinal < node.Options.Self.Ordinal)) / Math.Max(1, members.Count);
    }

    // The log bounds what callers have sent. The memory also shows what the methods of entities have made of it.
    private StateSize MeasureState(StoredSnapshot? newest)
    {
        var held = MeasureMemory();
        _heldBytesAtSnapshot = Math.Min(_heldBytesAtSnapshot, held);
        var hasChanged = execution.AppliedUpTo > (newest?.Slot.Number ?? 0);
        var growth = hasChanged ? Math.Max(_journal.HeldBytes(group.Id), held - _heldBytesAtSnapshot) : 0;
        return new StateSize(newest?.FileBytes ?? 0, growth);
    }

    private long MeasureMemory() => storage.Memory.Used.AllBytes + storage.Memory.Uncounted.Bytes;

    private async Task TakeAsync(Slot atLeast, Slot newest)
    {
        var begun = clock.GetTimestamp();
        var isEarly = MayShortenReplay;
        var heldBytes = MeasureMemory();
        var estimateMark = Estimate?.Mark ?? default;
        try
        {
            _replay.BeginSnapshot();
            var tables = await _tables.OpenAsync();
            var mark = tables?.Mark ?? 0;
            var capture = tables is null ? executor?.CaptureAsync() : executor?.CaptureHeadAsync();
            var captured = capture is null ? null : await AwaitAsync(capture);
            var view = captured?.View;
            var slot = view?.Slot ?? newest;
            if (slot == Slot.None || slot < atLeast)
            {
                // The replica has not executed the requested slot yet, or its state is on its way from another replica.
                return;
            }

            var capturedAt = clock.GetTimestamp();
            var saved = tables is null
                ? await _store.Files.SaveAsync(group.Id, slot, view is null ? FailToWrite : view.Write, IsLoadedWhole)
                : await _tables.SaveAsync(tables, captured!.Head!, mark);
            _replay.EndSnapshot(clock.GetElapsedTime(capturedAt));
            if (tables is not null && IsRequested && slot >= _requested)
            {
                _tables.Copy(view!);
            }

            storage.Snapshots.Note(saved);
            storage.Snapshots.NoteGrowth(group.Id, 0);
            _hasTaken = true;
            _failures = 0;
            _heldBytesAtSnapshot = heldBytes;
            Estimate?.NoteSnapshot(estimateMark);
            _nextWhileFull = Deadline.After(PauseWhileFull + (PausesPerSnapshot * clock.GetElapsedTime(begun)), clock);
            CatchUp?.NoteSnapshot(isEarly);
            step(node => node.Compact(saved.Slot));
            Builds?.NoteSnapshot(saved.Slot, view?.Build);
        }
        catch (OperationCanceledException) when (_captureHangs is { Task.IsCompleted: true })
        {
            // The other replicas of the silo get their turns.
        }
        catch (Exception cause)
        {
            // The journal grows until the next try succeeds.
            _nextTry = Deadline.After(PauseAfterFailure * (1 << Math.Min(_failures++, PauseDoublingsMax)), clock);
            reports.ReportNoSnapshot(group.Id, cause);
        }
        finally
        {
            storage.Snapshots.End();
        }
    }

    private async Task<CapturedState> AwaitAsync(Task<CapturedState> capture)
    {
        _captureHangs = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        capture.Ignore();
        if (await Task.WhenAny(capture, _captureHangs.Task) != capture)
        {
            throw new OperationCanceledException("the replica hangs");
        }

        var captured = await capture;
        return captured.View is not null ? captured : throw new InvalidOperationException(captured.Failure);
    }

    // A witness of an idle group already has the newest snapshot. The store verifies that one, and calls this only if it is missing.
    private static void FailToWrite(IBufferWriter<byte> output) => throw new InvalidOperationException("the witness has lost its snapshot");
}
