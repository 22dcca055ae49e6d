namespace Csmr.Replication.Changes;

/// <summary>A position in the changes of a group. It follows from the log, so it is the same at every replica (W1).</summary>
/// <param name="Slot">The entry in which the change became final.</param>
/// <param name="Left">The number of later changes in the entry.</param>
/// <param name="TimeMs">The entry's time. It tells the position from the same slot of another log.</param>
public readonly record struct ChangePosition(long Slot, long Left, long TimeMs)
{
    public static ChangePosition Read(ref WireReader reader) => new(reader.Number(), reader.Number(), reader.Number());

    public bool IsBefore(in ChangePosition other) => Slot < other.Slot || (Slot == other.Slot && Left > other.Left);

    /// <summary>Whether one log can have both positions. Its time never goes back.</summary>
    public bool AgreesWith(in ChangePosition other) =>
        Slot == other.Slot ? TimeMs == other.TimeMs : Slot < other.Slot ? TimeMs <= other.TimeMs : TimeMs >= other.TimeMs;

    public void Write(WireWriter writer)
    {
        writer.VarUInt((ulong)Slot);
        writer.VarUInt((ulong)Left);
        writer.VarUInt((ulong)TimeMs);
    }
}
