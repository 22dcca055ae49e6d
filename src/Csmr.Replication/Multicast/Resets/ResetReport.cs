using Csmr.Replication.Keys;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Multicast.Resets;

/// <summary>A group's answer to a <see cref="ResetNotice"/>.</summary>
/// <param name="Number">The last reset that it has taken part in; 0 for none.</param>
/// <param name="Calls">Its pending calls with the lost groups.</param>
/// <param name="Dropped">The last calls with the lost groups that have come to nothing here.</param>
internal sealed record ResetReport(
    long Number,
    IReadOnlyList<ChannelNumbers> Channels,
    IReadOnlyList<OpenCall> Calls,
    IReadOnlyList<DroppedCall> Dropped,
    IReadOnlyList<MovedKeys> Moved)
{
    public static ResetReport Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        return new ResetReport(
            reader.Number(),
            reader.List(static (ref source) =>
                new ChannelNumbers(new GroupId(source.String()), source.Number(), source.Number(), source.Number())),
            reader.List(OpenCall.Read),
            reader.List(DroppedCall.Read),
            ResetNotice.ReadMoved(ref reader));
    }

    public ChannelNumbers FindChannel(GroupId peer) => Channels.FirstOrDefault(channel => channel.Peer == peer);

    public void Write(WireWriter writer)
    {
        writer.VarUInt((ulong)Number);
        writer.List(Channels, channel =>
        {
            writer.String(channel.Peer.Name);
            writer.VarUInt((ulong)channel.Sent);
            writer.VarUInt((ulong)channel.Acknowledged);
            writer.VarUInt((ulong)channel.Received);
        });
        writer.List(Calls, call => call.Write(writer));
        writer.List(Dropped, call => call.Write(writer));
        writer.List(Moved, keys => MovedKeys.Write(keys, writer));
    }
}
