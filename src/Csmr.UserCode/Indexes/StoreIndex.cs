using Csmr.Machines.Maps;
using Csmr.Services.KeyValue;

namespace Csmr.UserCode.Indexes;

/// <summary>
/// IX1: the entries of one index for the states of one store. It is no replicated state. An <see cref="IndexBuilder"/> makes them if the
/// replica has none. Only the store's thread may call it.
/// </summary>
internal sealed class StoreIndex
{
    public const int RangeEntries = 512;

    private readonly KvMachine _states;
    private readonly TaskScheduler _scheduler;
    private readonly EntryMaker _before;
    private readonly EntryMaker _after;
    private IndexBuilder? _builder;
    private IEntrySet _entries = new EntryTree();
    private Growth _growth;

    /// <summary>Takes the entries, or begins to build them if they are null.</summary>
    public StoreIndex(DeclaredIndex declared, KvMachine states, IEntrySet? entries, TaskScheduler scheduler)
    {
        Declared = declared;
        _states = states;
        _scheduler = scheduler;
        _before = new EntryMaker(declared);
        _after = new EntryMaker(declared);
        if (entries is null)
        {
            Build(isAwaited: false);
        }
        else
        {
            Use(entries);
        }
    }

    public DeclaredIndex Declared { get; }

    /// <summary>Whether it has no entries yet. Its builder may have given up.</summary>
    public bool IsBuilding => _builder is { IsDone: false };

    /// <summary>IX6: tells why the builder has given up; null if it has not. It begins again if there may be room by now.</summary>
    public string? FindObstacle()
    {
        if (_builder is { MayRetry: true })
        {
            Build(isAwaited: false);
        }

        return _builder?.Obstacle;
    }

    /// <summary>Ends a builder, because another machine replaces this one.</summary>
    public void StopBuilding() => _builder?.Stop("another build or a restore has replaced it");

    /// <summary>IX2: waits until the index is built, because no answer may depend on the speed or the room of a replica.</summary>
    public IEntrySet WaitForEntries()
    {
        while (_builder is not null)
        {
            if (_builder.Wait() is { } built)
            {
                Use(built);
            }
            else
            {
                Build(isAwaited: true);
            }
        }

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
        if (_builder?.TryTake(removed, added) == true)
        {
            return;
        }

        WaitForEntries().Replace(removed, added);

        // TB11: a map spills by itself.
        if (_entries is EntryTree tree && _growth.Note(tree.ChangedBytes) is { } tables)
        {
            using var sink = new EntrySink(static () => [], static () => { }) { Tree = tree };
            sink.MoveTo(tables);
            Use(sink.Finish());
        }
    }

    private void Build(bool isAwaited)
    {
        Use(new EntryTree());
        if (_states.CopyEntries() is { Count: > 0 } copy)
        {
            _builder = new IndexBuilder(Declared, copy, _scheduler, isAwaited);
        }
    }

    private void Use(IEntrySet entries)
    {
        _builder = null;
        _entries = entries;
        _growth = new Growth(entries.ChangedBytes);
    }
}
