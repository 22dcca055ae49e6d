namespace Csmr.Workflows.State;

/// <summary>The settings that an operator has chosen in place of those of the manifest. 0 means that the manifest counts.</summary>
/// <param name="Number">Drawn at the choice. If keys of two machines meet, the later choice wins.</param>
internal readonly record struct ChosenSettings(long Number, long KeepSeconds, long HistoryBytesMax)
{
    public static ChosenSettings Read(ref WireReader reader) => new(reader.Number(), reader.Number(), reader.Number());

    public ChosenSettings OrLater(ChosenSettings other) => other.Number > Number ? other : this;

    public void Write(WireWriter writer)
    {
        writer.VarUInt((ulong)Number);
        writer.VarUInt((ulong)KeepSeconds);
        writer.VarUInt((ulong)HistoryBytesMax);
    }
}
