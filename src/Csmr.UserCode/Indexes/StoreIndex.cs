using Csmr.Services.KeyValue;

namespace Csmr.UserCode.Indexes;

/// <summary>
/// IX1: the entries of one index for the states of one store. It is no replicated state. Another thread builds it from a copy of the store,
/// and then makes up for the writes that came meanwhile. Only the store's thread may call it.
/// </summary>
internal sealed class StoreIndex(DeclaredIndex declared, IEntrySet entries)
{
    private const int RangeEntries = 512;

    private readonly EntryMaker _before = new(declared);
    private readonly EntryMaker _after = new(declared);
    private readonly Lock _lock = new();

    // The writes that the building thread has not seen yet. The entries belong to that thread until this is null.
    private volatile List<(byte[] Removed, byte[] Added)>? _missed;
    private volatile bool _isFilled;
    private Task _building = Task.CompletedTask;
    private IEntrySet _entries = entries;

    public DeclaredIndex Declared { get; } = declared;

    public bool IsBuilding => !_isFilled && !_building.IsCompleted;

    public static StoreIndex Build(DeclaredIndex declared, KvMachine states, TaskScheduler scheduler)
    {
        var index = new StoreIndex(declared, new EntryTree());
        if (states.CopyEntries() is { Count: > 0 } copy)
        {
            var lease = copy.Map.Lease("a new index");
            index._missed = [];
            index._building = Task.Factory.StartNew(
                () => index.Fill(copy, lease), CancellationToken.None, TaskCreationOptions.LongRunning, scheduler);
        }

        return index;
    }

    /// <summary>IX2: waits until the index is built, because no answer may depend on the speed of a replica.</summary>
    public IEntrySet WaitForEntries()
    {
#pragma warning disable VSTHRD002 // The task has a thread of its own.
        _building.GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
        return _entries;
    }

    /// <summary>Freezes the entries for a head, and copies them. From now on they are kept in a map.</summary>
    public IEntrySet Freeze()
    {
        var stored = WaitForEntries() as StoredEntries ?? StoredEntries.Of((EntryTree)_entries, RangeEntries);
        stored.Freeze();
        _entries = stored;
        return stored.Copy();
    }

    /// <inheritdoc cref="IKvObserver.Replace"/>
    public void Replace(string key, ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, IndexChanges changes)
    {
        _before.Scan(before);
        _after.Scan(after);
        if (_before.HasSameMembers(before, _after, after))
        {
            return;
        }

        if (Declared.ListAt < 0)
        {
            Replace(_before.Make(key, before), _after.Make(key, after), changes);
            return;
        }

        // A new entry may take the place of an old one, so the old ones go first.
        var (was, now) = (_before.MakeForItems(key, before), _after.MakeForItems(key, after));
        foreach (var removed in was.Except(now, BytesComparer.Instance))
        {
            Replace(removed, added: [], changes);
        }

        foreach (var added in now.Except(was, BytesComparer.Instance))
        {
            Replace(removed: [], added, changes);
        }
    }

    private void Replace(ReadOnlySpan<byte> removed, ReadOnlySpan<byte> added, IndexChanges changes)
    {
        changes.Note(this, removed);
        changes.Note(this, added);
        if (_missed is null || !TryLeaveToBuilder(removed, added))
        {
            _entries.Replace(removed, added);
        }
    }

    private bool TryLeaveToBuilder(ReadOnlySpan<byte> removed, ReadOnlySpan<byte> added)
    {
        lock (_lock)
        {
            _missed?.Add((removed.ToArray(), added.ToArray()));
            return _missed is not null;
        }
    }

    private void Fill(KvPages states, IDisposable? lease)
    {
        using var reading = lease;
        using var runs = states.Map.Frozen?.OnDisk is { } onDisk ? new EntryRuns(onDisk.Tables, () => TakeMissed(mayEnd: false)) : null;
        Action<ReadOnlySpan<byte>> add = runs is null ? entry => _entries.Replace([], entry) : runs.Add;
        var maker = new EntryMaker(Declared);
        foreach (var state in states.From(""))
        {
            maker.Scan(state.Value.Span);
            if (Declared.ListAt < 0)
            {
                add(maker.Make(state.Key, state.Value.Span));
            }
            else
            {
                maker.MakeForItems(state.Key, state.Value.Span).ForEach(entry => add(entry));
            }
        }

        if (runs is not null)
        {
            _entries = StoredEntries.Of(runs.Finish(), RangeEntries);
        }

        while (TakeMissed(mayEnd: true) is { Count: > 0 } writes)
        {
            writes.ForEach(write => _entries.Replace(write.Removed, write.Added));
        }

        // TB9: before the drafts are closed. The next snapshot deletes a closed draft and releases its view, unless it names the index.
        _isFilled = true;
    }

    private List<(byte[] Removed, byte[] Added)> TakeMissed(bool mayEnd)
    {
        lock (_lock)
        {
            var writes = _missed!;
            _missed = writes.Count == 0 && mayEnd ? null : [];
            return writes;
        }
    }
}
