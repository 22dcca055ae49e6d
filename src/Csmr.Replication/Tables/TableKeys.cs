using System.Buffers.Binary;
using Csmr.Machines.Maps;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Tables;

/// <summary>
/// The rows of the tables. A key is the number of a map in four bytes, and then the key in that map. A value is the row's version, and then
/// its value. Map 0 has the parts of the head, and the catalog behind them.
/// </summary>
internal static class TableKeys
{
    public const uint HeadMap = 0;
    public const int PrefixBytes = sizeof(uint);

    public static byte[] Catalog { get; } = OfHeadPart(uint.MaxValue);

    public static byte[] Of(uint map, ReadOnlySpan<byte> key = default)
    {
        var whole = new byte[PrefixBytes + key.Length];
        BinaryPrimitives.WriteUInt32BigEndian(whole, map);
        key.CopyTo(whole.AsSpan(PrefixBytes));
        return whole;
    }

    public static byte[] OfHeadPart(uint part) => Of(HeadMap, Of(part));

    public static uint ReadMap(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadUInt32BigEndian(key);

    public static MapRow ToRow(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value)
    {
        var reader = new WireReader(value);
        return new MapRow(key, reader.Number(), value[reader.Position..]);
    }
}

/// <summary>Writes rows of maps to a batch.</summary>
internal sealed class RowWriter(ITableBatch batch)
{
    private readonly WireWriter _row = new();

    public ITableBatch Batch => batch;

    public void Write(uint map, ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        _row.Clear();
        BinaryPrimitives.WriteUInt32BigEndian(_row.GetSpan(TableKeys.PrefixBytes), map);
        _row.Advance(TableKeys.PrefixBytes);
        _row.Raw(key);
        if (version == MapRow.Deleted)
        {
            batch.Delete(_row.Written);
            return;
        }

        var keyBytes = _row.Length;
        _row.VarUInt((ulong)version);
        _row.Raw(value);
        batch.Put(_row.Written[..keyBytes], _row.Written[keyBytes..]);
    }
}
