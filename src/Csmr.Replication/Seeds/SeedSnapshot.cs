using Csmr.Replication.Paxos;

namespace Csmr.Replication.Seeds;

/// <summary>The table after a slot. It is small, so it is stored and sent in one piece.</summary>
internal sealed record SeedSnapshot(Slot Slot, GroupConfiguration Configuration, MembersMachine Machine)
{
    private const byte Format = 1;

    public SnapshotStart Start => new(Slot, Configuration.Pack());

    /// <summary>Reads the output of <see cref="Pack"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are no snapshot.</exception>
    public static SeedSnapshot Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        if (reader.Byte() is not Format and var format)
        {
            throw new WireFormatException($"unknown format {format} of the seeds' snapshot: a newer program wrote it");
        }

        var snapshot = new SeedSnapshot(new Slot(reader.Number()), GroupConfiguration.Read(ref reader), MembersMachine.Read(ref reader));
        reader.End();
        return snapshot;
    }

    public byte[] Pack()
    {
        var writer = new WireWriter();
        writer.Byte(Format);
        writer.VarUInt((ulong)Slot.Number);
        Configuration.Write(writer);
        Machine.Write(writer);
        return writer.ToArray();
    }
}
