using System.Buffers;

namespace Csmr.Machines.Maps;

/// <summary>
/// A head is a snapshot for the own replica only. In the place of a map's rows, it has their number, their size, and the number of the map
/// in the tables.
/// </summary>
public static class MapCodec
{
    /// <inheritdoc cref="ITableSource.Tables"/>
    public static SnapshotTables? FindTables(this ref WireReader reader) => (reader.Source as ITableSource)?.Tables;

    public static bool IsHead(this WireReader reader) => reader.FindTables()?.FindMap is not null;

    public static bool IsHead(this IBufferWriter<byte> output) => output is IHeadOutput { Maps: not null };

    /// <summary>Writes the number of rows. Returns whether the caller must write the rows behind it.</summary>
    /// <param name="map">The map.</param>
    /// <param name="writer">Gets the bytes.</param>
    /// <param name="output">Their later destination.</param>
    /// <param name="isDerived">Whether only heads have the map.</param>
    public static bool WriteCount(StoredMap map, WireWriter writer, IBufferWriter<byte> output, bool isDerived = false)
    {
        writer.VarUInt((ulong)map.Count);
        if (output is not IHeadOutput { Maps: { } maps })
        {
            return true;
        }

        if (map.Count > 0)
        {
            Invariant.Require(map is { ChangedBytes: 0, Frozen: not null, StaysInMemory: false }, "TB2");
            writer.VarUInt((ulong)map.Bytes);
            writer.VarUInt(maps.Add(map, isDerived));
        }

        return false;
    }

    /// <summary>Reads what <see cref="WriteCount"/> has written into a head.</summary>
    public static StoredMap ReadFromHead(ref WireReader reader)
    {
        var count = reader.Number();
        if (count == 0)
        {
            return new StoredMap();
        }

        var bytes = reader.Number();
        return new StoredMap(reader.FindTables()!.FindMap!((uint)reader.Number()), count, bytes);
    }
}

/// <summary>An output that may be a head.</summary>
public interface IHeadOutput
{
    /// <summary>Null if it is a whole snapshot.</summary>
    IHeadMaps? Maps { get; }
}

/// <summary>The maps that a head names.</summary>
public interface IHeadMaps
{
    /// <summary>Returns the number that a frozen map will have in the tables.</summary>
    uint Add(StoredMap map, bool isDerived);
}

/// <summary>The tables that a snapshot is loaded with.</summary>
/// <param name="Tables">They get the rows of a whole snapshot.</param>
/// <param name="FindMap">Finds the rows that a head names; null for a whole snapshot.</param>
public sealed record SnapshotTables(IMapTables Tables, Func<uint, ISortedRows>? FindMap = null);

/// <summary>The source of a snapshot's bytes, if the snapshot may have maps.</summary>
public interface ITableSource
{
    /// <summary>The place for the rows of maps; null if they go into memory.</summary>
    SnapshotTables? Tables { get; }
}
