using Csmr.Calls;
using Csmr.Replication.Tables;

namespace Csmr.Grains.Replicas.Tables;

/// <summary>
/// Removes deleted and replaced rows from the files of one replica's tables. RocksDB does that by itself, but only when further writes
/// come. Thread-safe.
/// </summary>
/// <param name="report">Is told why a compaction has failed, or cannot begin.</param>
internal sealed class TableCleaner(ViewLeases views, TimeProvider clock, Action<Exception> report)
{
    // Files take less than the rows, because they are compressed.
    private const int FilesPerRowsMax = 2;

    // It counts for each replica, and a server may have hundreds.
    private const long WasteBytesMin = 16L << 20;

    // Compactions for room, and those for scans, each take a tenth of the time at most.
    private const int PausesPerCompaction = 10;

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan HolderPatience = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private Task _working = Task.CompletedTask;
    private (ReplicaTables? Tables, Slot Slot) _erased;
    private TableCatalog? _compacted;
    private Deadline _nextTry;
    private Deadline _nextForRoom;
    private Deadline _nextForScans;
    private bool _hasFailed;

    // The generation whose older views it waits for.
    private long? _awaited;
    private long _seenReads;

    private bool IsBusy => !_working.IsCompleted;

    /// <summary>Names the holders of the old views that a compaction waits for.</summary>
    public string[] ListHolders()
    {
        lock (_lock)
        {
            return _awaited is { } generation ? views.ListHoldersBefore(generation) : [];
        }
    }

    /// <summary>Whether it compacts, or those holders have read since the last call. The retry of a failure is no progress.</summary>
    public bool HasProgressed()
    {
        lock (_lock)
        {
            if (_awaited is not { } generation)
            {
                return IsBusy && !_hasFailed;
            }

            var seen = _seenReads;
            _seenReads = views.CountReadsBefore(generation);
            return _seenReads != seen;
        }
    }

    /// <summary>ER2: begins the work, if it can. Returns whether the files may still have rows from before the slot.</summary>
    public bool EraseBefore(ReplicaTables tables, Slot slot)
    {
        lock (_lock)
        {
            if (_erased.Tables == tables && _erased.Slot >= slot)
            {
                return false;
            }

            Begin(tables, slot, () => CompactAll(tables, slot));
            return true;
        }
    }

    /// <summary>After a restore, a truncation or many deletions, most of the files may be waste.</summary>
    public void CompactIfWasteful(ReplicaTables tables, long fileBytes)
    {
        lock (_lock)
        {
            var rowBytes = tables.Catalog!.StateBytes + tables.Catalog.IndexBytes;
            if (fileBytes > (FilesPerRowsMax * rowBytes) + WasteBytesMin && _nextForRoom.IsOver && tables.Catalog != _compacted)
            {
                Begin(tables, Slot.None, () => CompactAll(tables, Slot.None));
            }
        }
    }

    /// <summary>Deleted rows may take little room, and still make each scan of their range slow.</summary>
    public void CompactSlowRange(ReplicaTables tables)
    {
        lock (_lock)
        {
            if (tables.Files.HasSlowRange && _nextForScans.IsOver)
            {
                Begin(tables, Slot.None, () => CompactRange(tables));
            }
        }
    }

    private void Begin(ReplicaTables tables, Slot slot, Action compact)
    {
        if (!IsBusy && _nextTry.IsOver && tables.FindGenerationAfter(slot) is { } generation)
        {
            _awaited = generation;
            _working = Task.Run(() => CompactAsync(generation, compact));
        }
    }

    private async Task CompactAsync(long generation, Action compact)
    {
        await AwaitReleaseAsync(generation);
        try
        {
            await LongWork.RunAsync(compact);
            NoteEnd(hasFailed: false);
        }
        catch (Exception cause)
        {
            NoteEnd(hasFailed: true);
            report(cause);
        }
    }

    // A compaction keeps the rows of each view, such as that of a backup (TB9).
    private async Task AwaitReleaseAsync(long generation)
    {
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        views.NotifyWhenReleased(generation, released.SetResult);
        await released.Task.WaitAsync(HolderPatience, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (views.ListHoldersBefore(generation) is [_, ..] holders)
        {
            var names = string.Join(" and ", holders);
            report(new TimeoutException($"it has waited {HolderPatience.TotalMinutes} minutes for {names} to release old rows"));
        }

        await released.Task;
        lock (_lock)
        {
            _awaited = null;
        }
    }

    private void NoteEnd(bool hasFailed)
    {
        lock (_lock)
        {
            _hasFailed = hasFailed;
            _nextTry = hasFailed ? Deadline.After(PauseAfterFailure, clock) : default;
        }
    }

    private void CompactAll(ReplicaTables tables, Slot slot)
    {
        var catalog = tables.Catalog;
        var next = RunTimed(tables.Files.Compact);
        lock (_lock)
        {
            if (slot != Slot.None)
            {
                _erased = (tables, slot);
            }

            _compacted = catalog;
            _nextForRoom = next;
        }
    }

    private void CompactRange(ReplicaTables tables)
    {
        var next = RunTimed(tables.Files.CompactSlowRange);
        lock (_lock)
        {
            _nextForScans = next;
        }
    }

    /// <summary>Returns the earliest time for the next compaction of this kind.</summary>
    private Deadline RunTimed(Action compact)
    {
        var begun = clock.GetTimestamp();
        compact();
        return Deadline.After(PausesPerCompaction * clock.GetElapsedTime(begun), clock);
    }
}
