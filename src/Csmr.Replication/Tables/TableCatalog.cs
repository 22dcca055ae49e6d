namespace Csmr.Replication.Tables;

/// <summary>What the last snapshot has put into the tables.</summary>
/// <param name="Slot">The last slot that it covers.</param>
/// <param name="HeadBytes">The size of its head.</param>
/// <param name="StateBytes">About the size of the whole snapshot.</param>
/// <param name="IndexBytes">About the size of the rows that only heads have.</param>
public sealed record TableCatalog(Slot Slot, long HeadBytes, long StateBytes, long IndexBytes)
{
    private const byte Format = 1;

    private const long FreedBytesMin = 16L << 20;
    private const int FreedPartsInState = 8;

    /// <summary>About the size of its rows, without those of indexes.</summary>
    public long RowBytes => StateBytes - HeadBytes;

    internal uint HeadParts { get; init; }

    /// <summary>The maps that the head names.</summary>
    internal IReadOnlyList<uint> Maps { get; init; } = [];

    /// <summary>
    /// Whether a state with rows of this size has lost so much that a snapshot is due. Deletions hardly grow the log or the changes, and
    /// no compaction frees their rows before a snapshot has written them.
    /// </summary>
    public bool IsMuchLargerThan(long rowBytes) => RowBytes - rowBytes >= Math.Max(FreedBytesMin, StateBytes / FreedPartsInState);

    internal static TableCatalog Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        Machine.SnapshotRules.Require(reader.Byte() == Format, "a newer version has written the tables");
        var catalog = new TableCatalog(new Slot(reader.Number()), reader.Number(), reader.Number(), reader.Number());
        var headParts = (uint)reader.Number();
        var maps = new uint[reader.Count(1)];
        for (var at = 0; at < maps.Length; at++)
        {
            maps[at] = (uint)reader.Number();
        }

        reader.End();
        return catalog with { HeadParts = headParts, Maps = maps };
    }

    internal byte[] Pack()
    {
        var writer = new WireWriter();
        writer.Byte(Format);
        foreach (var number in (long[])[Slot.Number, HeadBytes, StateBytes, IndexBytes, HeadParts, Maps.Count, .. Maps])
        {
            writer.VarUInt((ulong)number);
        }

        return writer.ToArray();
    }
}
