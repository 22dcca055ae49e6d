using Csmr.Maps;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Tables;

/// <summary>
/// The state of a replica on disk, as of its last snapshot (docs/inside/tables.md). Thread-safe, but one snapshot is written at a time.
/// All methods use the disk, so they do not belong into a turn of a grain.
/// </summary>
public sealed class ReplicaTables : IMapTables
{
    private const int PiecesInBatch = 16;
    private const int SmallPiecesInPiece = 256;

    private readonly ITables _tables;
    private readonly MapNumbers _numbers;
    private readonly PassedDeletions _passed = new();
    private volatile TableCatalog? _catalog;
    private volatile WholeSnapshot? _whole;
    private uint _headPartsMax;

    /// <summary>Reads the catalog of tables that were just opened.</summary>
    /// <exception cref="TablesException">They cannot be read.</exception>
    public ReplicaTables(ITables tables, RowCache cache)
    {
        var view = tables.View();
        _tables = tables;
        Cache = cache;
        _catalog = view.Find(TableKeys.Catalog) is { } packed ? TableCatalog.Read(packed) : null;
        _numbers = new MapNumbers(view, _catalog?.Maps ?? []);
        _whole = _catalog is null || _numbers.HasDrafts ? null : new WholeSnapshot(_catalog.Slot, view.Number);
        _headPartsMax = _catalog?.HeadParts ?? 0;
    }

    public ITables Files => _tables;

    /// <summary>The last snapshot; null before the first.</summary>
    public TableCatalog? Catalog => _catalog;

    /// <summary>Whether rows were stored that a start would not find, such as those of a new index. The next snapshot names them.</summary>
    public bool AwaitsSnapshot => _numbers.HasClosedDrafts;

    /// <summary>Whether scans keep passing deletions that are still in memory. The next snapshot moves them to the tables.</summary>
    public bool HasSlowChanges => _passed.AreTooMany;

    /// <summary>Whether a load or an index has rows that no snapshot names yet.</summary>
    public bool HasDrafts => _numbers.HasDrafts;

    /// <summary>The value for <see cref="Save"/>. Take it before the state is captured.</summary>
    public long Mark => _numbers.Mark;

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
        var reader = new WireReader(new HeadSource(_tables.View(), _catalog!));
        return ViewHead.Read(ref reader);
    }

    /// <summary>Loads the last snapshot, before another one is saved. It reads only the head.</summary>
    public void Load(ReplicatedMachine machine)
    {
        var view = _tables.View();
        var maps = new SnapshotTables(this, map => _numbers.SetNewest(new TableRows(this, view, map)));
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
        Array.ForEach(deleted, map => batch.DeleteRange(TableKeys.Of(map), TableKeys.Of(map + 1)));
        batch.Commit();
        Finish(catalog, output.Named, deleted);
        return catalog;
    }

    /// <summary>ER2: finds the oldest view that may stay, so that the tables have no rows from before a slot.</summary>
    /// <returns>Its number; null if that needs another snapshot.</returns>
    public long? FindViewAfter(Slot slot) => _whole is { } whole && whole.Slot >= slot && !_numbers.HasDrafts ? whole.View : null;

    IMapDraft IMapTables.Draft() => new MapDraft(this, _tables, _numbers);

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
                _tables.Pause();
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
        if (named.Changes is { Floor.Length: > 0 } truncated)
        {
            writer.Batch.DeleteRange(TableKeys.Of(named.Number), TableKeys.Of(named.Number, truncated.Floor));
        }

        foreach (var row in named.Changes?.Changes.List([]) ?? named.Map.List([]))
        {
            writer.Write(named.Number, row.Key.Span, row.Version, row.Value.Span);
        }
    }

    private void Finish(TableCatalog catalog, IEnumerable<NamedMap> maps, uint[] deleted)
    {
        var view = _tables.View();
        foreach (var named in maps)
        {
            named.Map.Frozen!.Rows = _numbers.SetNewest(new TableRows(this, view, named.Number));
        }

        _numbers.NoteCommit(catalog.Maps, deleted);
        _passed.Reset();
        _headPartsMax = catalog.HeadParts;
        _catalog = catalog;
        _whole = _numbers.HasDrafts ? _whole : new WholeSnapshot(catalog.Slot, view.Number);
    }

    /// <summary>A snapshot after which the tables had no other rows.</summary>
    private sealed record WholeSnapshot(Slot Slot, long View);
}
