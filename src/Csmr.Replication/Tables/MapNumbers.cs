using Csmr.Replication.Ports;

namespace Csmr.Replication.Tables;

/// <summary>Knows which maps the tables may have rows of, and which of these rows are the newest ones. Thread-safe.</summary>
internal sealed class MapNumbers
{
    private const long Open = long.MaxValue;

    private readonly Lock _lock = new();

    // Null if the map is only left to be deleted, or its first rows are on their way.
    private readonly Dictionary<uint, TableRows?> _newest = [];

    // The mark at which each draft was closed. No head names these maps yet.
    private readonly Dictionary<uint, long> _drafts = [];
    private uint _last = TableKeys.HeadMap;

    /// <summary>Finds the maps of tables that were just opened. A crash may have left drafts that no head names.</summary>
    public MapNumbers(ITableView view, IReadOnlyCollection<uint> named)
    {
        var first = new List<TableRow>();
        for (view.Read(TableKeys.Of(1), TableKeys.Of(uint.MaxValue), isDescending: false, bytes: 1, first); first.Count > 0;)
        {
            _last = TableKeys.ReadMap(first[0].Key.Span);
            _newest[_last] = null;
            if (!named.Contains(_last))
            {
                _drafts[_last] = 0;
            }

            first.Clear();
            view.Read(TableKeys.Of(_last + 1), TableKeys.Of(uint.MaxValue), isDescending: false, bytes: 1, first);
        }
    }

    public bool HasDrafts => Any(static _ => true);

    public bool HasOpenDrafts => Any(static closedAt => closedAt == Open);

    public bool HasClosedDrafts => Any(static closedAt => closedAt != Open);

    public uint Add(bool isDraft)
    {
        lock (_lock)
        {
            _newest[++_last] = null;
            if (isDraft)
            {
                _drafts[_last] = Open;
            }

            return _last;
        }
    }

    public void CloseDraft(uint map, long mark)
    {
        lock (_lock)
        {
            Invariant.Require(_drafts.GetValueOrDefault(map) == Open, "TB14");
            _drafts[map] = mark;
        }
    }

    public TableRows SetNewest(TableRows rows)
    {
        lock (_lock)
        {
            return _newest[rows.Map] = rows;
        }
    }

    /// <summary>Whether changes over these rows may be written into their map.</summary>
    public bool IsNewest(TableRows rows)
    {
        lock (_lock)
        {
            return _newest.GetValueOrDefault(rows.Map) == rows;
        }
    }

    /// <summary>Lists the maps that a snapshot deletes. Their rows stop being the newest ones, even if it fails.</summary>
    /// <param name="named">The maps of its head.</param>
    /// <param name="mark">The mark before its state was captured. That state may not have known later drafts.</param>
    public uint[] GiveUpOthers(IReadOnlyCollection<uint> named, long mark)
    {
        lock (_lock)
        {
            uint[] others = [.. _newest.Keys.Except(named).Where(map => _drafts.GetValueOrDefault(map) <= mark).Order()];
            Array.ForEach(others, map => _newest[map] = null);
            return others;
        }
    }

    /// <summary>The snapshot is durable.</summary>
    public void NoteCommit(IEnumerable<uint> named, IEnumerable<uint> deleted)
    {
        lock (_lock)
        {
            foreach (var map in deleted)
            {
                _newest.Remove(map);
            }

            foreach (var map in named.Concat(deleted))
            {
                _drafts.Remove(map);
            }
        }
    }

    private bool Any(Func<long, bool> fits)
    {
        lock (_lock)
        {
            return _drafts.Count > 0 && _drafts.Values.Any(fits);
        }
    }
}
