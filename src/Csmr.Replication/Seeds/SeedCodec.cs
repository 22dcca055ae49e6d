using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Seeds;

/// <summary>Packs and reads the messages of seeds.</summary>
public static class SeedCodec
{
    private enum Kind : byte
    {
        Peer = 1,
        ReportRequest = 2,
        Report = 3,
        TableRequest = 4,
        TableAnswer = 5,
        NotLeading = 6,
        Relay = 7,
    }

    /// <summary>Packs a message.</summary>
    /// <param name="message">The message.</param>
    /// <param name="writer">The destination.</param>
    public static void Write(SeedMessage message, WireWriter writer)
    {
        switch (message)
        {
            case PeerMessage peer:
                writer.Byte((byte)Kind.Peer);
                writer.UInt64(peer.Table);
                writer.VarUInt((uint)peer.From.Ordinal);
                writer.VarUInt((uint)peer.To.Ordinal);
                writer.Bytes(MessageCodec.Pack(peer.Message));
                break;
            case ReportRequest request:
                writer.Byte((byte)Kind.ReportRequest);
                writer.String(request.Disk);
                break;
            case SeedReport report:
                writer.Byte((byte)Kind.Report);
                WriteReport(report, writer);
                writer.Bool(report.IsSiloStopping);
                break;
            case TableRequest request:
                writer.Byte((byte)Kind.TableRequest);
                WriteRequest(request, writer);
                break;
            case RelayRequest relay:
                writer.Byte((byte)Kind.Relay);
                writer.String(relay.Leader);
                WriteRequest(relay.Request, writer);
                break;
            case TableAnswer answer:
                writer.Byte((byte)Kind.TableAnswer);
                writer.UInt64(answer.Table);
                writer.VarUInt((ulong)answer.Version);
                writer.Bool(answer.IsDone);
                MemberRow.WriteAll(answer.Rows, writer);
                WriteTexts(answer.Voting, writer);
                break;
            default:
                var refusal = (NotLeading)message;
                writer.Byte((byte)Kind.NotLeading);
                writer.Byte((byte)refusal.Stage);
                writer.String(refusal.Leader);
                break;
        }
    }

    /// <summary>Reads the output of <see cref="Write"/>.</summary>
    /// <param name="reader">The source.</param>
    /// <returns>The message.</returns>
    /// <exception cref="WireFormatException">The bytes are no message.</exception>
    public static SeedMessage Read(ref WireReader reader) => (Kind)reader.Byte() switch
    {
        Kind.Peer => new PeerMessage(reader.UInt64(), ReadId(ref reader), ReadId(ref reader), MessageCodec.Read(reader.Bytes())),
        Kind.ReportRequest => new ReportRequest(reader.String()),
        Kind.Report => new SeedReport(ReadStage(ref reader), reader.UInt64(), reader.Bool() ? ReadReplica(ref reader) : null)
        {
            IsSiloStopping = reader.Bool(),
        },
        Kind.TableRequest => ReadRequest(ref reader),
        Kind.Relay => new RelayRequest(reader.String(), ReadRequest(ref reader)),
        Kind.TableAnswer =>
            new TableAnswer(reader.UInt64(), reader.Number(), reader.Bool(), MemberRow.ReadAll(ref reader), ReadTexts(ref reader)),
        Kind.NotLeading => new NotLeading(ReadStage(ref reader), reader.String()),
        var kind => throw new WireFormatException($"unknown kind {kind} of a seed's message"),
    };

    private static void WriteRequest(TableRequest request, WireWriter writer)
    {
        writer.UInt64(request.Table);
        writer.Bool(request.Command is not null);
        request.Command?.Write(writer);
    }

    private static TableRequest ReadRequest(ref WireReader reader) =>
        new(reader.UInt64(), reader.Bool() ? MembersCommand.Read(ref reader) : null);

    private static void WriteReport(SeedReport report, WireWriter writer)
    {
        writer.Byte((byte)report.Stage);
        writer.UInt64(report.Draw);
        writer.Bool(report.Replica is not null);
        if (report.Replica is { } replica)
        {
            writer.VarUInt((uint)replica.Id.Ordinal);
            replica.Ticket.Write(writer);
            replica.Configuration.Write(writer);
            writer.String(replica.Disk);
            WriteTexts([.. replica.Marks.Select(static mark => mark.ToString())], writer);
            writer.String(replica.Remembered?.ToString() ?? "");
        }
    }

    private static ReplicaReport ReadReplica(ref WireReader reader)
    {
        var replica = new ReplicaReport(
            ReadId(ref reader),
            JoinTicket.Read(ref reader),
            GroupConfiguration.Read(ref reader),
            reader.String(),
            [.. ReadTexts(ref reader).Select(DiskMark.TryParse).OfType<DiskMark>()],
            DiskMark.TryParse(reader.String()));
        return replica.Ticket.Incarnations.Length > 0 ? replica : throw new WireFormatException("a table was formed without a seed");
    }

    private static ReplicaId ReadId(ref WireReader reader) => reader.Number() is <= MessageCodec.OrdinalMax and var id
        ? new ReplicaId((int)id)
        : throw new WireFormatException("the id of a replica is too high");

    private static SeedStage ReadStage(ref WireReader reader) => (SeedStage)reader.Byte() is <= SeedStage.Member and var stage
        ? stage
        : throw new WireFormatException("unknown stage of a seed");

    private static void WriteTexts(IReadOnlyList<string> texts, WireWriter writer)
    {
        writer.VarUInt((uint)texts.Count);
        foreach (var text in texts)
        {
            writer.String(text);
        }
    }

    private static string[] ReadTexts(ref WireReader reader)
    {
        var texts = new string[reader.Count(1)];
        for (var i = 0; i < texts.Length; i++)
        {
            texts[i] = reader.String();
        }

        return texts;
    }
}
