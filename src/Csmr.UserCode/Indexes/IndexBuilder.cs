using Csmr.Machines.Maps;
using Csmr.Services.KeyValue;

namespace Csmr.UserCode.Indexes;

/// <summary>
/// Builds one index on a thread of its own, from a copy of the store. Then it makes up for the writes that came meanwhile. IX6: it begins
/// in memory, goes on in the tables when its room says so, and gives up if neither has room. Only the store's thread may call it.
/// </summary>
internal sealed class IndexBuilder
{
    private const int CheckBytes = 64 << 10;
    private const int WriteBytes = 80;

    // The writes that wait may take so many runs. They gather while the builder counts the ranges of a large index.
    private const int MissedRunsMax = 4;

    private readonly DeclaredIndex _declared;
    private readonly IIndexRoom? _room;
    private readonly Lock _lock = new();
    private readonly Task<IEntrySet?> _building;

    // The writes that the building thread has not seen yet; null when it has seen all.
    private volatile List<(byte[] Removed, byte[] Added)>? _missed = [];
    private long _missedBytes;
    private volatile string? _obstacle;
    private volatile bool _isAwaited;

    /// <summary>Begins to build.</summary>
    /// <param name="isAwaited">Whether a query of the log waits for the index. Then the builder never gives up.</param>
    public IndexBuilder(DeclaredIndex declared, KvPages states, TaskScheduler scheduler, bool isAwaited)
    {
        _declared = declared;
        _room = MapRoom.Current?.BeginIndex(declared.Name);
        _isAwaited = isAwaited;
        var lease = states.Map.Lease("a new index");
        _building = Task.Factory.StartNew(() => Build(states, lease), CancellationToken.None, TaskCreationOptions.LongRunning, scheduler);
    }

    /// <summary>Whether <see cref="Wait"/> would end at once, with the entries or with an exception.</summary>
    public bool IsDone => _missed is null || _building.IsFaulted;

    /// <summary>Why it has given up; null if it has not.</summary>
    public string? Obstacle => _obstacle;

    public bool MayRetry => _obstacle is not null && _building.IsCompleted && _room?.MayRetry != false;

    /// <summary>Returns the entries; null if it has given up.</summary>
    public IEntrySet? Wait()
    {
        _isAwaited = true;
#pragma warning disable VSTHRD002 // The task has a thread of its own.
        return _building.GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
    }

    /// <summary>Takes a write, unless the index is built.</summary>
    public bool TryTake(ReadOnlySpan<byte> removed, ReadOnlySpan<byte> added)
    {
        lock (_lock)
        {
            if (_missed is not null && _obstacle is null)
            {
                _missed.Add((removed.ToArray(), added.ToArray()));
                _missedBytes += WriteBytes + removed.Length + added.Length;
                if (_missedBytes > MissedRunsMax * _room?.RunBytes)
                {
                    Stop("its entities change faster than it is built");
                }
            }

            return _missed is not null;
        }
    }

    /// <summary>Gives up, unless the index is built.</summary>
    public void Stop(string reason)
    {
        lock (_lock)
        {
            if (_missed is not null)
            {
                _obstacle ??= reason;
                _missed = [];
            }
        }
    }

    private IEntrySet? Build(KvPages states, IDisposable? lease)
    {
        using var reading = lease;
        using var room = _room;
        try
        {
            return Fill(states);
        }
        catch (OperationCanceledException) when (_obstacle is { } reason)
        {
            _room?.GiveUp(reason);
            return null;
        }
    }

    private IEntrySet Fill(KvPages states)
    {
        using var sink = new EntrySink(() => TakeMissed(mayEnd: false), RequireRoom);
        Check(sink, states.Map);
        var maker = new EntryMaker(_declared);
        var scanned = 0L;
        foreach (var state in states.From(""))
        {
            maker.Scan(state.Value.Span);
            if (_declared.ListAt < 0)
            {
                Add(maker.Make(state.Key, state.Value.Span));
            }
            else
            {
                maker.MakeForItems(state.Key, state.Value.Span).ForEach(entry => Add(entry));
            }

            scanned += state.Value.Length;
        }

        // TB9: this ends before the drafts are closed. The next snapshot deletes a closed draft, unless it names the index.
        var entries = sink.Finish();
        while (TakeMissed(mayEnd: true) is { Count: > 0 } writes)
        {
            writes.ForEach(write => entries.Replace(write.Removed, write.Added));
            _room?.Hold(entries.ChangedBytes);
        }

        return entries;

        void Add(ReadOnlySpan<byte> entry)
        {
            sink.Add(entry);
            scanned += entry.Length;
            if (scanned >= CheckBytes)
            {
                scanned = 0;
                Check(sink, states.Map);
            }
        }
    }

    private void Check(EntrySink sink, StoredMap states)
    {
        // When the store has moved to disk, only this copy keeps its rows in memory.
        var missedBytes = Interlocked.Read(ref _missedBytes);
        var heldBytes = sink.Bytes + missedBytes + (sink.IsOnDisk ? states.ChangedBytes : 0);
        if ((_room?.Hold(heldBytes) ?? states.Frozen?.OnDisk?.Tables) is { } tables)
        {
            sink.MoveTo(tables);
        }

        RequireRoom();
        sink.EndRunIfFull(_room?.RunBytes ?? long.MaxValue, missedBytes);
    }

    private void RequireRoom()
    {
        if (!_isAwaited && _room?.FindLack() is { } lack)
        {
            Stop(lack);
        }

        if (_obstacle is not null)
        {
            throw new OperationCanceledException();
        }
    }

    private List<(byte[] Removed, byte[] Added)> TakeMissed(bool mayEnd)
    {
        lock (_lock)
        {
            var writes = _obstacle is null ? _missed! : throw new OperationCanceledException();
            _missed = writes.Count == 0 && mayEnd ? null : [];
            _missedBytes = 0;
            return writes;
        }
    }
}
