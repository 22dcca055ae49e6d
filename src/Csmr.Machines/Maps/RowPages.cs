namespace Csmr.Machines.Maps;

/// <summary>
/// Sorted rows in memory, packed into pages of up to 4 KiB. This needs half the memory of separate objects for keys and values, and less
/// work for the garbage collector (docs/inside/performance.md). A copy shares all data until one of the two changes.
/// </summary>
/// <remarks>Only one thread at a time may change them. Other threads may read copies meanwhile.</remarks>
public sealed partial class RowPages : ISortedRows
{
    private const int PageBytesMax = 4096;
    private const int PackedValueBytesMax = 1024;

    // It belongs to nobody, so the page is copied before the first key is set.
    private static readonly RowPage Empty = new(new object());

    // A page's key is not larger than its rows, and larger than those of the previous page. There are no empty pages.
    private OrderedMap<ByteKey, RowPage> _pages = new();

    // Larger values stay in their original arrays, so that no page is large. Their rows have an empty value.
    private OrderedMap<ByteKey, byte[]> _large = new();

    // Pages with this owner are changed in place. Null if all pages are shared.
    private object? _owner;

    /// <summary>The sum of <see cref="MapRow.Bytes"/>.</summary>
    public long Bytes { get; private set; }

    public bool IsEmpty => _pages.Count == 0;

    /// <summary>Copies them in constant time.</summary>
    public RowPages Copy()
    {
        _owner = null;
        return new RowPages { _pages = _pages.Copy(), _large = _large.Copy(), Bytes = Bytes };
    }

    /// <summary>Finds where a row is, or where it belongs.</summary>
    public RowPlace Locate(byte[] key) => _pages.TryFloor(key, out var first, out var page)
        ? new RowPlace(key, first, page, page.Find(key, out var position), position)
        : new RowPlace(key, new ByteKey([]), Empty, HasRow: false, Position: 0);

    public bool TryGet(byte[] key, out MapRow row) => TryGet(Locate(key), out row);

    public bool TryGet(in RowPlace place, out MapRow row)
    {
        row = place.HasRow ? Read(place.Page, place.Position, out _) : default;
        return place.HasRow;
    }

    /// <summary>Adds or replaces a row. The two arrays must not change afterwards.</summary>
    /// <returns>The replaced row, of which only the version and the size are still valid; null if there was none.</returns>
    public MapRow? Set(byte[] key, long version, byte[] value) => Set(Locate(key), version, value);

    /// <inheritdoc cref="Set(byte[], long, byte[])"/>
    public MapRow? Set(in RowPlace place, long version, byte[] value)
    {
        var (key, first, found, hasRow, position) = place;
        var page = Own(first, found);
        var next = position;
        var replaced = hasRow ? Forget(key, page, position, out next) : (MapRow?)null;
        Bytes += MapRow.Measure(key.Length, value.Length);
        if (value.Length > PackedValueBytesMax)
        {
            _large.Set(key, value);
            value = [];
        }

        page.Write(position, next, key, version, value);
        if (page.Length > PageBytesMax && SplitPosition(page, position) is var middle and > 0)
        {
            var right = page.SplitAt(middle);
            _pages.Set(right.Read(0, out _).Key.ToArray(), right);
        }

        return replaced;
    }

    /// <summary>Removes a row, and returns it as <see cref="Set(byte[], long, byte[])"/> does.</summary>
    public MapRow? Remove(byte[] key)
    {
        if (!_pages.TryFloor(key, out var first, out var page) || !page.Find(key, out var position))
        {
            return null;
        }

        var removed = Forget(key, page, position, out var next);
        Remove(first, page, position, next);
        return removed;
    }

    public void RemoveBelow(byte[] key)
    {
        while (_pages.TryFirst(out var first, out var page))
        {
            page.Find(key, out var end);
            if (end == 0)
            {
                return;
            }

            for (var position = 0; position < end;)
            {
                Forget(key: null, page, position, out position);
            }

            Remove(first, page, 0, end);
        }
    }

    /// <summary>The rows must not change meanwhile, but copies may.</summary>
    public IEnumerable<MapRow> List(byte[] from, byte[]? to = null, bool isDescending = false) =>
        isDescending ? ListDown(from, to) : ListUp(from, to);

    private IEnumerable<MapRow> ListUp(byte[] from, byte[]? to)
    {
        var position = 0;
        if (_pages.TryFloor(from, out var first, out var start))
        {
            start.Find(from, out position);
        }

        foreach (var (_, page) in _pages.From(start is null ? from : first))
        {
            while (position < page.Length)
            {
                var row = Read(page, position, out position);
                if (to is not null && row.Key.Span.SequenceCompareTo(to) >= 0)
                {
                    yield break;
                }

                yield return row;
            }

            position = 0;
        }
    }

    private IEnumerable<MapRow> ListDown(byte[] from, byte[]? to)
    {
        var positions = new Stack<int>();
        ByteKey first;
        RowPage? page;
        var isThere = to is null ? _pages.TryLast(out first, out page) : _pages.TryFloor(to, out first, out page);
        while (isThere)
        {
            var end = page!.Length;
            if (to is not null)
            {
                page.Find(to, out end);
            }

            for (page.Find(from, out var position); position < end; position = page.Next(position))
            {
                positions.Push(position);
            }

            while (positions.TryPop(out var position))
            {
                yield return Read(page, position, out _);
            }

            isThere = first.CompareTo(from) > 0 && _pages.TryFloor(first with { IsJustBelow = true }, out first, out page);
        }
    }

    private MapRow Read(RowPage page, int position, out int next)
    {
        var row = page.Read(position, out next);
        var mayBeLarge = row.Value.IsEmpty && _large.Count > 0;
        return mayBeLarge && _large.TryGet(row.Key.ToArray(), out var value) ? row with { Value = value } : row;
    }

    // Called before a row is removed or replaced.
    private MapRow Forget(byte[]? key, RowPage page, int position, out int next)
    {
        var row = Read(page, position, out next);
        if (row.Value.Length > PackedValueBytesMax)
        {
            _large.Remove(key ?? row.Key.ToArray());
        }

        Bytes -= row.Bytes;
        return row;
    }

    private void Remove(ByteKey first, RowPage page, int position, int end)
    {
        if (end - position == page.Length)
        {
            _pages.Remove(first);
        }
        else
        {
            Own(first, page).Remove(position, end);
        }
    }

    // If keys arrive in ascending order, the full page stays full, and the new key starts a new page. Otherwise the page is split in half.
    private int SplitPosition(RowPage page, int changed)
    {
        var isLast = _pages.TryLast(out _, out var last) && ReferenceEquals(last, page);
        return isLast && page.Next(changed) == page.Length ? changed : page.Middle();
    }

    private RowPage Own(ByteKey first, RowPage page)
    {
        _owner ??= new object();
        if (!ReferenceEquals(page.Owner, _owner))
        {
            page = page.CopyFor(_owner);
            _pages.Set(first, page);
        }

        return page;
    }
}
