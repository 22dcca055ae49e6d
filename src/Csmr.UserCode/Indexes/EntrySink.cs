using Csmr.Machines.Maps;

namespace Csmr.UserCode.Indexes;

/// <summary>
/// Takes the entries of a new index in any order: first into a tree in memory, and after <see cref="MoveTo"/> into the tables, with a fixed
/// amount of memory. There it sorts and stores one run of entries after another. The writes that come meanwhile go into a second map,
/// because they may remove entries of later runs.
/// </summary>
/// <param name="takeWrites">Takes the writes since its last call.</param>
/// <param name="requireRoom">Is called before each try to store, and throws to end the tries.</param>
internal sealed class EntrySink(Func<List<(byte[] Removed, byte[] Added)>> takeWrites, Action requireRoom) : IDisposable
{
    private const int BytesOfAnArray = 40;
    private const long Added = MapRow.Plain;
    private const long Removed = MapRow.Plain + 1;

    private readonly List<byte[]> _run = [];
    private (IMapTables Tables, IMapDraft Entries, IMapDraft Writes)? _disk;
    private long _runBytes;

    /// <summary>The entries until they move to disk.</summary>
    public EntryTree Tree { get; set; } = new();

    public bool IsOnDisk => _disk is not null;

    /// <summary>The memory of the entries.</summary>
    public long Bytes => Tree.ChangedBytes + _runBytes;

    public void Add(ReadOnlySpan<byte> entry)
    {
        if (_disk is not { } disk)
        {
            Tree.Replace([], entry);
        }
        else if (!entry.IsEmpty)
        {
            _run.Add(entry.ToArray());
            _runBytes += entry.Length + BytesOfAnArray;
            EndRunIfFull(disk.Tables.RunBytes, writeBytes: 0);
        }
    }

    /// <summary>Stores the entries so far as the first run, unless they are on disk already.</summary>
    public void MoveTo(IMapTables tables)
    {
        if (_disk is null)
        {
            _disk = (tables, tables.Draft(), tables.Draft());
            Store(_disk.Value.Entries, Tree.List([], to: null, isDescending: false).Select(static entry => new MapRow(entry, Added, default)));
            Tree = new EntryTree();
        }
    }

    /// <summary>Stores the run and the waiting writes, if they have a size together.</summary>
    public void EndRunIfFull(long bytesMax, long writeBytes)
    {
        if (IsOnDisk && _runBytes + writeBytes >= bytesMax)
        {
            EndRun();
        }
    }

    /// <summary>Returns all entries, with the writes that were taken so far.</summary>
    public IEntrySet Finish()
    {
        if (_disk is not { } disk)
        {
            return Tree;
        }

        var writes = EndRun().List([]).Select(static row => row with { Version = row.Version == Added ? Added : MapRow.Deleted });
        return StoredEntries.Of(Store(disk.Entries, writes), StoreIndex.RangeEntries);
    }

    public void Dispose()
    {
        _disk?.Entries.Dispose();
        _disk?.Writes.Dispose();
    }

    // Returns the last write of each entry so far.
    private ISortedRows EndRun()
    {
        var disk = _disk!.Value;
        _run.Sort(BytesComparer.Instance);
        Store(disk.Entries, _run.Select(static entry => new MapRow(entry, Added, default)));
        _run.Clear();
        _runBytes = 0;

        var last = new RowPages();
        foreach (var (removed, added) in takeWrites())
        {
            last.Set(removed, Removed, []);
            last.Set(added, Added, []);
        }

        last.Remove([]);
        return Store(disk.Writes, last.List([]));
    }

    private ISortedRows Store(IMapDraft draft, IEnumerable<MapRow> rows) => _disk!.Value.Tables.Retry(() =>
    {
        requireRoom();
        foreach (var row in rows)
        {
            draft.Put(row.Key.Span, row.Version, []);
        }

        return draft.Store();
    });
}
