namespace Csmr.Maps;

/// <summary>Changes in memory, over rows that never change. A read asks the changes first.</summary>
/// <param name="changes">New rows, and marks for the deleted rows of <paramref name="below"/>.</param>
/// <param name="below">Null if all rows are among the changes.</param>
internal sealed class ChangedRows(RowPages changes, FrozenRows? below) : ISortedRows
{
    public RowPages Changes => changes;

    public FrozenRows? Below => below;

    /// <summary>The rows of <see cref="Below"/> with smaller keys are deleted.</summary>
    public byte[] Floor { get; private set; } = [];

    public ChangedRows Copy() => new(changes.Copy(), below) { Floor = Floor };

    /// <summary>Returns the same rows, which stay in their present places.</summary>
    public ChangedRows Detach()
    {
        var older = below?.Rows;
        if (older is ChangedRows earlier)
        {
            older = earlier.Detach();
        }

        return new ChangedRows(changes, older is null ? null : new FrozenRows(older)) { Floor = Floor };
    }

    public bool TryGet(byte[] key, out MapRow row) => changes.TryGet(key, out row) ? !row.IsDeleted : TryGetBelow(key, out row);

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
            return changes.List(from, to, isDescending);
        }

        var older = below.Rows.List(Larger(from, Floor), to, isDescending);
        return changes.IsEmpty ? older : Merge(changes.List(from, to, isDescending), older, isDescending ? -1 : 1);
    }

    /// <summary>TB3: returns the same rows, with the changes of failed snapshots among the own ones.</summary>
    public ChangedRows Flatten()
    {
        if (below?.Rows is not ChangedRows earlier)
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

    private IEnumerable<MapRow> Merge(IEnumerable<MapRow> newer, IEnumerable<MapRow> older, int direction)
    {
        using var changed = newer.GetEnumerator();
        using var kept = older.GetEnumerator();
        var hasChanged = changed.MoveNext();
        var hasKept = kept.MoveNext();
        var deleted = 0L;
        while (hasChanged || hasKept)
        {
            var order = !hasKept ? -1 : !hasChanged ? 1 : direction * changed.Current.Key.Span.SequenceCompareTo(kept.Current.Key.Span);
            var row = order <= 0 ? changed.Current : kept.Current;
            if (row.IsDeleted)
            {
                deleted++;
            }
            else
            {
                EndRun(ref deleted);
                yield return row;
            }

            hasChanged = order <= 0 ? changed.MoveNext() : hasChanged;
            hasKept = order >= 0 ? kept.MoveNext() : hasKept;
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
internal sealed class FrozenRows(ISortedRows rows)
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
        ChangedRows changed => changed.Below?.OnDisk,
        _ => null,
    };
}
