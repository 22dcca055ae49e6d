namespace Csmr;

/// <summary>One key, or one range of keys, that an operation reads or writes. Keys are compared by their UTF-16 code units.</summary>
/// <param name="From">The key, or the first key of the range.</param>
/// <param name="To">Null for the single key <paramref name="From"/>; otherwise the end of the range (exclusive); <see cref="End"/> for no end.</param>
/// <param name="IsWrite">Whether it is written.</param>
public readonly record struct FootprintItem(string From, string? To, bool IsWrite)
{
    /// <summary>The end of a range without an end. It is behind every key, also behind a key that starts with this character.</summary>
    public const string End = "\uffff";

    /// <summary>
    /// Not null for a part of the key's outbox, in place of its state. It meets only the same part, and a written range such as that
    /// of a move. So calls and lists of the key go on while its messages are delivered (MS5).
    /// </summary>
    internal string? Part { get; init; }

    /// <summary>Whether one of the two writes keys that the other reads or writes.</summary>
    /// <param name="other">The other item.</param>
    /// <returns>Whether they conflict.</returns>
    public bool ConflictsWith(in FootprintItem other) => (IsWrite || other.IsWrite) && Overlaps(other) && MeetsPart(other);

    /// <summary>Whether this item contains all keys of the other one, and writes them if the other one does.</summary>
    /// <param name="other">The other item.</param>
    /// <returns>Whether it is.</returns>
    public bool Covers(in FootprintItem other) => (IsWrite || !other.IsWrite) && Part == other.Part && (To is null
        ? other.To is null && string.Equals(From, other.From, StringComparison.Ordinal)
        : other.To is null
            ? Contains(other.From)
            : string.CompareOrdinal(From, other.From) <= 0 && (string.Equals(To, other.To, StringComparison.Ordinal) || IsBefore(other.To, To)));

    private bool MeetsPart(in FootprintItem other) =>
        Part == other.Part || (IsWrite && To is not null) || (other.IsWrite && other.To is not null);

    private bool Overlaps(in FootprintItem other)
    {
        if (To is null)
        {
            return other.To is null ? string.Equals(From, other.From, StringComparison.Ordinal) : other.Contains(From);
        }

        return other.To is null
            ? Contains(other.From)
            : IsBefore(From, other.To) && IsBefore(other.From, To!);
    }

    private bool Contains(string key) => string.CompareOrdinal(From, key) <= 0 && IsBefore(key, To!);

    private static bool IsBefore(string key, string end) =>
        string.Equals(end, End, StringComparison.Ordinal) || string.CompareOrdinal(key, end) < 0;
}

/// <summary>The state that an operation reads and writes, computed from the invocation alone. Immutable.</summary>
public sealed class Footprint
{
    private const int FewItemsMax = 16;

    private readonly FootprintItem[] _items;

    private Footprint(bool isEverything, FootprintItem[] items) => (IsEverything, _items) = (isEverything, items);

    /// <summary>All state, written: conflicts with every footprint.</summary>
    public static Footprint Everything { get; } = new(isEverything: true, []);

    /// <summary>No state at all.</summary>
    public static Footprint None { get; } = new(isEverything: false, []);

    /// <summary>Whether it is <see cref="Everything"/>.</summary>
    public bool IsEverything { get; }

    /// <summary>The keys and ranges; empty for everything and for nothing.</summary>
    public ReadOnlySpan<FootprintItem> Items => _items;

    // Each of an import's thousand steps is compared with the footprint of all, and is one of its items.
    private HashSet<FootprintItem> ItemSet => field ??= [.. _items];

    /// <summary>Creates the footprint of an operation that reads one key.</summary>
    /// <param name="key">The key.</param>
    /// <returns>The footprint.</returns>
    public static Footprint Read(string key) => new(isEverything: false, [new FootprintItem(key, null, IsWrite: false)]);

    /// <summary>Creates the footprint of an operation that writes one key.</summary>
    /// <param name="key">The key.</param>
    /// <returns>The footprint.</returns>
    public static Footprint Write(string key) => new(isEverything: false, [new FootprintItem(key, null, IsWrite: true)]);

    /// <summary>Creates a footprint of several keys and ranges.</summary>
    /// <param name="items">The keys and ranges.</param>
    /// <returns>The footprint.</returns>
    public static Footprint Of(params FootprintItem[] items) => new(isEverything: false, items);

    /// <summary>Whether each item of another footprint lies within one item of this footprint. Then the other operation touches nothing else.</summary>
    /// <param name="other">The other footprint.</param>
    /// <returns>Whether it does.</returns>
    public bool Covers(Footprint other)
    {
        if (IsEverything || other.IsEverything)
        {
            return IsEverything;
        }

        foreach (var theirs in other._items)
        {
            var isItem = _items.Length > FewItemsMax && theirs.To is null && ItemSet.Contains(theirs);
            if (!isItem && !Array.Exists(_items, mine => mine.Covers(theirs)))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Whether the order of the two operations may matter.</summary>
    /// <param name="other">The other footprint.</param>
    /// <returns>Whether they conflict.</returns>
    public bool ConflictsWith(Footprint other)
    {
        if (IsEverything || other.IsEverything)
        {
            return (IsEverything || _items.Length > 0) && (other.IsEverything || other._items.Length > 0);
        }

        foreach (var mine in _items)
        {
            foreach (var theirs in other._items)
            {
                if (mine.ConflictsWith(theirs))
                {
                    return true;
                }
            }
        }

        return false;
    }
}
