namespace Csmr.Machines.RowMachines;

/// <summary>
/// TB12: the first entries of a line, in memory. They are all its entries in front of <see cref="Rest"/>, so no scan begins earlier.
/// </summary>
/// <remarks>
/// A queue has given out a million jobs, and each has left a tombstone. Now an urgent job comes, whose entry is in front of them all. It
/// joins <see cref="Keys"/>, and <see cref="Rest"/> stays behind the tombstones. Only if a thousand such entries wait at once, the last one
/// becomes the rest, and one later scan passes the tombstones again.
/// </remarks>
internal sealed class LineFront(byte[] start)
{
    public const int KeysMax = 1024;

    private static readonly Comparer<byte[]> Order = Comparer<byte[]>.Create(static (one, other) => one.AsSpan().SequenceCompareTo(other));

    /// <summary>The keys of the first entries, sorted.</summary>
    public List<byte[]> Keys { get; } = [];

    /// <summary>The other entries have this key or a later one.</summary>
    public byte[] Rest { get; set; } = start;

    /// <summary>How often it was read since the last sweep.</summary>
    public int Uses { get; set; }

    /// <summary>Notes a new entry. Returns whether it has joined the keys.</summary>
    public bool Add(byte[] key)
    {
        if (Order.Compare(key, Rest) >= 0)
        {
            return false;
        }

        Keys.Insert(~Keys.BinarySearch(key, Order), key);
        if (Keys.Count > KeysMax)
        {
            Rest = Keys[^1];
            Keys.RemoveAt(KeysMax);
        }

        return true;
    }

    /// <summary>Makes a front that only knows where the line begins.</summary>
    public LineFront CopyStart() => new(Keys is [var first, ..] ? first : Rest);

    public void Remove(byte[] key)
    {
        if (Keys.BinarySearch(key, Order) is >= 0 and var at)
        {
            Keys.RemoveAt(at);
        }
    }
}

/// <summary>The fronts of the lines of one index, in a few MiB. A line whose front is forgotten is only slower.</summary>
internal sealed class LineFronts
{
    private const int BytesMax = 2 << 20;

    // The memory of a front, and that of a key beside its bytes.
    private const int FrontBytes = 160;
    private const int KeyBytes = 32;

    private readonly Dictionary<byte[], LineFront> _fronts = new(SameBytes.Comparer);
    private long _addedBytes;

    public LineFront? Find(byte[] line) => _fronts.Count == 0 ? null : _fronts.GetValueOrDefault(line);

    /// <summary>Makes fronts that only know where each of these lines begins.</summary>
    public LineFronts CopyStarts()
    {
        var copy = new LineFronts();
        foreach (var (line, front) in _fronts)
        {
            copy._fronts[line] = front.CopyStart();
        }

        return copy;
    }

    /// <summary>Returns the front of a line that is about to be read.</summary>
    public LineFront Use(byte[] line)
    {
        if (Find(line) is not { } front)
        {
            NoteAdded(FrontBytes + (2 * line.Length));
            _fronts[line] = front = new LineFront(line);
        }

        front.Uses++;
        return front;
    }

    /// <summary>Counts a key that has joined a front.</summary>
    public void NoteAdded(byte[] key) => NoteAdded(KeyBytes + key.Length);

    private void NoteAdded(int bytes)
    {
        _addedBytes += bytes;
        if (_addedBytes > BytesMax / 2)
        {
            _addedBytes = 0;
            Sweep();
        }
    }

    // The lines that are read most have the most tombstones. So they keep their fronts.
    private void Sweep()
    {
        if (_fronts.Sum(Measure) > BytesMax)
        {
            var bytes = 0L;
            foreach (var one in _fronts.OrderByDescending(static one => one.Value.Uses).ToList())
            {
                // A list may be reading this front, so a shorter one takes its place.
                var kept = bytes < BytesMax / 4 ? one.Value : one.Value.CopyStart();
                bytes += Measure(new(one.Key, kept));
                if (bytes > BytesMax)
                {
                    _fronts.Remove(one.Key);
                }
                else
                {
                    _fronts[one.Key] = kept;
                }
            }
        }

        foreach (var front in _fronts.Values)
        {
            front.Uses = 0;
        }
    }

    private static long Measure(KeyValuePair<byte[], LineFront> one) =>
        FrontBytes + (2L * one.Key.Length) + one.Value.Keys.Sum(static key => KeyBytes + key.Length);
}
