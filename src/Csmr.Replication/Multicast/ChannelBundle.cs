using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Multicast;

/// <summary>
/// The batches of several groups for one receiver, as one proposal. M14: the receiver takes them as if they were the proposals of one
/// entry. Only from <see cref="Replay.BundlesMessages"/> on.
/// </summary>
public static class ChannelBundle
{
    private const byte FormatVersion = 4;

    public static bool IsOne(ReadOnlyMemory<byte> proposal) => proposal.Span is [FormatVersion, ..];

    /// <summary>Packs outputs of <see cref="ReplicatedMachine.PackOutgoing"/>. A single batch stays as it is.</summary>
    public static byte[] Pack(IReadOnlyList<byte[]> batches)
    {
        if (batches is [var only])
        {
            return only;
        }

        var writer = WireWriter.Begin();
        writer.Byte(FormatVersion);
        writer.List(batches, batch => writer.Bytes(batch));
        return writer.Finish();
    }

    /// <summary>Reads the reply to the output of <see cref="Pack"/>.</summary>
    /// <returns>For each batch, the number of the last message that the group has received of its sender.</returns>
    /// <exception cref="WireFormatException">The bytes are no such reply.</exception>
    public static long[] ReadReceived(ReadOnlyMemory<byte> reply, int batches)
    {
        var reader = new WireReader(reply);
        var received = new long[batches];
        for (var i = 0; i < batches; i++)
        {
            received[i] = reader.Number();
        }

        reader.End();
        return received;
    }

    /// <summary>Unpacks the batches; none for other bytes, which only a defect of another server can send.</summary>
    internal static ReadOnlyMemory<byte>[] Unpack(ReadOnlyMemory<byte> proposal)
    {
        try
        {
            var reader = new WireReader(proposal[1..]);
            var batches = reader.List(static (ref source) => source.Bytes());
            reader.End();
            return Array.TrueForAll(batches, Channels.IsBatch) ? batches : [];
        }
        catch (WireFormatException)
        {
            return [];
        }
    }
}
