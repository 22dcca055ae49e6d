namespace Csmr.Machines.Maps;

/// <summary>Changes over rows that never change. A read asks the changes first.</summary>
/// <remarks>
/// These layers form a chain. The top one is the memtable: it is in memory and takes the writes. Below it may be the changes that were
/// spilled to disk, those of a snapshot that is being written, and those of failed ones. The last layer rests on the rows of the tables,
/// or on nothing.
/// </remarks>
/// <param name="changes">New rows, and tombstones for the deleted rows of <paramref name="below"/>.</param>
/// <param name="below">Null if all rows are among the changes.</param>
public sealed class ChangedRows(RowPages changes, FrozenRows? below) : ISortedRows
{
    public RowPages Changes => changes;

    public FrozenRows? Below => below;

    /// <summary>The rows of <see cref="Below"/> with smaller keys are deleted.</summary>
    public byte[] Floor { get; private set; } = [];

    /// <summary>The changes of a layer that is on disk. Its <see cref="Changes"/> are empty, and it takes no writes.</summary>
    public IRowsOnDisk? Spilled { get; private init; }

    /// <summary>The rows below the last layer.</summary>
    public ISortedRows? Bottom => Earlier is { } earlier ? earlier.Bottom : below?.Rows;

    /// <summary>The rows of <see cref="Bottom"/> with smaller keys are deleted.</summary>
    public byte[] BottomFloor => Larger(Floor, Earlier?.BottomFloor ?? []);

    private ChangedRows? Earlier => below?.Rows as ChangedRows;

    private ISortedRows Own => (ISortedRows?)Spilled ?? changes;

    public ChangedRows Copy() => new(changes.Copy(), below) { Floor = Floor };

    /// <summary>Returns the same rows, which stay in their present places.</summary>
    public ChangedRows Detach()
    {
        var older = below?.Rows;
        if (older is ChangedRows earlier)
        {
            older = earlier.Detach();
        }

        return new ChangedRows(changes, older is null ? null : new FrozenRows(older)) { Floor = Floor, Spilled = Spilled };
    }

    /// <summary>TB11: returns the same rows, with these changes in a layer on disk.</summary>
    public ChangedRows Spill(IMapTables tables)
    {
        // A floor hides rows of the earlier layer, so that must stay a layer of its own.
        var earlier = Floor.Length == 0 ? Earlier : null;
        var (rows, hasEarlier) = tables.Spill(changes, earlier?.Spilled);
        var replaced = hasEarlier ? earlier! : this;
        var layer = new ChangedRows(new RowPages(), replaced.Below) { Floor = replaced.Floor, Spilled = rows };
        return new ChangedRows(new RowPages(), new FrozenRows(layer));
    }

    public bool TryGet(byte[] key, out MapRow row) => Own.TryGet(key, out row) ? !row.IsDeleted : TryGetBelow(key, out row);

    public bool TryGetBelow(byte[] key, out MapRow row)
    {
        row = default;
        return below is not null && key.AsSpan().SequenceCompareTo(Floor) >= 0 && below.Rows.TryGet(key, out row);
    }

    public void RemoveBelow(byte[] key)
    {
        changes.RemoveBelow(key);
        Floor = Larger(Floor, key);
    }

    public IEnumerable<MapRow> List(byte[] from, byte[]? to = null, bool isDescending = false)
    {
        if (below is null)
        {
            return Spilled is null ? changes.List(from, to, isDescending) : SkipDeleted(Spilled.List(from, to, isDescending));
        }

        var older = below.Rows.List(Larger(from, Floor), to, isDescending);
        return Spilled is null && changes.IsEmpty ? older : SkipDeleted(Merge(Own.List(from, to, isDescending), older, isDescending ? -1 : 1));
    }

    /// <summary>Lists what all layers change in <see cref="Bottom"/>, with the tombstones.</summary>
    public IEnumerable<MapRow> ListChanges(byte[] from) =>
        Earlier is { } earlier ? Merge(Own.List(from), earlier.ListChanges(Larger(from, Floor)), direction: 1) : Own.List(from);

    /// <summary>TB3: returns the same rows, with the changes of failed snapshots among the own ones.</summary>
    public ChangedRows Flatten()
    {
        if (Earlier is not { Spilled: null } earlier)
        {
            return this;
        }

        var flat = earlier.Flatten().Copy();
        flat.RemoveBelow(Floor);
        foreach (var row in changes.List([]))
        {
            _ = row.IsDeleted && flat.Below is null
                ? flat.Changes.Remove(row.Key.ToArray())
                : flat.Changes.Set(row.Key.ToArray(), row.Version, row.Value.ToArray());
        }

        return flat;
    }

    private static byte[] Larger(byte[] one, byte[] other) => one.AsSpan().SequenceCompareTo(other) >= 0 ? one : other;

    private static IEnumerable<MapRow> Merge(IEnumerable<MapRow> newer, IEnumerable<MapRow> older, int direction)
    {
        using var changed = newer.GetEnumerator();
        using var kept = older.GetEnumerator();
        var hasChanged = changed.MoveNext();
        var hasKept = kept.MoveNext();
        while (hasChanged || hasKept)
        {
            var order = !hasKept ? -1 : !hasChanged ? 1 : direction * changed.Current.Key.Span.SequenceCompareTo(kept.Current.Key.Span);
            yield return order <= 0 ? changed.Current : kept.Current;
            hasChanged = order <= 0 ? changed.MoveNext() : hasChanged;
            hasKept = order >= 0 ? kept.MoveNext() : hasKept;
        }
    }

    private IEnumerable<MapRow> SkipDeleted(IEnumerable<MapRow> rows)
    {
        var deleted = 0L;
        foreach (var row in rows)
        {
            if (row.IsDeleted)
            {
                deleted++;
            }
            else
            {
                EndRun(ref deleted);
                yield return row;
            }
        }

        EndRun(ref deleted);
    }

    private void EndRun(ref long deleted)
    {
        if (deleted > 0)
        {
            below?.OnDisk?.Tables.NoteDeletedRun(deleted);
            deleted = 0;
        }
    }
}

/// <summary>
/// The rows that a map had at a snapshot. They never change, but their place does: when the snapshot has written them, the map and all its
/// copies read them from the disk. Thread-safe.
/// </summary>
public sealed class FrozenRows(ISortedRows rows)
{
    private volatile ISortedRows _rows = rows;

    /// <summary>A new value must have the same rows (TB4).</summary>
    public ISortedRows Rows
    {
        get => _rows;
        set => _rows = value;
    }

    /// <summary>The part that is on disk; null if all rows are in memory.</summary>
    public IRowsOnDisk? OnDisk => _rows switch
    {
        IRowsOnDisk onDisk => onDisk,
        ChangedRows changed => changed.Below?.OnDisk ?? changed.Spilled,
        _ => null,
    };
}
