using System.Buffers;
using Csmr.Machines;

namespace Csmr.Replication.Machine;

/// <summary>The kept result of a request.</summary>
/// <param name="Fingerprint">The fingerprint of its content.</param>
/// <param name="Reply">The answer to a repetition.</param>
internal readonly record struct KeptResult(ulong Fingerprint, CommandReply Reply)
{
    private const int ShortBytesMax = 1024;

    // The result, its outcome and its fields.
    private const int OtherBytes = 200;

    /// <summary>About its memory. <c>Long</c> is that of the fields of a long answer, and 0 for a short one.</summary>
    public (int All, int Long) Bytes
    {
        get
        {
            var bytes = 0;
            foreach (var value in Reply.Outcome is { } outcome ? outcome.Fields : [])
            {
                bytes += value.Kind switch
                {
                    ValueKind.Json => value.AsJson().Length,
                    ValueKind.String => sizeof(char) * value.AsString().Length,
                    _ => 0,
                };
            }

            return (OtherBytes + bytes + TextBytes.Of(Reply.Outcome?.Message), bytes > ShortBytesMax ? bytes : 0);
        }
    }

    /// <summary>Returns it without its answer; null if that is behind a slot, or has only nulls and truth values.</summary>
    public KeptResult? Erase(Slot last) => Reply.Outcome is { } outcome && Reply.Slot <= last
        && !(outcome.IsDone && Array.TrueForAll(outcome.Fields.ToArray(), static value => value.Kind is ValueKind.Null or ValueKind.Bool))
            ? this with { Reply = CommandReply.Of(CommandReplyKind.Superseded) }
            : null;
}

/// <summary>One session of a <see cref="SessionTable"/>. Once a view holds it, it no longer changes: the table continues with a copy.</summary>
/// <param name="owner">The epoch of the table in which it may be changed in place.</param>
internal sealed class Session(object owner)
{
    /// <summary>The smallest size of a session in a snapshot, including its id.</summary>
    public const int BytesMin = 19;

    private const int ResultBytesMin = 12;

    /// <summary>The epoch of the table in which it may be changed in place.</summary>
    public object Owner { get; } = owner;

    /// <summary>The kept results.</summary>
    public SessionResults Results { get; private init; } = new();

    /// <summary>The caller has all results below this sequence.</summary>
    public long AcknowledgedBelow { get; private set; }

    /// <summary>The latest expiry of its requests. All results are kept until then.</summary>
    public long ExpiresAtMs { get; set; }

    /// <summary>A copy that may be changed, at once.</summary>
    public Session CopyFor(object owner) =>
        new(owner) { Results = Results.Copy(), AcknowledgedBelow = AcknowledgedBelow, ExpiresAtMs = ExpiresAtMs };

    /// <summary>The caller has all results below a sequence, so they are dropped.</summary>
    public void Acknowledge(long below)
    {
        if (below <= AcknowledgedBelow)
        {
            return;
        }

        AcknowledgedBelow = below;
        Results.RemoveBelow(below);
    }

    /// <summary>Finds the sequence of its last request.</summary>
    public long FindLastSequence() => Math.Max(AcknowledgedBelow - 1, Results.All().LastOrDefault().Key.Sequence);

    /// <summary>Writes it, without its id.</summary>
    public void Write(WireWriter writer, IBufferWriter<byte> output)
    {
        writer.VarInt(ExpiresAtMs);
        writer.VarUInt((ulong)AcknowledgedBelow);
        writer.VarUInt((uint)Results.Count);
        foreach (var ((sequence, step), kept) in Results.All())
        {
            writer.VarUInt((ulong)sequence);
            writer.VarUInt((uint)step);
            writer.UInt64(kept.Fingerprint);
            CommandBatch.WriteReply(kept.Reply, writer);
            SnapshotRules.FlushPiece(writer, output);
        }
    }

    /// <summary>Reads the output of <see cref="Write"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are no session.</exception>
    public static Session Read(ref WireReader reader, object owner)
    {
        var session = new Session(owner) { ExpiresAtMs = reader.VarInt(), AcknowledgedBelow = reader.Number() };
        SnapshotRules.Require(session.ExpiresAtMs >= 0, "a session ends before all time");
        (long, int)? last = null;
        for (var left = reader.Count(ResultBytesMin); left > 0; left--)
        {
            var (sequence, step) = (reader.Number(), reader.Number());
            SnapshotRules.Require(step <= int.MaxValue, $"there is no step {step}");
            var key = (sequence, (int)step);
            SnapshotRules.Require(last is null || last.Value.CompareTo(key) < 0, "the results of a session are not in order");
            var fingerprint = reader.UInt64();
            session.Results.Set(key, new KeptResult(fingerprint, CommandBatch.ReadReply(ref reader)));
            last = key;
        }

        return session;
    }
}
