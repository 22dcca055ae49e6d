using Csmr.Machines;

namespace Csmr.UserCode.Indexes;

/// <summary>
/// The entries that the indexes of one store have got and lost since a query has asked for a mark. When the list is full, it ends, and
/// all marks with it. No answer of a log entry may depend on it.
/// </summary>
internal sealed class IndexChanges
{
    private const int BytesMax = 1 << 20;
    private const int BytesOfAnItem = 64;

    // Null while nothing is noted.
    private List<(StoreIndex Index, byte[] Entry)>? _notes;
    private object _name = new();
    private int _bytes;

    public IndexMark Mark()
    {
        _notes ??= [];
        return new IndexMark(_name, _notes.Count);
    }

    public void Note(StoreIndex index, ReadOnlySpan<byte> entry)
    {
        if (_notes is null || entry.IsEmpty)
        {
            return;
        }

        _notes.Add((index, entry.ToArray()));
        _bytes += entry.Length + BytesOfAnItem;
        if (_bytes > BytesMax)
        {
            EndMarks();
        }
    }

    public void EndMarks()
    {
        if (_notes is not null)
        {
            (_notes, _name, _bytes) = (null, new object(), 0);
        }
    }

    /// <summary>Lists the entries that an index has got or lost since a mark; null if they are not known.</summary>
    public IEnumerable<byte[]>? List(StoreIndex index, IndexMark since) => since.List == _name
        ? _notes?.Skip(since.Count).Where(note => note.Index == index).Select(static note => note.Entry)
        : null;
}
