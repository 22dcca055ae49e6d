using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas.Room;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Replication.Tables;

namespace Csmr.Grains.Replicas.Tables;

/// <summary>The part of a replica's snapshots that concerns its tables. Used within the log grain's turns only.</summary>
internal sealed class TableSnapshots(ILogNode node, GroupPlan group, LocalStorage storage, ReplicaReports reports, TimeProvider clock)
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReleasePause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TidyPause = TimeSpan.FromSeconds(30);

    // A peer that waits asks again much sooner.
    private static readonly TimeSpan RequestLife = TimeSpan.FromSeconds(10);

    private readonly ReplicaStore _store = storage.GetStore(group);
    private readonly ReplicaMemory _memory = storage.GetMemory(group);
    private Deadline _nextCopy;
    private Deadline _nextRelease;
    private Deadline _nextTidy;
    private Deadline _requestEnd;
    private Deadline _promiseEnd;
    private bool _isMoving;

    /// <summary>Whether the tables need a snapshot, however short the log is.</summary>
    public bool IsDue { get; private set; }

    /// <summary>Whether a file for a peer may begin. On a disk without room, it would stop the journal.</summary>
    public bool MayCopy => _store.Tables is null || (IsReadyToCopy && storage.Disk.BytesMissingForCopy == 0);

    /// <summary>Whether the replica is on disk, and no peer has asked for a file lately.</summary>
    public bool HasNoRequest => _store.Tables is not null && _requestEnd.IsOver;

    /// <summary>A start executes the log with cold rows, so it must be short. But a snapshot should not write mostly its head.</summary>
    public long JournalBytesMax => _store.Tables?.Catalog is { } catalog
        ? Math.Max(storage.Options.SnapshotJournalBytes, catalog.HeadBytes * storage.Options.SnapshotJournalPercent / 100)
        : long.MaxValue;

    private bool IsReadyToCopy => _store.Copying.IsCompleted && _nextCopy.IsOver;

    /// <summary>Tells the replica's account where its rows are, and whether they can move.</summary>
    public void NotePlace() => _memory.RowUse = _store.Tables is not null ? MemoryUse.Changes
        : _store.MayMove && storage.Tables.Allows(node.InForce, group.Definition) ? MemoryUse.Rows
        : MemoryUse.Data;

    /// <summary>Looks at the tables.</summary>
    /// <param name="hasExecuted">Whether the replica has executed entries since its last snapshot.</param>
    /// <param name="isReplayLong">TB15: whether a start would take long to execute them.</param>
    /// <exception cref="TablesException">TB5: another thread has failed to read them.</exception>
    public void Tick(ExecutionQueue execution, bool hasExecuted, bool isReplayLong)
    {
        NotePlace();
        if (_store.Tables is { } tables)
        {
            tables.RequireIntact();
            storage.Tables.Note(group.Id, hasExecuted ? execution.ChangedBytes ?? 0 : 0, isOnDisk: true);
            _isMoving = false;
            var hasDeleted = tables.HasSlowChanges || tables.Catalog?.IsMuchLargerThan(execution.RowBytes) == true;
            var isOutdated = hasExecuted && (hasDeleted || isReplayLong);
            IsDue = tables.Catalog is null || tables.AwaitsSnapshot || isOutdated || storage.Tables.MustWriteChanges(group.Id);
            _store.CompactSlowRange(tables);
            ReleaseFiles(tables.Catalog);
            Tidy();
        }
        else if (execution.ChangedBytes is { } bytes)
        {
            var mayMove = _memory.RowUse == MemoryUse.Rows;
            storage.Tables.Note(group.Id, mayMove ? bytes : 0, isOnDisk: false);
            _isMoving = mayMove && storage.Tables.MustMove(group.Id);
            IsDue = _isMoving;
        }
    }

    /// <summary>A peer has asked for a file that is not there. Returns whether it is being written, or is about to be.</summary>
    public bool NoteRequest()
    {
        if (_store.Tables is null || !MayCopy)
        {
            ReportLackOfRoom();
            return !_store.Copying.IsCompleted;
        }

        // A replica that fails to begin must not keep the peer from the others.
        _promiseEnd = _requestEnd.IsOver ? Deadline.After(RequestLife, clock) : _promiseEnd;
        _requestEnd = Deadline.After(RequestLife, clock);
        return !_promiseEnd.IsOver;
    }

    /// <summary>Opens the tables for a snapshot; null if that must be a file.</summary>
    public async Task<ReplicaTables?> OpenAsync()
    {
        if (!_isMoving)
        {
            return _store.Tables;
        }

        try
        {
            return await LongWork.RunAsync(() => storage.TryMove(group));
        }
        finally
        {
            _isMoving = false;
            IsDue = false;
        }
    }

    public async Task<StoredSnapshot> SaveAsync(ReplicaTables tables, MachineView head, long mark)
    {
        var saved = await LongWork.RunAsync(() => _store.Save(tables, head, mark));
        _memory.DropFrozen();
        return saved;
    }

    /// <summary>TB7: begins to write a file for a peer. The tables must have its slot, or a start would load the file.</summary>
    public void Copy(MachineView view)
    {
        _requestEnd = default;
        _store.Copying = CopyAsync(view);
    }

    private async Task CopyAsync(MachineView view)
    {
        // The snapshot of this view has just ended, and no other one has begun. So the view needs no scope.
        using var lease = _store.Views.Lease("a copy for a peer");
        try
        {
            await _store.Files.SaveForPeerAsync(group.Id, view.Slot, view.Write);
        }
        catch (Exception cause)
        {
            _nextCopy = Deadline.After(PauseAfterFailure, clock);
            reports.ReportPartNotSent(group.Id, cause);
        }
    }

    // If no other replica has room either, the peer waits until an operator acts.
    private void ReportLackOfRoom()
    {
        if (_store.Tables is not null && IsReadyToCopy && storage.Disk.BytesMissingForCopy is > 0 and var missing)
        {
            _nextCopy = Deadline.After(PauseAfterFailure, clock);
            var reason = $"its disk lacks {(missing >> 20) + 1} MiB for a copy of its states. Give the server a larger disk";
            reports.ReportPartNotSent(group.Id, new IOException(reason));
        }
    }

    private void Tidy()
    {
        if (_nextTidy.IsOver)
        {
            _nextTidy = Deadline.After(TidyPause, clock);
            LongWork.RunAsync(_store.Tidy).Ignore();
        }
    }

    private void ReleaseFiles(TableCatalog? catalog)
    {
        if (_nextRelease.IsOver && _store.Files.Find(group.Id)?.Slot <= catalog?.Slot)
        {
            _nextRelease = Deadline.After(ReleasePause, clock);
            _ = LongWork.RunAsync(_store.ReleaseFiles);
        }
    }
}
