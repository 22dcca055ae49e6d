using System.Text;

namespace Csmr.Services.KeyValue;

/// <summary>
/// Sorted keys with their versions and values, packed into pages of up to 4 KiB. This needs half the memory of separate objects for keys and values, and less work for
/// the garbage collector (docs/inside/performance.md). As with <see cref="OrderedMap{TKey, TValue}"/>, a copy shares all data until one of the two changes.
/// </summary>
/// <remarks>Only one thread at a time may change a store. Other threads may read its copies meanwhile.</remarks>
internal sealed partial class KvPages
{
    private const int PageBytesMax = 4096;
    private const int PackedValueBytesMax = 1024;

    // Looking up a key of up to this size allocates no array.
    private const int UsualKeyBytes = 256;

    // Its owner is no store, so the page is copied before the first key is set.
    private static readonly KvPage Empty = new(new object());

    // The pages by their first keys. A page's key is not larger than its entries and larger than those of the previous page. There are no empty pages.
    private readonly OrderedMap<OrdinalKey, KvPage> _pages;

    // Larger values stay in their original arrays, so that no page is large. Their entries have an empty value, which is not valid JSON.
    private readonly OrderedMap<OrdinalKey, byte[]> _large;

    // Pages with this owner belong only to this store and are changed in place. Null if all pages are shared.
    private object? _owner;

    /// <summary>Creates an empty store.</summary>
    public KvPages()
        : this(new(), new(), 0)
    {
    }

    private KvPages(OrderedMap<OrdinalKey, KvPage> pages, OrderedMap<OrdinalKey, byte[]> large, int count) => (_pages, _large, Count) = (pages, large, count);

    /// <summary>The number of keys.</summary>
    public int Count { get; private set; }

    /// <summary>Null for none. A copy of the store has none.</summary>
    public IKvObserver? Observer { get; set; }

    /// <summary>Copies the store in constant time.</summary>
    public KvPages Copy()
    {
        _owner = null;
        return new KvPages(_pages.Copy(), _large.Copy(), Count);
    }

    /// <summary>Finds an entry.</summary>
    /// <param name="key">The key.</param>
    /// <param name="entry">The entry.</param>
    /// <returns>Whether the key exists.</returns>
    public bool TryGet(string key, out KvEntry entry)
    {
        if (_pages.TryFloor(key, out _, out var page) && page.Find(Utf8Of(key, stackalloc byte[UsualKeyBytes]), out var position))
        {
            entry = Read(page, position, out _);
            return true;
        }

        entry = default;
        return false;
    }

    /// <summary>Adds or replaces an entry.</summary>
    /// <param name="key">The key.</param>
    /// <param name="version">The version, which must be positive.</param>
    /// <param name="value">The value as JSON text. The array must not change afterwards.</param>
    public void Set(string key, long version, byte[] value)
    {
        var page = _pages.TryFloor(key, out var first, out var found) ? Own(first, found) : Own("", Empty);
        var utf8Key = Utf8Of(key, stackalloc byte[UsualKeyBytes]);
        var isThere = page.Find(utf8Key, out var position);
        Observer?.Replace(key, isThere ? Read(page, position, out _).Value.Span : [], value);
        var next = isThere ? Forget(key, page, position) : position;
        Count += next == position ? 1 : 0;
        if (value.Length > PackedValueBytesMax)
        {
            _large.Set(key, value);
            value = [];
        }

        page.Write(position, next, utf8Key, version, value);
        if (page.Length > PageBytesMax && SplitPosition(page, position) is var middle and > 0)
        {
            var right = page.SplitAt(middle);
            _pages.Set(right.Read(0, out _).Key, right);
        }
    }

    /// <summary>Removes a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="version">Its version.</param>
    /// <returns>Whether the key existed.</returns>
    public bool Remove(string key, out long version)
    {
        version = 0;
        if (!_pages.TryFloor(key, out var first, out var page) || !page.Find(Utf8Of(key, stackalloc byte[UsualKeyBytes]), out var position))
        {
            return false;
        }

        Observer?.Replace(key, Read(page, position, out _).Value.Span, []);
        version = page.Read(position, out _).Version;
        page = Own(first, page);
        page.Remove(position, Forget(key, page, position));
        Count--;
        if (page.Length == 0)
        {
            _pages.Remove(first);
        }

        return true;
    }

    /// <summary>Returns the entries from a key on, sorted by key. The store must not change meanwhile, but its copies may.</summary>
    /// <param name="key">The smallest key.</param>
    /// <returns>The entries.</returns>
    public IEnumerable<KvEntry> From(string key)
    {
        var position = 0;
        if (_pages.TryFloor(key, out var first, out var start))
        {
            start.Find(Encoding.UTF8.GetBytes(key), out position);
        }

        foreach (var (_, page) in _pages.From(start is null ? key : first))
        {
            while (position < page.Length)
            {
                yield return Read(page, position, out position);
            }

            position = 0;
        }
    }

    private static ReadOnlySpan<byte> Utf8Of(string key, Span<byte> buffer) =>
        Encoding.UTF8.TryGetBytes(key, buffer, out var count) ? buffer[..count] : Encoding.UTF8.GetBytes(key);

    private KvEntry Read(KvPage page, int position, out int next)
    {
        var entry = page.Read(position, out next);
        return entry.Value.IsEmpty && _large.TryGet(entry.Key, out var value) ? entry with { Value = value } : entry;
    }

    // Called before an entry is removed or replaced. Returns the position of the next entry.
    private int Forget(string key, KvPage page, int position)
    {
        if (page.Read(position, out var next).Value.IsEmpty)
        {
            _large.Remove(key);
        }

        return next;
    }

    // If keys arrive in ascending order, the full page stays full, and the new key starts a new page. Otherwise the page is split in half.
    private int SplitPosition(KvPage page, int changed)
    {
        var isLast = _pages.TryLast(out _, out var last) && ReferenceEquals(last, page);
        return isLast && page.Next(changed) == page.Length ? changed : page.Middle();
    }

    private KvPage Own(OrdinalKey first, KvPage page)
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
