using Csmr.Replication.Ports;
using Csmr.Storage.Entries;
using Csmr.Storage.Files;
using Csmr.Storage.Format;
using Csmr.Storage.Recovery;
using Csmr.Storage.Writing;

namespace Csmr.Storage;

/// <summary>
/// The write-ahead log of a silo, shared by all its groups. An append copies its records into the current batch. One
/// thread writes a batch, flushes it, completes its appends and takes the next batch, which was filled meanwhile. See
/// <c>docs/inside/journal.md</c> for the format and the rule of recovery.
/// </summary>
/// <remarks>
/// After a failed write or flush, the journal writes nothing more. A second flush could report success, because the operating system may have dropped the data
/// that it could not write. All open and later appends fail, and <see cref="Failure"/> informs the host. The
/// same happens if a new segment is needed and the disk is full, or if the memory ends while a batch is filled or written (J4).
/// </remarks>
public sealed partial class SegmentedJournal : IJournal, IAsyncDisposable
{
    // A burst fills many batches, and each of them holds megabytes.
    private const int SpareBatchesMax = 2;

    private readonly JournalOptions _options;
    private readonly DataDirectory _directory;
    private readonly SegmentAllocator _allocator;
    private readonly SegmentRemover _remover;
    private readonly JournalTail _tail;
    private readonly JournalRetention _retention;
    private readonly SegmentRetirement _retirement;
    private readonly EntryIndex _entries;
    private readonly EntryReader _entryReader;

    // Guards all fields below. Never held during disk operations.
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, JournalGroup> _groups = [];
    private readonly WriterAlternation _alternation = new();
    private readonly Queue<BatchBuffer> _full = new();
    private readonly Stack<BatchBuffer> _spare = new();
    private BatchBuffer _filling = new();
    private Task _last = Task.CompletedTask;
    private JournalFailedException? _failure;
    private bool _isClosing;

    // Set while the writer waits. The append that clears it wakes the writer.
    private bool _isIdle;

    // The first segment that the groups need, and the one that the last written batch announced.
    private long _start;
    private long _announcedStart;

    private readonly WakeSignal? _wake;
    private readonly Thread? _writer;
    private readonly TaskCompletionSource _writerEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private SegmentedJournal(JournalOptions options, OpenedJournal opened, bool isThreaded)
    {
        Level = opened.Level;
        (_options, _directory, _allocator, _remover, _tail) = (options, opened.Directory, opened.Allocator, opened.Remover, opened.Tail);
        _retention = opened.Content.Retention;
        Unrecovered = new(opened.Content.Records);
        _retirement = new SegmentRetirement(_retention, _remover, FlushAsync, ReleaseKept) { Current = _tail.End.Segment };
        _entries = opened.Content.Entries;
        _entryReader = opened.Reader;
        _entries.ForgetOld(segmentMin: long.MaxValue);
        _announcedStart = opened.Content.Start;
        _start = Math.Max(_announcedStart, _retention.FirstSegment(_tail.End.Segment));
        _remover.RemoveBelow(_announcedStart);
        if (isThreaded)
        {
            _wake = new WakeSignal(isPortable: _directory.Files is PortableFileSystem);
            _writer = new Thread(() => RunWriter(_wake)) { IsBackground = true, Name = "csmr-journal" };
            _writer.Start();
        }
    }

    /// <summary>Opens the journal of a data directory, or creates it, and reads its records.</summary>
    /// <param name="options">The options.</param>
    /// <returns>The journal.</returns>
    /// <exception cref="DataDirectoryException">The directory cannot be used.</exception>
    /// <exception cref="JournalCorruptException">The journal is damaged.</exception>
    /// <exception cref="JournalFailedException">The disk failed.</exception>
    public static SegmentedJournal Open(JournalOptions options) => Open(options, RealFileSystem.OfThisSystem, isThreaded: true);

    /// <summary>Opens a journal on any file system.</summary>
    /// <param name="options">The options.</param>
    /// <param name="files">The file system.</param>
    /// <param name="isThreaded">Whether the journal has threads of its own. Otherwise, <see cref="WriteQueued"/> does the work.</param>
    /// <returns>The journal.</returns>
    internal static SegmentedJournal Open(JournalOptions options, IFileSystem files, bool isThreaded)
    {
        options.Validate();
        return new SegmentedJournal(options, JournalOpener.Open(options, files, isThreaded), isThreaded);
    }

    /// <inheritdoc/>
    /// <exception cref="InvalidOperationException">The group has recovered before. Later records are not in memory.</exception>
    public IReadOnlyList<JournalRecord> Recover(GroupId group)
    {
        if (!JournalOptions.IsName(group.Name))
        {
            throw new ArgumentException("a group's name must have 1 to 255 bytes and no control characters", nameof(group));
        }

        lock (_gate)
        {
            var known = new JournalGroup(group) { IsRecovered = true };
            if (!_groups.TryAdd(group, known))
            {
                throw new InvalidOperationException($"the records of group {group} were already recovered; close and reopen the journal to read them again");
            }

            if (!Unrecovered.TryRemove(group, out var records))
            {
                return [];
            }

            known.Base = records[0].Kind == JournalRecordKind.Base ? records[0].Slot : Slot.None;
            return records;
        }
    }

    /// <inheritdoc/>
    /// <exception cref="InvalidOperationException">The group did not recover first.</exception>
    /// <exception cref="ArgumentException">A payload is larger than <see cref="JournalOptions.PayloadBytesMax"/>; nothing was queued.</exception>
    public Task AppendAsync(GroupId group, IReadOnlyList<JournalRecord> records)
    {
        _options.RequireWritable(records);
        Task durable;
        bool isAsleep, isInTurn;
        lock (_gate)
        {
            if (_failure is not null)
            {
                return Task.FromException(_failure);
            }

            if (_isClosing)
            {
                return Task.FromException(new JournalFailedException($"the journal in {_options.Directory} was closed"));
            }

            if (!_groups.TryGetValue(group, out var known))
            {
                throw new InvalidOperationException($"group {group} appends before it recovered");
            }

            if (!TryAdd(known, records))
            {
                return Task.FromException(_failure!);
            }

            // An append without records waits for the last queued record of any group, which includes all of this group.
            durable = _last;
            (isAsleep, _isIdle) = (_isIdle, false);
            isInTurn = _alternation.Take(known);
        }

        WakeIf(isAsleep, isInTurn);
        return durable;
    }

    /// <summary>Writes the queued records, flushes the last mark and releases the directory.</summary>
    /// <returns>A task that completes when all files are closed.</returns>
    public async ValueTask DisposeAsync()
    {
        bool isAsleep;
        lock (_gate)
        {
            if (_isClosing)
            {
                return;
            }

            _isClosing = true;
            (isAsleep, _isIdle) = (_isIdle, false);
        }

        WakeIf(isAsleep);
        if (_writer is null)
        {
            WriteLast();
        }

        await _writerEnded.Task.ConfigureAwait(false);
        _allocator.Close();
        _remover.Close();
        _tail.Dispose();
        _directory.Dispose();
        _wake?.Dispose();
    }

    /// <summary>Writes and flushes one queued batch.</summary>
    /// <returns>Whether there was one.</returns>
    internal bool WriteQueued()
    {
        BatchBuffer? batch = null;
        try
        {
            batch = TakeBatch();
            if (batch is not null)
            {
                Write(batch);
            }

            return batch is not null;
        }
        catch (Exception exception)
        {
            Fail(batch, exception);
            return false;
        }
    }

    /// <summary>Writes a mark that all batches are flushed, when there is nothing else to write.</summary>
    internal void Mark() => Guard(_tail.Mark);

    // Under the gate.
    private bool HasQueued => _full.Count > 0 || _filling.RecordCount > 0 || _start > _announcedStart;

    // A signal costs a system call, so it is sent only if the writer waits. If several groups write alternately, the signal is queued after their work, so that one flush serves them all.
    private void WakeIf(bool isAsleep, bool isInTurn = false)
    {
        if (isAsleep)
        {
            _wake!.Set(isInTurn);
        }
    }

    // J4: under the gate, so the writer takes no batch between a part of the append and the failure.
    private bool TryAdd(JournalGroup group, IReadOnlyList<JournalRecord> records)
    {
        group.TakeBases(records);
        try
        {
            for (var i = 0; i < records.Count; i++)
            {
                Add(group, records[i]);
            }

            return true;
        }
        catch (Exception cause)
        {
            Fail(null, cause);
            return false;
        }
    }

    // Under the gate.
    private void Add(JournalGroup group, in JournalRecord record)
    {
        // PayloadBytesMax leaves room for a name of 255 bytes, so a batch of one record fits into any segment.
        var sizeMax = record.Payload.Length + (2 * RecordCodec.OverheadBytesMax) + 255;
        var batchBytesMax = Math.Min(_options.BatchBytesMax, _options.PayloadBytesMax);
        if (_filling.RecordCount > 0 && _filling.LengthBytes + sizeMax > batchBytesMax)
        {
            _full.Enqueue(_filling);
            _filling = TakeEmpty();
        }

        _filling.Add(group, record);
        _last = _filling.Durable;
    }

    private BatchBuffer? TakeBatch()
    {
        lock (_gate)
        {
            if (_failure is not null || !HasQueued)
            {
                return null;
            }

            // If a step fails, the batch is still where the failure finds it.
            var batch = _full.TryPeek(out var full) ? full : _filling;
            if (_start > _announcedStart)
            {
                batch.AddStart(_start);
                _announcedStart = _start;
            }

            if (!_full.TryDequeue(out _))
            {
                _filling = TakeEmpty();
            }

            return batch;
        }
    }

    // Under the gate.
    private BatchBuffer TakeEmpty() => _spare.TryPop(out var spare) ? spare : new BatchBuffer();

    private void Write(BatchBuffer batch)
    {
        var at = _tail.Write(batch, _retirement.Below);
        _entries.Add(batch.Notes, at, _tail.End.Bytes);
        _retention.Add(batch.Notes, at, _tail.End.Bytes);
        _retirement.Current = at.Segment;
        batch.Complete();
        Release(batch, at.Segment);
        lock (_gate)
        {
            if (_spare.Count < SpareBatchesMax)
            {
                batch.Clear();
                _spare.Push(batch);
            }
        }
    }

    private void RunWriter(WakeSignal wake)
    {
        while (true)
        {
            while (WriteQueued())
            {
            }

            Mark();
            lock (_gate)
            {
                if (_failure is not null || (_isClosing && !HasQueued))
                {
                    break;
                }

                _isIdle = !HasQueued;
                if (!_isIdle)
                {
                    continue;
                }
            }

            wake.Wait();
        }

        WriteLast();
    }

    private void WriteLast()
    {
        while (WriteQueued())
        {
        }

        Guard(_tail.MarkDurably);
        _writerEnded.TrySetResult();
    }
}
