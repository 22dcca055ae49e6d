using System.Runtime.InteropServices;

namespace Csmr.UserCode.Queries;

/// <summary>Sorted strings of bytes in one array. So a million entries are few objects for the garbage collector.</summary>
internal sealed class EntryPage
{
    private const int StepBytes = 512;

    // The start of each entry, and the end of the last one.
    private readonly List<int> _starts = [0];
    private byte[] _bytes = [];

    public int Count => _starts.Count - 1;

    public int Bytes => _starts[^1];

    public ReadOnlySpan<byte> this[int at] => _bytes.AsSpan(_starts[at].._starts[at + 1]);

    /// <summary>Returns the position of an entry. If it is missing, returns the complement of the position that it would get.</summary>
    public int Search(ReadOnlySpan<byte> entry)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            var order = this[middle].SequenceCompareTo(entry);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle);
        }

        return ~low;
    }

    public void Insert(int at, ReadOnlySpan<byte> entry)
    {
        if (Bytes + entry.Length > _bytes.Length)
        {
            Array.Resize(ref _bytes, Bytes + entry.Length + StepBytes);
        }

        _starts.Insert(at, _starts[at]);
        Move(at + 1, entry.Length);
        entry.CopyTo(_bytes.AsSpan(_starts[at]));
    }

    public void RemoveAt(int at)
    {
        Move(at + 1, -this[at].Length);
        _starts.RemoveAt(at);
        if (Bytes + StepBytes < _bytes.Length / 2)
        {
            Array.Resize(ref _bytes, Bytes);
        }
    }

    public EntryPage Copy(int from, int to)
    {
        var copy = new EntryPage { _bytes = _bytes[_starts[from].._starts[to]] };
        copy._starts.Capacity = to - from + 1;
        for (var at = from + 1; at <= to; at++)
        {
            copy._starts.Add(_starts[at] - _starts[from]);
        }

        return copy;
    }

    private void Move(int first, int distance)
    {
        _bytes.AsSpan(_starts[first]..Bytes).CopyTo(_bytes.AsSpan(_starts[first] + distance));
        foreach (ref var start in CollectionsMarshal.AsSpan(_starts)[first..])
        {
            start += distance;
        }
    }
}
