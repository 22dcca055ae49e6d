using Csmr.Machines.Maps;

namespace Csmr.Replication.Tables;

/// <summary>
/// TB11: the drafts that hold changes until a snapshot writes them into their maps. The spills of one map go into one draft, so a read
/// asks the disk twice at most. Thread-safe.
/// </summary>
/// <remarks>
/// Each spill hands a view to the live state, and that keeps its rows readable. So a snapshot may delete a draft at any time between two
/// spills. The next spill of its map then begins another one.
/// </remarks>
internal sealed class Spills(IMapTables tables, Func<MapDraft> beginDraft)
{
    private readonly Lock _lock = new();

    // The drafts that no thread writes now, by their newest rows.
    private readonly Dictionary<IRowsOnDisk, MapDraft> _open = [];

    public bool HasAny
    {
        get
        {
            lock (_lock)
            {
                return _open.Count > 0;
            }
        }
    }

    /// <inheritdoc cref="IMapTables.Spill"/>
    public (IRowsOnDisk Rows, bool HasEarlier) Add(RowPages changes, IRowsOnDisk? earlier)
    {
        var former = Take(earlier);
        var draft = former ?? beginDraft();
        var stored = tables.Retry(() =>
        {
            foreach (var row in changes.List([]))
            {
                draft.Put(row.Key.Span, row.Version + 1, row.Value.Span);
            }

            return draft.Store();
        });
        draft.HandOver();

        var rows = new SpilledRows(tables, stored);
        lock (_lock)
        {
            _open[rows] = draft;
        }

        return (rows, former is not null);
    }

    /// <summary>Lets the snapshot that begins now delete all drafts.</summary>
    public void Close()
    {
        lock (_lock)
        {
            foreach (var draft in _open.Values)
            {
                draft.Abandon();
            }

            _open.Clear();
        }
    }

    private MapDraft? Take(IRowsOnDisk? rows)
    {
        lock (_lock)
        {
            return rows is not null && _open.Remove(rows, out var draft) ? draft : null;
        }
    }

    // The tables would drop a tombstone. So each version is stored plus one.
    private sealed class SpilledRows(IMapTables tables, ISortedRows stored) : IRowsOnDisk
    {
        public IMapTables Tables => tables;

        public bool TryGet(byte[] key, out MapRow row)
        {
            var isThere = stored.TryGet(key, out row);
            row = isThere ? Decode(row) : default;
            return isThere;
        }

        public IEnumerable<MapRow> List(byte[] from, byte[]? to = null, bool isDescending = false) =>
            stored.List(from, to, isDescending).Select(Decode);

        private static MapRow Decode(MapRow row) => row with { Version = row.Version - 1 };
    }
}
