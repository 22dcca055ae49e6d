using System.Buffers;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Keys;

/// <summary>A range of keys that is about to be moved (P2).</summary>
/// <param name="From">The first key, as in footprints.</param>
/// <param name="To">Their end.</param>
/// <param name="UntilMs">The end of the reservation, by the group's time.</param>
internal sealed record Reservation(string From, string To, long UntilMs)
{
    /// <summary>The footprint of the range.</summary>
    public Footprint Footprint => Footprint.Of(new FootprintItem(From, To, IsWrite: true));

    /// <summary>Writes it.</summary>
    public void Write(WireWriter writer)
    {
        writer.String(From);
        writer.String(To);
        writer.VarInt(UntilMs);
    }

    /// <summary>Reads the output of <see cref="Write"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are none.</exception>
    public static Reservation Read(ref WireReader reader) => new(reader.String(), reader.String(), reader.VarInt());
}

/// <summary>The key locations of a group at one moment, with the state of received keys.</summary>
/// <param name="groups">The ranges by original group.</param>
/// <param name="shards">The other shards of a shared group.</param>
/// <param name="reserved">The range that is about to be moved.</param>
internal sealed class KeyLocationsView(
    (string OriginalGroup, KeyRangeMap Ranges, IStateView? ReceivedMachine)[] groups, string[] shards, Reservation? reserved)
{
    /// <summary>Reads the other shards. Two zeros stand in front of them: without a group and a reservation, nothing is written.</summary>
    public static GroupId[] ReadShards(ref WireReader reader)
    {
        if (reader.Peek() != 0 || reader.Peek(offset: 1) != 0)
        {
            return [];
        }

        reader.Byte();
        reader.Byte();
        return [.. reader.Groups()];
    }

    /// <summary>Writes it.</summary>
    /// <param name="output">The destination.</param>
    public void Write(IBufferWriter<byte> output)
    {
        var writer = new WireWriter(256);
        if (shards.Length > 0)
        {
            writer.Raw([0, 0]);
            writer.Groups(Array.ConvertAll(shards, static name => new GroupId(name)));
        }

        writer.VarUInt((uint)groups.Length);
        foreach (var (originalGroup, ranges, receivedMachine) in groups)
        {
            writer.String(originalGroup);
            ranges.Write(writer);
            writer.Bool(receivedMachine is not null);
            writer.MoveTo(output);
            if (receivedMachine is not null)
            {
                SnapshotPieces.Write(receivedMachine, output);
            }
        }

        writer.Bool(reserved is not null);
        reserved?.Write(writer);
        writer.MoveTo(output);
    }
}
