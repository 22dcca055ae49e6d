using Csmr.Machines.Maps;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Tables;

/// <summary>The rows of one map in one view of the tables.</summary>
internal sealed class TableRows(ReplicaTables tables, ITableView view, uint map) : IRowsOnDisk
{
    // Most lists end after a few rows, so the pieces begin small.
    private const int PieceGrowth = 4;

    private readonly long _owner = tables.Cache.AddOwner();

    public IMapTables Tables => tables;

    public uint Map => map;

    public bool TryGet(byte[] key, out MapRow row)
    {
        if (!tables.Cache.TryGet(_owner, key, out var value))
        {
            value = view.Find(TableKeys.Of(map, key));
            tables.Cache.Add(_owner, key, value);
        }

        row = value is null ? default : TableKeys.ToRow(key, value);
        return value is not null;
    }

    public IEnumerable<MapRow> List(byte[] from, byte[]? to = null, bool isDescending = false)
    {
        var first = TableKeys.Of(map, from);
        var end = to is null ? TableKeys.Of(map + 1) : TableKeys.Of(map, to);
        var piece = new List<TableRow>();
        var bytes = tables.FirstPieceBytes;
        var hasMore = first.AsSpan().SequenceCompareTo(end) < 0;
        while (hasMore)
        {
            piece.Clear();
            hasMore = view.Read(first, end, isDescending, bytes, piece);
            foreach (var row in piece)
            {
                yield return TableKeys.ToRow(row.Key[TableKeys.PrefixBytes..], row.Value);
            }

            if (hasMore && isDescending)
            {
                end = piece[^1].Key.ToArray();
            }
            else if (hasMore)
            {
                first = [.. piece[^1].Key.Span, 0];
            }

            bytes = Math.Min(PieceGrowth * bytes, tables.PieceBytesMax);
        }
    }
}
