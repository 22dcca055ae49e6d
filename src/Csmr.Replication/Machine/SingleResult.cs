using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Csmr.Replication.Machine;

/// <summary>
/// The short result of a session with a single request. Every idempotency key is such a session, and there may be
/// millions of them. So it is a value without references, which costs the garbage collector nothing.
/// </summary>
internal readonly struct SingleResult
{
    private const int ReplyBytesMax = 31;

    // The first request of a session, in one step.
    private const long Sequence = 1;
    private const int Step = 0;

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
        var reader = new WireReader(Reply.ToArray());
        var session = new Session(owner) { ExpiresAtMs = ExpiresAtMs };
        session.Results.Set((Sequence, Step), new KeptResult(_fingerprint, CommandBatch.ReadReply(ref reader)));
        return session;
    }

    [InlineArray(ReplyBytesMax)]
    private struct Packed
    {
        private byte _first;
    }
}
