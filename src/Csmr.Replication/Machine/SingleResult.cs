using Csmr.Machines.Maps;

namespace Csmr.Replication.Machine;

/// <summary>
/// A session that has nothing but a short answer to its first request. Each idempotency key is such a session, and there may be millions
/// of them. So it is a row, which can be on disk.
/// </summary>
/// <param name="ExpiresAtMs">The time of the row.</param>
/// <param name="Packed">The value of the row: the fingerprint, and the answer.</param>
internal readonly record struct SingleResult(long ExpiresAtMs, ReadOnlyMemory<byte> Packed)
{
    private const int ReplyBytesMax = 31;

    // The first request of a session, in one step.
    private const long Sequence = 1;
    private const int Step = 0;

    public static SingleResult Of(MapRow row) => new(row.Version, row.Value);

    /// <summary>Makes one from a request and its result; null if its session cannot be one.</summary>
    /// <param name="acknowledgedBelow">The caller has all results below this sequence.</param>
    public static SingleResult? Of((long Sequence, int Step) request, long acknowledgedBelow, long expiresAtMs, in KeptResult kept)
    {
        if (request != (Sequence, Step) || acknowledgedBelow != 0 || expiresAtMs <= 0 || kept.Bytes.Long > 0)
        {
            return null;
        }

        var writer = WireWriter.Begin();
        writer.UInt64(kept.Fingerprint);
        CommandBatch.WriteReply(kept.Reply, writer);
        var packed = writer.Finish();
        return packed.Length <= sizeof(ulong) + ReplyBytesMax ? new SingleResult(expiresAtMs, packed) : null;
    }

    /// <inheritdoc cref="Of(ValueTuple{long, int}, long, long, in KeptResult)"/>
    public static SingleResult? Of(Session session) =>
        session is { AcknowledgedBelow: 0, Results.Count: 1 } && session.Results.TryGet((Sequence, Step), out var kept)
            ? Of((Sequence, Step), acknowledgedBelow: 0, session.ExpiresAtMs, kept)
            : null;

    /// <inheritdoc cref="KeptResult.Erase"/>
    public SingleResult? Erase(Slot last) => Unpack().Erase(last) is { } erased ? Of((Sequence, Step), 0, ExpiresAtMs, erased) : null;

    /// <summary>Writes the same as <see cref="Session.Write"/> for such a session.</summary>
    public void Write(WireWriter writer)
    {
        writer.VarInt(ExpiresAtMs);
        writer.VarUInt(0);
        writer.VarUInt(1);
        writer.VarUInt((ulong)Sequence);
        writer.VarUInt(Step);
        writer.Raw(Packed.Span);
    }

    /// <summary>Converts it into a session that can have more requests.</summary>
    /// <param name="owner">The epoch of the table in which it may be changed in place.</param>
    public Session ToSession(object owner)
    {
        var session = new Session(owner) { ExpiresAtMs = ExpiresAtMs };
        session.Results.Set((Sequence, Step), Unpack());
        return session;
    }

    private KeptResult Unpack()
    {
        var reader = new WireReader(Packed.ToArray());
        return new KeptResult(reader.UInt64(), CommandBatch.ReadReply(ref reader));
    }
}
