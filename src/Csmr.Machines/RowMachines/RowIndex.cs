using Csmr.Machines.Maps;

namespace Csmr.Machines.RowMachines;

/// <summary>What a row adds to a <see cref="RowIndex"/>.</summary>
/// <param name="Key">A <see cref="SortKey"/>. Its first part tells the lists of one machine apart.</param>
public readonly record struct IndexEntry(byte[] Key)
{
    /// <summary>
    /// If it is positive, the index has the sum of these numbers over all rows that add the key: with 1, it counts them. Any other key
    /// belongs to one row.
    /// </summary>
    public long Summand { get; init; }

    /// <summary>The first parts of the key, if the machine reads this entry with <see cref="RowIndex.ListLine"/>.</summary>
    public byte[]? Line { get; init; }

    /// <summary>Makes an entry of a line that is sorted by a number, such as a time, and then by other parts.</summary>
    public static IndexEntry InLine(byte[] line, long number, ReadOnlySpan<byte> others) =>
        new(SortKey.Begin(line).Number(number).Parts(others).Finish()) { Line = line };
}

/// <summary>
/// Finds the rows of a machine in other orders, and counts them. All of it follows from the rows. So tables have it, but snapshot files
/// and checkpoints do not.
/// </summary>
/// <remarks>
/// A <em>line</em> is a range of entries that leave at its front, such as timers by their time. On disk, each one that has left is a
/// tombstone until a compaction removes it, and a scan from the start of the line would step over all of them. So the index keeps the
/// <see cref="LineFront"/> of each line in memory (TB12). After a start, the first scan passes the tombstones once.
/// </remarks>
public sealed class RowIndex(StoredMap map)
{
    // One scan of the disk brings so many entries to a front.
    private const int EntriesOfScan = 32;

    private LineFronts _fronts = new();
    private int _changes;

    public StoredMap Map => map;

    /// <summary>
    /// Copies it. One thread at a time may read the copy. It gets the starts of the fronts only if there may be tombstones.
    /// </summary>
    public RowIndex Copy() => new(map.Copy()) { _fronts = map.Frozen is null ? new() : _fronts.CopyStarts() };

    /// <summary>Returns the sum of the <see cref="IndexEntry.Summand"/> of a key; 0 if no row has added it.</summary>
    public long GetSum(byte[] key) => map.TryGet(key, out var row) ? row.Version : 0;

    /// <summary>Lists the entries that begin with some parts: their other parts, and their counts. No row may change meanwhile.</summary>
    /// <param name="parts">The first parts.</param>
    /// <param name="from">The first key, if the list is to begin later.</param>
    public IEnumerable<(SortKeyReader Others, long Count)> List(byte[] parts, byte[]? from = null) =>
        Scan(from ?? parts, SortKey.EndOf(parts)).Select(row => (new SortKeyReader(row.Key[parts.Length..]), row.Version));

    /// <summary>Lists the other parts of the entries of a line. No row may change meanwhile.</summary>
    /// <param name="line">The first parts.</param>
    /// <param name="to">The list ends in front of this key; null for the whole line.</param>
    public IEnumerable<SortKeyReader> ListLine(byte[] line, byte[]? to = null) =>
        ListFront(line, _fronts.Use(line), to ?? SortKey.EndOf(line)!);

    /// <summary>Finds the first entry of a line of <see cref="IndexEntry.InLine"/>: its number, and its other parts.</summary>
    /// <returns>The number is <see cref="long.MaxValue"/> if the line is empty, and the parts are null.</returns>
    public (long Number, SortKeyReader? Others) FindFirst(byte[] line)
    {
        var front = _fronts.Use(line);
        if (front.Keys.Count == 0 && !TryExtend(line, front))
        {
            return (long.MaxValue, null);
        }

        var entry = new SortKeyReader(front.Keys[0].AsMemory(line.Length));
        return (entry.Number(), entry);
    }

    /// <summary>Lists the entries of <see cref="IndexEntry.InLine"/> up to a number. It returns the parts after the number.</summary>
    public IEnumerable<SortKeyReader> ListUntil(byte[] line, long last) =>
        ListLine(line, SortKey.EndOf(SortKey.Begin(line).Number(last).Finish())).Select(static entry =>
        {
            entry.Number();
            return entry;
        });

    /// <summary>Replaces the entries of one row. Those that it keeps are not written.</summary>
    public void Replace(ReadOnlySpan<IndexEntry> before, ReadOnlySpan<IndexEntry> after)
    {
        foreach (var entry in before)
        {
            if (!Has(after, entry))
            {
                Change(entry, -1);
            }
        }

        foreach (var entry in after)
        {
            if (!Has(before, entry))
            {
                Change(entry, 1);
            }
        }
    }

    /// <summary>Throws unless it has these entries and no others. Only tests call it (<see cref="IndexChecks"/>).</summary>
    public void RequireExactly(IReadOnlyList<IndexEntry> entries)
    {
        var sums = entries
            .AggregateBy(static entry => Convert.ToHexString(entry.Key), 0L, static (sum, entry) => sum + Math.Max(entry.Summand, 1))
            .OrderBy(static one => one.Key, StringComparer.Ordinal);
        var stored = map.List([]).Select(static row => KeyValuePair.Create(Convert.ToHexString(row.Key.Span), row.Version));
        Invariant.Require(stored.SequenceEqual(sums), "the index fits the rows");
        foreach (var line in entries.Select(static entry => entry.Line).OfType<byte[]>().Distinct(SameBytes.Comparer))
        {
            Invariant.Require(ListLine(line).Count() == List(line).Count(), "TB12");
        }
    }

    private static bool Has(ReadOnlySpan<IndexEntry> entries, IndexEntry wanted)
    {
        foreach (var entry in entries)
        {
            if (entry.Key.AsSpan().SequenceEqual(wanted.Key))
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsBefore(byte[] key, byte[] end) => key.AsSpan().SequenceCompareTo(end) < 0;

    private void Change(IndexEntry entry, int sign)
    {
        _changes++;
        if (entry.Summand != 0)
        {
            map.AddUp(entry.Key, sign * entry.Summand);
            return;
        }

        var front = entry.Line is { } line ? _fronts.Find(line) : null;
        if (sign < 0)
        {
            map.Remove(entry.Key);
            front?.Remove(entry.Key);
            return;
        }

        map.Add(entry.Key, []);
        if (front?.Add(entry.Key) == true)
        {
            _fronts.NoteAdded(entry.Key);
        }
    }

    private IEnumerable<SortKeyReader> ListFront(byte[] line, LineFront front, byte[] to)
    {
        var changes = _changes;
        for (var at = 0; at < front.Keys.Count || (IsBefore(front.Rest, to) && TryExtend(line, front)); at++)
        {
            if (!IsBefore(front.Keys[at], to))
            {
                yield break;
            }

            yield return new SortKeyReader(front.Keys[at].AsMemory(line.Length));
            RequireUnchanged(changes);
        }

        foreach (var row in IsBefore(front.Rest, to) ? Scan(front.Rest, to) : [])
        {
            yield return new SortKeyReader(row.Key[line.Length..]);
        }
    }

    /// <summary>Brings further entries to a front. Returns false if the line has none, or the front is full.</summary>
    private bool TryExtend(byte[] line, LineFront front)
    {
        if (front.Keys.Count > LineFront.KeysMax - EntriesOfScan || !front.Rest.AsSpan().StartsWith(line))
        {
            return false;
        }

        var end = SortKey.EndOf(line)!;
        var keys = Scan(front.Rest, end).Take(EntriesOfScan).Select(static row => row.Key.ToArray()).ToList();
        front.Rest = keys.Count < EntriesOfScan ? end : [.. keys[^1], 0];
        front.Keys.AddRange(keys);
        keys.ForEach(_fronts.NoteAdded);
        return keys.Count > 0;
    }

    private IEnumerable<MapRow> Scan(byte[] from, byte[]? to)
    {
        var changes = _changes;
        foreach (var row in map.List(from, to))
        {
            yield return row;
            RequireUnchanged(changes);
        }
    }

    private void RequireUnchanged(int changes)
    {
        if (changes != _changes)
        {
            throw new InvalidOperationException("An index has changed while it was listed.");
        }
    }
}
