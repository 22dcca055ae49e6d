using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Csmr.Replication.Machine;

/// <summary>
/// The short result of a session with a single request. Every idempotency key is such a session, and there may be
/// millions of them. So it is a value without references, which costs the garbage collector nothing.
/// </summary>
internal readonly struct SingleResult
{
    /// <summary>The sequence of the first request of a session.</summary>
    public const long Sequence = 1;

    private const int Step = 0;
    private const int ReplyBytesMax = 31;

    private readonly ulong _fingerprint;
    private readonly byte _replyBytes;
    private readonly Packed _reply;

    private SingleResult(long expiresAtMs, ulong fingerprint, ReadOnlySpan<byte> reply)
    {
        (ExpiresAtMs, _fingerprint, _replyBytes) = (expiresAtMs, fingerprint, (byte)reply.Length);
        reply.CopyTo(_reply);
    }

    /// <summary>The expiry.</summary>
    public long ExpiresAtMs { get; }

    [UnscopedRef]
    private ReadOnlySpan<byte> Reply => ((ReadOnlySpan<byte>)_reply)[.._replyBytes];

    /// <summary>R11: makes one without an answer. Its request counts as acknowledged, so all steps of it are refused.</summary>
    public static SingleResult MakeAcknowledged(long expiresAtMs) => new(expiresAtMs, fingerprint: 0, reply: []);

    /// <summary>Makes a single result, if a session has no more than one can hold.</summary>
    public static bool TryMake(SessionId id, Session session, WireWriter writer, out SingleResult single)
    {
        if (session is { Results.Count: 0, AcknowledgedBelow: Sequence + 1 })
        {
            single = MakeAcknowledged(session.ExpiresAtMs);
            return true;
        }

        single = default;
        return session.Results.Count == 1 && session.Results.All().First() is var ((sequence, step), kept)
            && TryMake(new RequestId(id, sequence, step), session.AcknowledgedBelow, session.ExpiresAtMs, kept, writer, out single);
    }

    /// <summary>Makes a single result, if the session has nothing but a short answer to its first request.</summary>
    /// <param name="id">The request.</param>
    /// <param name="acknowledgedBelow">The caller has all results below this sequence.</param>
    /// <param name="expiresAtMs">The expiry.</param>
    /// <param name="kept">The result.</param>
    /// <param name="writer">A buffer to pack the answer.</param>
    /// <param name="single">It.</param>
    /// <returns>Whether there is a single result.</returns>
    public static bool TryMake(RequestId id, long acknowledgedBelow, long expiresAtMs, in KeptResult kept, WireWriter writer, out SingleResult single)
    {
        single = default;
        if (id.Sequence != Sequence || id.Step != Step || acknowledgedBelow != 0 || expiresAtMs <= 0)
        {
            return false;
        }

        writer.Clear();
        CommandBatch.WriteReply(kept.Reply, writer);
        if (writer.Length > ReplyBytesMax)
        {
            writer.Release();
            return false;
        }

        single = new SingleResult(expiresAtMs, kept.Fingerprint, writer.Written);
        return true;
    }

    /// <summary>Writes the same as <see cref="Session.Write"/> for such a session.</summary>
    public void Write(WireWriter writer)
    {
        writer.VarInt(ExpiresAtMs);
        if (Reply.IsEmpty)
        {
            writer.VarUInt(Sequence + 1);
            writer.VarUInt(0);
            return;
        }

        writer.VarUInt(0);
        writer.VarUInt(1);
        writer.VarUInt((ulong)Sequence);
        writer.VarUInt(Step);
        writer.UInt64(_fingerprint);
        writer.Raw(Reply);
    }

    /// <summary>Converts it into a session that can have more requests.</summary>
    /// <param name="owner">The epoch of the table in which it may be changed in place.</param>
    /// <returns>The session.</returns>
    public Session ToSession(object owner)
    {
        var session = new Session(owner) { ExpiresAtMs = ExpiresAtMs };
        if (Reply.IsEmpty)
        {
            session.Acknowledge(Sequence + 1);
            return session;
        }

        var reader = new WireReader(Reply.ToArray());
        session.Results.Set((Sequence, Step), new KeptResult(_fingerprint, CommandBatch.ReadReply(ref reader)));
        return session;
    }

    [InlineArray(ReplyBytesMax)]
    private struct Packed
    {
        private byte _first;
    }
}
