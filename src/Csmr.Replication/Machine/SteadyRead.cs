namespace Csmr.Replication.Machine;

/// <summary>
/// A query of an index that is answered only if its answer has stayed the same since a slot (IX5). It is a read, and never enters the
/// log. Sent only from <see cref="Levels.ReadsIndexesWithoutLog"/> on.
/// </summary>
/// <param name="Since">The slot of an earlier reply to such a read; <see cref="Slot.None"/> for none.</param>
/// <param name="Query">The packed invocation.</param>
public readonly record struct SteadyRead(Slot Since, ReadOnlyMemory<byte> Query)
{
    private const string ChangedCode = "$changed";

    /// <summary>The outcome if the answer may have changed. The slot of the reply serves the next try.</summary>
    internal static Outcome Changed { get; } = Outcome.Refused(ChangedCode, "");

    // No operation has this name, so no plain invocation starts with it.
    private static ReadOnlySpan<byte> Name => "\u0007$steady"u8;

    public static bool HasChanged(Outcome answer) => answer is { IsDone: false, Code: ChangedCode };

    public byte[] Pack()
    {
        var writer = WireWriter.Begin();
        writer.Raw(Name);
        writer.VarUInt((ulong)Since.Number);
        writer.Raw(Query.Span);
        return writer.Finish();
    }

    /// <summary>Reads the output of <see cref="Pack"/>; null for other bytes.</summary>
    internal static SteadyRead? Read(ReadOnlyMemory<byte> packed)
    {
        if (!packed.Span.StartsWith(Name))
        {
            return null;
        }

        try
        {
            var reader = new WireReader(packed[Name.Length..]);
            return new SteadyRead(new Slot(reader.Number()), packed[(Name.Length + reader.Position)..]);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
