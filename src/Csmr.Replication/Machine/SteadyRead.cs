using Csmr.Machines;

namespace Csmr.Replication.Machine;

/// <summary>
/// A query of an index that is answered only if its answer has stayed the same since a slot (IX5). It is a read, and never enters the
/// log. Sent only from <see cref="Replay.ReadsIndexesWithoutLog"/> on.
/// </summary>
/// <param name="Since">The slot of an earlier reply to such a read; <see cref="Slot.None"/> for none.</param>
/// <param name="Query">The packed invocation.</param>
public readonly record struct SteadyRead(Slot Since, ReadOnlyMemory<byte> Query)
{
    private const string ChangedCode = "$changed";

    /// <summary>The outcome if the answer may have changed. The slot of the reply serves the next try.</summary>
    internal static Outcome Changed { get; } = Outcome.Refused(ChangedCode, "");

    public static bool HasChanged(Outcome answer) => answer is { IsDone: false, Code: ChangedCode };

    public byte[] Pack()
    {
        var writer = WireWriter.Begin();
        writer.String(ReservedNames.GetName(CallKind.Steady));
        writer.VarUInt((ulong)Since.Number);
        writer.Raw(Query.Span);
        return writer.Finish();
    }

    /// <summary>Reads the bytes that follow its name; null if they are broken.</summary>
    internal static SteadyRead? Read(ReadOnlyMemory<byte> body)
    {
        try
        {
            var reader = new WireReader(body);
            return new SteadyRead(new Slot(reader.Number()), body[reader.Position..]);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
