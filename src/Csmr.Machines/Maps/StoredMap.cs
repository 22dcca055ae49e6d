namespace Csmr.Machines.Maps;

/// <summary>
/// The sorted rows of a state machine that may be larger than memory (docs/inside/tables.md). At a replica in memory, all rows are
/// changes. At one on disk, each snapshot moves the changes to the tables.
/// </summary>
/// <remarks>Only one thread at a time may change a map. Other threads may read its copies meanwhile.</remarks>
public sealed class StoredMap
{
    private const int LargeRowBytes = 128 << 10;

    private ChangedRows _rows;
    private Growth _growth;
    private int _largestBytes;
    private int _largeRows;

    public StoredMap()
        : this(new RowPages(), count: 0)
    {
    }

    public StoredMap(RowPages rows, long count)
        : this(new ChangedRows(rows, below: null), count, rows.Bytes)
    {
    }

    /// <summary>Makes a map from rows that never change.</summary>
    public StoredMap(ISortedRows rows, long count, long bytes)
        : this(new ChangedRows(new RowPages(), new FrozenRows(rows)), count, bytes)
    {
    }

    private StoredMap(ChangedRows rows, long count, long bytes)
    {
        _rows = rows;
        Count = count;
        Bytes = bytes;
        _growth = new Growth(ChangedBytes);
    }

    public long Count { get; private set; }

    /// <summary>About the size of all rows. No answer may depend on it.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// The size of the largest row that this map has got, and at least the average one. It falls to 128 KiB when all larger rows that the
    /// map has got are gone. No answer may depend on it.
    /// </summary>
    public long LargestBytes => Math.Max(_largestBytes, Bytes / Math.Max(1, Count));

    /// <summary>The size of the rows in memory that have changed since <see cref="Freeze"/>.</summary>
    public long ChangedBytes => _rows.Changes.Bytes;

    /// <summary>The rows at the last <see cref="Freeze"/>; null if there were none.</summary>
    public FrozenRows? Frozen => _rows.Below;

    /// <summary>Whether it never spills. A map that no head names must not: the next snapshot would delete its spilled rows.</summary>
    public bool StaysInMemory { get; set; }

    /// <summary>Copies the map in constant time.</summary>
    public StoredMap Copy() => new(_rows.Copy(), Count, Bytes) { StaysInMemory = StaysInMemory };

    /// <summary>
    /// TB9: keeps a new copy readable for another thread, until the result is disposed. No snapshot moves its rows from now on.
    /// </summary>
    /// <returns>Null if all rows are in memory.</returns>
    public IDisposable? Lease(string holder)
    {
        _rows = _rows.Detach();
        return Frozen?.OnDisk?.Tables.Lease(holder);
    }

    /// <summary>Ends the present changes, for the next snapshot of the tables. Only a map that was just frozen can be in a head.</summary>
    public void Freeze()
    {
        _rows = new ChangedRows(new RowPages(), Count == 0 ? null : new FrozenRows(_rows));
        _growth = default;
    }

    public bool TryGet(byte[] key, out MapRow row) => _rows.TryGet(key, out row);

    /// <summary>Adds a row to a list if <see cref="TryGet"/> would ask the disk for it.</summary>
    public void AddIfCold(byte[] key, List<(IRowsOnDisk Rows, byte[] Key)> into)
    {
        if (Frozen?.OnDisk is { } onDisk && !_rows.Changes.TryGet(key, out _))
        {
            into.Add((onDisk, key));
        }
    }

    /// <summary>The map must not change meanwhile, but its copies may.</summary>
    public IEnumerable<MapRow> List(byte[] from, byte[]? to = null, bool isDescending = false) => _rows.List(from, to, isDescending);

    /// <summary>Finds a row for a caller that reads it and then sets it. Both take only this lookup.</summary>
    public FoundRow Find(byte[] key)
    {
        var place = _rows.Changes.Locate(key);
        var isThere = _rows.Changes.TryGet(place, out var row) || _rows.TryGetBelow(key, out row);
        return new FoundRow(place, isThere ? row : default);
    }

    /// <summary>Adds or replaces a row. The two arrays must not change afterwards.</summary>
    public void Set(byte[] key, long version, byte[] value) => Set(Find(key), version, value);

    /// <inheritdoc cref="Set(byte[], long, byte[])"/>
    public void Set(in FoundRow found, long version, byte[] value)
    {
        _rows.Changes.Set(found.Place, version, value);
        Note(1, MapRow.Measure(found.Place.Key.Length, value.Length));
        if (!found.Row.IsDeleted)
        {
            Note(-1, found.Row.Bytes);
        }

        SpillIfDue();
    }

    /// <summary>Adds a number to the version of a row without a value, and returns the sum. A missing row stands for 0.</summary>
    public long AddUp(byte[] key, long added)
    {
        var found = Find(key);
        var sum = found.Row.Version + added;
        if (sum > 0)
        {
            Set(found, sum, []);
        }
        else
        {
            Remove(key);
        }

        return sum;
    }

    /// <summary>Adds a row that the map lacks. It reads nothing from the disk.</summary>
    public void Add(byte[] key, byte[] value) => Add(key, MapRow.Plain, value);

    /// <inheritdoc cref="Add(byte[], byte[])"/>
    public void Add(byte[] key, long version, byte[] value)
    {
        _rows.Changes.Set(key, version, value);
        Note(1, MapRow.Measure(key.Length, value.Length));
        SpillIfDue();
    }

    /// <summary>Removes a row, and returns its version; null if there was none.</summary>
    public long? Remove(byte[] key)
    {
        var isBelow = _rows.TryGetBelow(key, out var older);
        var removed = (isBelow ? _rows.Changes.Set(key, MapRow.Deleted, []) : _rows.Changes.Remove(key)) ?? older;
        if (removed.IsDeleted)
        {
            return null;
        }

        Note(-1, removed.Bytes);
        SpillIfDue();
        return removed.Version;
    }

    /// <summary>Removes a row without a value that the map has. It reads nothing from the disk.</summary>
    public void RemoveKnown(byte[] key)
    {
        _ = Frozen is null ? _rows.Changes.Remove(key) : _rows.Changes.Set(key, MapRow.Deleted, []);
        Note(-1, MapRow.Measure(key.Length, 0));
        SpillIfDue();
    }

    /// <summary>Removes any row that the map has. It reads nothing from the disk, and takes a row there for an average one.</summary>
    public void RemoveUnread(byte[] key)
    {
        var removed = Frozen is null ? _rows.Changes.Remove(key) : _rows.Changes.Set(key, MapRow.Deleted, []);
        Note(-1, removed?.Bytes ?? (int)(Bytes / Count));
        SpillIfDue();
    }

    /// <summary>Removes all rows in front of a key. It reads nothing from the disk, so the caller must say how many they are.</summary>
    public void RemoveBelow(byte[] key, long count)
    {
        _rows.RemoveBelow(key);
        Bytes = Frozen is null ? _rows.Changes.Bytes : (long)((double)Bytes * (Count - count) / Math.Max(Count, 1));
        Count -= count;
    }

    private void SpillIfDue()
    {
        if (!StaysInMemory && _growth.Note(ChangedBytes) is { } tables)
        {
            _rows = _rows.Spill(tables);
        }
    }

    private void Note(int rows, int bytes)
    {
        _largestBytes = Math.Max(_largestBytes, bytes);
        if (bytes > LargeRowBytes)
        {
            _largeRows = Math.Max(0, _largeRows + rows);
            _largestBytes = Math.Min(_largestBytes, _largeRows > 0 ? int.MaxValue : LargeRowBytes);
        }

        Count += rows;
        Bytes = Math.Max(0, Bytes + (rows * bytes));
    }
}
