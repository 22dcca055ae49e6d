using Csmr.Machines;
using Csmr.Replication.Multicast.Resets;
using Csmr.Replication.Verifying;

namespace Csmr.Replication.Multicast;

/// <summary>A proposal that tells a group about trouble, and is no command. From <see cref="Replay.GivesCallsUp"/> on.</summary>
public abstract record GroupNotice
{
    // Batches of commands have format 1, and those of channels 2.
    private const byte FormatVersion = 3;

    private protected enum Kind : byte
    {
        Overdue = 1,
        Reset = 2,
        Suspicion = 3,
    }

    /// <summary>Packs it as a proposal.</summary>
    public byte[] Pack()
    {
        var writer = new WireWriter();
        writer.Byte(FormatVersion);
        Write(writer);
        return writer.ToArray();
    }

    /// <summary>Whether a proposal is a notice.</summary>
    public static bool IsOne(ReadOnlyMemory<byte> proposal) => proposal.Span is [FormatVersion, ..];

    /// <summary>Reads the output of <see cref="Pack"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are no notice.</exception>
    internal static GroupNotice Read(ReadOnlyMemory<byte> proposal)
    {
        var reader = new WireReader(proposal[1..]);
        GroupNotice notice = (Kind)reader.Byte() switch
        {
            Kind.Overdue => new CallsOverdue(reader.VarInt()),
            Kind.Reset => ResetNotice.Read(ref reader),
            Kind.Suspicion => Suspicion.Read(ref reader),
            var kind => throw new WireFormatException($"unknown kind of notice {(byte)kind}"),
        };
        reader.End();
        return notice;
    }

    private protected abstract void Write(WireWriter writer);
}

/// <summary>The composite operations that have arrived until a time of the group wait too long. Any time is safe.</summary>
public sealed record CallsOverdue(long UntilMs) : GroupNotice
{
    private protected override void Write(WireWriter writer)
    {
        writer.Byte((byte)Kind.Overdue);
        writer.VarInt(UntilMs);
    }
}
