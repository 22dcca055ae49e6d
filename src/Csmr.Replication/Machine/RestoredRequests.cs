using System.Buffers;
using Csmr.Machines.Maps;
using Csmr.Machines.RowMachines;

namespace Csmr.Replication.Machine;

/// <summary>
/// R11: the requests that a group has got from checkpoints, and refuses until they expire. Part of the replicated state. A row has the
/// last sequence of a session.
/// </summary>
internal sealed class RestoredRequests(TimedRows rows)
{
    // An id and two numbers.
    private const int RequestBytesMin = 18;

    public TimedRows Rows => rows;

    /// <summary>All of them, by their sessions. Some may have expired.</summary>
    public IEnumerable<KnownRequests> All => rows.List([]).Select(ToRequests);

    /// <summary>Whether a request is one of them, and has not expired.</summary>
    public bool Has(RequestId id, long timeMs) =>
        Find(id.Session) is { } known && id.Sequence <= known.LastSequence && timeMs < known.ExpiresAtMs;

    public void Add(KnownRequests added)
    {
        var known = Find(added.Session) ?? added;
        var expiresAtMs = Math.Max(known.ExpiresAtMs, added.ExpiresAtMs);
        rows.Set(added.Session.ToKey(), expiresAtMs, Pack(Math.Max(known.LastSequence, added.LastSequence)));
    }

    /// <summary>Writes their number, and each one.</summary>
    public void Write(WireWriter writer, IBufferWriter<byte> output)
    {
        writer.VarUInt((ulong)rows.Count);
        foreach (var known in All)
        {
            known.Write(writer);
            SnapshotRules.FlushPiece(writer, output);
        }
    }

    /// <summary>Reads the output of <see cref="Write"/>, in the place of none.</summary>
    /// <exception cref="WireFormatException">The bytes are no such output.</exception>
    public void Read(ref WireReader reader)
    {
        using var loader = rows.Load(ref reader);
        for (var left = reader.Count(RequestBytesMin); left > 0; left--)
        {
            var known = KnownRequests.Read(ref reader);
            loader.Append(known.Session.ToKey(), known.ExpiresAtMs, Pack(known.LastSequence));
        }

        loader.Finish();
    }

    private static KnownRequests ToRequests(MapRow row) =>
        new(SessionKeys.ToId(row.Key.Span), new WireReader(row.Value).Number(), row.Version);

    private static byte[] Pack(long lastSequence)
    {
        var writer = WireWriter.Begin();
        writer.VarUInt((ulong)lastSequence);
        return writer.Finish();
    }

    private KnownRequests? Find(SessionId session) => rows.Count > 0 && rows.TryGet(session.ToKey(), out var row) ? ToRequests(row) : null;
}
