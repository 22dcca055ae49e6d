namespace Csmr.Machines.Maps;

/// <summary>A row of a map. Its memory is valid only until the map changes.</summary>
/// <param name="Key">Rows are sorted by these bytes.</param>
/// <param name="Version">A positive number; <see cref="Deleted"/> in a tombstone, which hides the row of a lower layer.</param>
/// <param name="Value">The value.</param>
public readonly record struct MapRow(ReadOnlyMemory<byte> Key, long Version, ReadOnlyMemory<byte> Value)
{
    public const long Deleted = 0;

    /// <summary>The version of all rows in a map that needs none.</summary>
    public const long Plain = 1;

    // The lengths and the version.
    private const int OtherBytes = 6;

    public bool IsDeleted => Version == Deleted;

    /// <summary>About its size in a snapshot.</summary>
    public int Bytes => Measure(Key.Length, Value.Length);

    public static int Measure(int keyBytes, int valueBytes) => keyBytes + valueBytes + OtherBytes;
}

/// <summary>Rows in the order of their keys, in memory or on disk.</summary>
public interface ISortedRows
{
    bool TryGet(byte[] key, out MapRow row);

    /// <summary>Lists the rows from one key up to another, which is not included. Without an end, it lists all from the first on.</summary>
    IEnumerable<MapRow> List(byte[] from, byte[]? to = null, bool isDescending = false);
}
