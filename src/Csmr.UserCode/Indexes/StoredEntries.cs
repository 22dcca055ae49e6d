using System.Buffers;
using System.Runtime.InteropServices;
using Csmr.Machines.Maps;
using Csmr.Services;

namespace Csmr.UserCode.Indexes;

/// <summary>
/// The entries of an index at a replica on disk: the keys of a map. The memory has only the start and the count of each range of some
/// hundred entries. So a count reads a part of one range.
/// </summary>
internal sealed class StoredEntries : IEntrySet
{
    private readonly StoredMap _map;

    // A range is split when it has twice so many entries.
    private readonly int _rangeEntries;

    // The first range starts with no bytes. Only that one may be empty.
    private List<byte[]> _starts = [[]];
    private List<int> _counts = [0];

    private StoredEntries(StoredMap map, int rangeEntries)
    {
        _map = map;
        _rangeEntries = rangeEntries;
    }

    public long ChangedBytes => _map.ChangedBytes;

    /// <summary>The starts of the ranges, which each head has.</summary>
    public IReadOnlyList<byte[]> Starts => _starts;

    /// <summary>Takes the entries of a tree that no longer changes. They stay in it until a snapshot has written them.</summary>
    public static StoredEntries Of(EntryTree tree, int rangeEntries)
    {
        var entries = new StoredEntries(new StoredMap(new TreeRows(tree), tree.Count, tree.ChangedBytes), rangeEntries);
        entries._counts[0] = tree.Count;
        for (var rank = rangeEntries; rank < tree.Count; rank += rangeEntries)
        {
            entries.Split(entries._counts.Count - 1, tree.List(rank - 1, rank + 1, isDescending: false));
        }

        return entries;
    }

    /// <summary>Takes entries that are in the tables, and reads them once.</summary>
    public static StoredEntries Of(ISortedRows rows, int rangeEntries)
    {
        List<byte[]> starts = [[]];
        List<int> counts = [0];
        var bytes = 0L;
        var previous = ReadOnlyMemory<byte>.Empty;
        foreach (var row in rows.List([]))
        {
            if (counts[^1] == rangeEntries)
            {
                starts.Add(IndexEntry.FindBound(previous.Span, row.Key.Span).ToArray());
                counts.Add(0);
            }

            counts[^1]++;
            bytes += row.Bytes;
            previous = row.Key;
        }

        var map = new StoredMap(rows, counts.Sum(static count => (long)count), bytes);
        return new StoredEntries(map, rangeEntries) { _starts = starts, _counts = counts };
    }

    public static StoredEntries Read(ref WireReader reader)
    {
        var entries = new StoredEntries(MapCodec.ReadFromHead(ref reader), (int)reader.Number()) { _starts = [], _counts = [] };
        for (var left = reader.Count(2); left > 0; left--)
        {
            entries._starts.Add(reader.Bytes().ToArray());
            entries._counts.Add((int)reader.Number());
        }

        return entries;
    }

    public void Write(WireWriter writer, IBufferWriter<byte> head)
    {
        MapCodec.WriteCount(_map, writer, head, isDerived: true);
        writer.VarUInt((uint)_rangeEntries);
        writer.VarUInt((uint)_starts.Count);
        foreach (var (start, count) in _starts.Zip(_counts))
        {
            writer.Bytes(start);
            writer.VarUInt((uint)count);
            SnapshotFormat.FlushPiece(writer, head);
        }
    }

    /// <inheritdoc cref="StoredMap.Freeze"/>
    public void Freeze() => _map.Freeze();

    public IEntrySet Copy() => new StoredEntries(_map.Copy(), _rangeEntries) { _starts = [.. _starts], _counts = [.. _counts] };

    public void Replace(ReadOnlySpan<byte> removed, ReadOnlySpan<byte> added)
    {
        if (!removed.IsEmpty)
        {
            Remove(removed.ToArray());
        }

        if (!added.IsEmpty)
        {
            Add(added.ToArray());
        }
    }

    public long CountBelow(byte[] bound)
    {
        var range = FindRange(bound);
        var count = _map.List(_starts[range], bound).LongCount();
        foreach (var before in CollectionsMarshal.AsSpan(_counts)[..range])
        {
            count += before;
        }

        return count;
    }

    public IEnumerable<ReadOnlyMemory<byte>> List(byte[] from, byte[]? to, bool isDescending) =>
        _map.List(from, to, isDescending).Select(static row => row.Key);

    private void Add(byte[] entry)
    {
        var range = FindRange(entry);
        _map.Add(entry, []);
        if (++_counts[range] >= 2 * _rangeEntries)
        {
            Split(range, List(_starts[range], to: null, isDescending: false).Skip(_rangeEntries - 1));
        }
    }

    private void Remove(byte[] entry)
    {
        var range = FindRange(entry);
        _map.RemoveKnown(entry);
        Invariant.Require(--_counts[range] >= 0, "IX1");
        if (_counts[range] == 0 && range > 0)
        {
            _starts.RemoveAt(range);
            _counts.RemoveAt(range);
        }
        else if (range > 0 && entry.AsSpan().StartsWith(_starts[range]))
        {
            RenewStart(range, entry);
        }
    }

    // ER2: a start is a prefix of its range's first entry, so it keeps no bytes of a deleted one.
    private void RenewStart(int range, byte[] removed)
    {
        var first = List(_starts[range], to: null, isDescending: false).First().Span;
        if (!first.StartsWith(_starts[range]))
        {
            _starts[range] = IndexEntry.FindBound(removed, first).ToArray();
        }
    }

    /// <summary>Leaves a range its usual number of entries.</summary>
    /// <param name="border">Begins with the last entry that stays.</param>
    private void Split(int range, IEnumerable<ReadOnlyMemory<byte>> border)
    {
        var two = border.Take(2).ToArray();
        Invariant.Require(two.Length == 2, "IX1");
        _starts.Insert(range + 1, IndexEntry.FindBound(two[0].Span, two[1].Span).ToArray());
        _counts.Insert(range + 1, _counts[range] - _rangeEntries);
        _counts[range] = _rangeEntries;
    }

    private int FindRange(byte[] entry) =>
        _starts.BinarySearch(entry, BytesComparer.Instance) is var found && found < 0 ? ~found - 1 : found;

    private sealed class TreeRows(EntryTree tree) : ISortedRows
    {
        public bool TryGet(byte[] key, out MapRow row)
        {
            row = List(key, [.. key, 0]).FirstOrDefault();
            return !row.IsDeleted;
        }

        public IEnumerable<MapRow> List(byte[] from, byte[]? to = null, bool isDescending = false) =>
            tree.List(from, to, isDescending).Select(static entry => new MapRow(entry, MapRow.Plain, default));
    }
}
