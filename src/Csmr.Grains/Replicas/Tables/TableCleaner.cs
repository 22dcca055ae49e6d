using Csmr.Calls;
using Csmr.Replication.Tables;

namespace Csmr.Grains.Replicas.Tables;

/// <summary>
/// Removes deleted and replaced rows from the files of one replica's tables. RocksDB does that by itself, but only when further writes
/// come. Thread-safe.
/// </summary>
/// <param name="report">Is told why a compaction has failed.</param>
internal sealed class TableCleaner(TimeProvider clock, Action<Exception> report)
{
    // Files take less than the rows, because they are compressed.
    private const int FilesPerRowsMax = 2;
    private const long WasteBytesMin = 256L << 20;

    // Compactions for room, and those for scans, each take a tenth of the time at most.
    private const int PausesPerCompaction = 10;

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PollMax = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private Task _working = Task.CompletedTask;
    private (ReplicaTables? Tables, Slot Slot) _erased;
    private TableCatalog? _compacted;
    private Deadline _nextTry;
    private Deadline _nextForRoom;
    private Deadline _nextForScans;

    public bool IsBusy => !_working.IsCompleted;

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
                var begun = clock.GetTimestamp();
                Begin(tables, Slot.None, () => CompactRange(tables, waited: clock.GetElapsedTime(begun)));
            }
        }
    }

    private void Begin(ReplicaTables tables, Slot slot, Action compact)
    {
        if (!IsBusy && _nextTry.IsOver && tables.FindViewAfter(slot) is { } view)
        {
            _working = Task.Run(() => CompactAsync(tables, view, compact));
        }
    }

    private async Task CompactAsync(ReplicaTables tables, long view, Action compact)
    {
        try
        {
            // A backup or a verification may still read an older view. Only a collection tells that nobody does (TB9).
            for (var poll = FirstPoll; tables.Files.HasViewsBefore(view); poll = poll * 2 < PollMax ? poll * 2 : PollMax)
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
                await Task.Delay(poll, clock);
            }

            await LongWork.RunAsync(compact);
        }
        catch (Exception cause)
        {
            lock (_lock)
            {
                _nextTry = Deadline.After(PauseAfterFailure, clock);
            }

            report(cause);
        }
    }

    private void CompactAll(ReplicaTables tables, Slot slot)
    {
        var catalog = tables.Catalog;
        var next = RunTimed(tables.Files.Compact, spent: TimeSpan.Zero);
        lock (_lock)
        {
            _erased = slot == Slot.None ? _erased : (tables, slot);
            _compacted = catalog;
            _nextForRoom = next;
        }
    }

    // The wait for a collection counts too, because this may come often. A longer one was for a backup, and has cost little.
    private void CompactRange(ReplicaTables tables, TimeSpan waited)
    {
        var next = RunTimed(tables.Files.CompactSlowRange, spent: waited < PollMax ? waited : PollMax);
        lock (_lock)
        {
            _nextForScans = next;
        }
    }

    /// <summary>Returns the earliest time for the next compaction of this kind.</summary>
    private Deadline RunTimed(Action compact, TimeSpan spent)
    {
        var begun = clock.GetTimestamp();
        compact();
        return Deadline.After(PausesPerCompaction * (spent + clock.GetElapsedTime(begun)), clock);
    }
}
