using System.Buffers;
using Csmr.Machines.Maps;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Tables;

/// <summary>A map of a head, with what the snapshot writes for it.</summary>
/// <param name="Number">Its number in the tables.</param>
/// <param name="Map">The map, frozen.</param>
/// <param name="Changes">The changes, if the tables have the rows below them under that number; else null.</param>
internal sealed record NamedMap(uint Number, StoredMap Map, ChangedRows? Changes, bool IsDerived);

/// <summary>Writes a head into a batch, part after part, and gives its maps their numbers.</summary>
internal sealed class HeadWriter(ITableBatch batch, MapNumbers numbers, int partBytes) : IBufferWriter<byte>, IHeadOutput, IHeadMaps
{
    private readonly WireWriter _part = new();
    private readonly SortedList<uint, NamedMap> _named = [];

    public uint Parts { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>In the order of their numbers.</summary>
    public IList<NamedMap> Named => _named.Values;

    IHeadMaps IHeadOutput.Maps => this;

    public uint Add(StoredMap map, bool isDerived)
    {
        var frozen = map.Frozen!;
        var changes = (frozen.Rows as ChangedRows)?.Flatten();
        if (changes is not null)
        {
            // Otherwise each failed snapshot would make reads slower.
            frozen.Rows = changes;
        }

        // A copy may rest on rows that the tables have changed since. Two maps may rest on the same rows. These get a new number.
        var named = changes?.Bottom is TableRows below && numbers.IsNewest(below) && !_named.ContainsKey(below.Map)
            ? new NamedMap(below.Map, map, changes, isDerived)
            : new NamedMap(numbers.Add(isDraft: false), map, Changes: null, isDerived);
        _named.Add(named.Number, named);
        return named.Number;
    }

    public void Advance(int count)
    {
        _part.Advance(count);
        if (_part.Length >= partBytes)
        {
            EndPart();
        }
    }

    public Memory<byte> GetMemory(int sizeHint = 0) => _part.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => _part.GetSpan(sizeHint);

    public void EndPart()
    {
        if (_part.Length > 0)
        {
            batch.Put(TableKeys.OfHeadPart(Parts++), _part.Written);
            Bytes += _part.Length;
            _part.Clear();
        }
    }
}

/// <summary>Reads the parts of a head.</summary>
internal sealed class HeadSource(ITableView view, TableCatalog catalog) : WireSource, ITableSource
{
    public SnapshotTables? Tables { get; init; }

    private ReadOnlyMemory<byte> _part;
    private uint _next;
    private long _read;

    public override long BytesMax => catalog.HeadBytes - _read;

    protected override int Read(Span<byte> buffer)
    {
        if (_part.IsEmpty && _next < catalog.HeadParts)
        {
            _part = view.Find(TableKeys.OfHeadPart(_next++)) ?? throw new WireFormatException("a part of the head is missing");
        }

        var count = Math.Min(buffer.Length, _part.Length);
        _part.Span[..count].CopyTo(buffer);
        _part = _part[count..];
        _read += count;
        return count;
    }
}
