using Csmr.Machines.Maps;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Tables;

/// <summary>
/// The state of a replica on disk, as of its last snapshot (docs/inside/tables.md). Thread-safe, but one snapshot is written at a time.
/// All methods use the disk, so they do not belong into a turn of a grain.
/// </summary>
/// <remarks>
/// The life of a row:
/// <list type="number">
/// <item>A call writes it into the changes of a <see cref="StoredMap"/>. They are the memtable. A deletion writes a tombstone.</item>
/// <item>If the changes outgrow their share, the map spills them into a <em>draft</em>: a map of the tables that no head names.</item>
/// <item>A capture freezes the changes, and the map goes on with new ones above them.</item>
/// <item>
/// <see cref="Save"/> writes the head, the catalog and the frozen changes into SST files. RocksDB ingests them all or none, mostly into
/// level 0. Spilled rows are among these changes. It deletes the maps that the head does not name.
/// </item>
/// <item>The frozen rows of each map, and of all its copies, are pointed at a new view. The changes are garbage now.</item>
/// <item>A read that misses the changes and the cache is a round trip to that view. A compaction removes replaced rows.</item>
/// </list>
/// The life of a view:
/// <list type="number">
/// <item>A load, a draft or a snapshot makes it, and hands it to <see cref="ViewLeases"/> for the live state.</item>
/// <item>The next snapshot whose capture came later retires it. <see cref="Mark"/> tells which came first.</item>
/// <item>It is released when its last scope or lease ends. Until then, compactions keep all rows that it can read.</item>
/// </list>
/// </remarks>
public sealed class ReplicaTables : IMapTables
{
    private const int PiecesInBatch = 16;
    private const int SmallPiecesInPiece = 256;

    private readonly ITables _tables;
    private readonly ViewLeases _views;
    private readonly MapNumbers _numbers;
    private readonly Spills _spills;
    private readonly PassedDeletions _passed = new();
    private volatile TableCatalog? _catalog;
    private volatile WholeSnapshot? _whole;
    private volatile bool _hasOlderViews;
    private int _pausing;
    private uint _headPartsMax;

    /// <summary>Reads the catalog of tables that were just opened.</summary>
    /// <exception cref="TablesException">They cannot be read.</exception>
    public ReplicaTables(ITables tables, RowCache cache, ViewLeases views)
    {
        using var view = tables.View();
        _tables = tables;
        _views = views;
        Cache = cache;
        _catalog = view.Find(TableKeys.Catalog) is { } packed ? TableCatalog.Read(packed) : null;
        _numbers = new MapNumbers(view, _catalog?.Maps ?? []);
        _spills = new Spills(this, BeginDraft);
        _whole = _catalog is null || _numbers.HasDrafts ? null : new WholeSnapshot(_catalog.Slot, views.Generation);
        _headPartsMax = _catalog?.HeadParts ?? 0;
    }

    public ITables Files => _tables;

    /// <summary>The last snapshot; null before the first.</summary>
    public TableCatalog? Catalog => _catalog;

    /// <summary>Whether the state has rows that the last snapshot did not know, such as those of a new index.</summary>
    public bool AwaitsSnapshot => _numbers.HasClosedDrafts || _hasOlderViews || _spills.HasAny;

    /// <summary>Whether scans keep passing deletions that are still in memory. The next snapshot moves them to the tables.</summary>
    public bool HasSlowChanges => _passed.AreTooMany;

    /// <summary>Whether a load or an index is writing rows, and the disk takes them.</summary>
    public bool IsFillingDraft => _numbers.HasOpenDrafts && Volatile.Read(ref _pausing) == 0;

    /// <summary>The value for <see cref="Save"/>. Take it before the state is captured.</summary>
    public long Mark => _views.Mark;

    int IMapTables.RunBytes => _tables.BatchBytes;

    internal RowCache Cache { get; }

    internal int PieceBytesMax => Math.Max(1, _tables.BatchBytes / PiecesInBatch);

    internal int FirstPieceBytes => Math.Max(1, PieceBytesMax / SmallPiecesInPiece);

    /// <summary>TB5: a handler may have caught the exception of a read. So the replica asks here before it releases answers.</summary>
    /// <exception cref="TablesException">A read has failed.</exception>
    public void RequireIntact()
    {
        if (_tables.Failure is { } failure)
        {
            throw new TablesException(failure.Message, failure);
        }
    }

    /// <summary>Reads the slot, the configuration and the time of the last snapshot.</summary>
    public ViewHead ReadStart()
    {
        using var view = _tables.View();
        var reader = new WireReader(new HeadSource(view, _catalog!));
        return ViewHead.Read(ref reader);
    }

    /// <summary>Loads the last snapshot, before another one is saved. It reads only the head.</summary>
    public void Load(ReplicatedMachine machine)
    {
        var view = new OwnedView(_tables.View());
        _views.HandOver(view);
        var maps = new SnapshotTables(this, map =>
        {
            Invariant.Require(_catalog!.Maps.Contains(map), "TB14");
            return _numbers.SetNewest(new TableRows(this, view, map));
        });
        machine.Restore(new WireReader(new HeadSource(view, _catalog!) { Tables = maps }));
    }

    /// <summary>TB7: loads a whole snapshot. Its rows go into the tables without passing the memory.</summary>
    public void Load(ReplicatedMachine machine, Stream snapshot) =>
        machine.Restore(new WireReader(new StreamSource(snapshot) { Tables = new SnapshotTables(this) }));

    /// <summary>TB2: writes the head and the changed rows, all at once. Then the maps drop these rows from memory.</summary>
    /// <param name="head">The result of <see cref="MachineMaps.CaptureHead"/>.</param>
    /// <param name="mark">See <see cref="Mark"/>.</param>
    /// <exception cref="TablesException">The disk is full or has failed. The next snapshot writes these changes too (TB3).</exception>
    public TableCatalog Save(MachineView head, long mark)
    {
        RequireIntact();
        Invariant.Require(!(head.Slot < _catalog?.Slot), "TB14");
        _spills.Close();
        using var batch = _tables.BeginBatch();
        var output = new HeadWriter(batch, _numbers, PieceBytesMax);
        head.Write(output);
        output.EndPart();
        for (var part = output.Parts; part < _headPartsMax; part++)
        {
            batch.Delete(TableKeys.OfHeadPart(part));
        }

        _headPartsMax = Math.Max(_headPartsMax, output.Parts);
        var catalog = Describe(head.Slot, output);
        batch.Put(TableKeys.Catalog, catalog.Pack());
        var writer = new RowWriter(batch);
        foreach (var named in output.Named)
        {
            Write(named, writer);
        }

        var deleted = _numbers.GiveUpOthers(catalog.Maps, mark);
        Invariant.Require(!deleted.Contains(TableKeys.HeadMap) && !deleted.Intersect(catalog.Maps).Any(), "TB14");
        Array.ForEach(deleted, map => batch.DeleteRange(TableKeys.Of(map), TableKeys.Of(map + 1)));
        batch.Commit();
        Finish(catalog, output.Named, deleted, mark);
        return catalog;
    }

    /// <summary>ER2: finds the oldest generation of views that may stay, so that the tables have no rows from before a slot.</summary>
    /// <returns>Null if that needs another snapshot.</returns>
    public long? FindGenerationAfter(Slot slot) =>
        _whole is { } whole && whole.Slot >= slot && !_numbers.HasDrafts ? whole.Generation : null;

    IMapDraft IMapTables.Draft() => BeginDraft();

    (IRowsOnDisk Rows, bool HasEarlier) IMapTables.Spill(RowPages changes, IRowsOnDisk? earlier) => _spills.Add(changes, earlier);

    IDisposable IMapTables.Lease(string holder) => _views.Lease(holder);

    void IMapTables.NoteDeletedRun(long count) => _passed.Note(count, rows: 0);

    ISortedRows IMapTables.Retry(Func<ISortedRows> store)
    {
        while (true)
        {
            try
            {
                return store();
            }
            catch (TablesException) when (_tables.Failure is null)
            {
                Interlocked.Increment(ref _pausing);
                _tables.Pause();
                Interlocked.Decrement(ref _pausing);
            }
        }
    }

    private static TableCatalog Describe(Slot slot, HeadWriter head)
    {
        var stateBytes = head.Bytes + head.Named.Where(static named => !named.IsDerived).Sum(static named => named.Map.Bytes);
        var indexBytes = head.Named.Where(static named => named.IsDerived).Sum(static named => named.Map.Bytes);
        return new TableCatalog(slot, head.Bytes, stateBytes, indexBytes)
        {
            HeadParts = head.Parts,
            Maps = [.. head.Named.Select(static named => named.Number)],
        };
    }

    private static void Write(NamedMap named, RowWriter writer)
    {
        if (named.Changes is { BottomFloor: { Length: > 0 } floor })
        {
            writer.Batch.DeleteRange(TableKeys.Of(named.Number), TableKeys.Of(named.Number, floor));
        }

        foreach (var row in named.Changes?.ListChanges([]) ?? named.Map.List([]))
        {
            writer.Write(named.Number, row.Key.Span, row.Version, row.Value.Span);
        }
    }

    private MapDraft BeginDraft() => new(this, _tables, _numbers, _views);

    private void Finish(TableCatalog catalog, IEnumerable<NamedMap> maps, uint[] deleted, long mark)
    {
        var view = new OwnedView(_tables.View());
        foreach (var named in maps)
        {
            named.Map.Frozen!.Rows = _numbers.SetNewest(new TableRows(this, view, named.Number));
        }

        _hasOlderViews = !_views.Advance(view, mark);
        _numbers.NoteCommit(catalog.Maps, deleted);
        _passed.Reset();
        _headPartsMax = catalog.HeadParts;
        _catalog = catalog;
        if (!_numbers.HasDrafts)
        {
            _whole = new WholeSnapshot(catalog.Slot, view.First);
        }
    }

    /// <summary>A snapshot after which the tables had no other rows.</summary>
    private sealed record WholeSnapshot(Slot Slot, long Generation);
}
