namespace Csmr.Changes;

/// <summary>What has happened to a key, or to all keys. The numbers are sent between silos.</summary>
internal enum ChangeKind : byte
{
    Put = 0,
    Delete = 1,
    Expire = 2,

    /// <summary>The changes up to here are not all known.</summary>
    Lost = 3,

    /// <summary>A restore has replaced all keys.</summary>
    Restored = 4,
}

/// <summary>One change of a store.</summary>
/// <param name="Kind">What has happened.</param>
/// <param name="Key">The key.</param>
/// <param name="Version">The key's new version, or the removed one.</param>
/// <param name="Value">The new value as JSON text; empty if the key was removed.</param>
internal readonly record struct Change(ChangeKind Kind, string Key = "", long Version = 0, ReadOnlyMemory<byte> Value = default)
{
    public static Change Read(ref WireReader reader) => new((ChangeKind)reader.Byte(), reader.String(), reader.Number(), reader.Bytes());

    public void Write(WireWriter writer)
    {
        writer.Byte((byte)Kind);
        writer.String(Key);
        writer.VarUInt((ulong)Version);
        writer.Bytes(Value.Span);
    }
}

/// <summary>A position in the changes of a group. It follows from the log, so it is the same at every replica (W1).</summary>
/// <param name="Slot">The entry in which the change became final.</param>
/// <param name="Left">The number of later changes in the entry.</param>
/// <param name="TimeMs">The entry's time. It tells the position from the same slot of another log.</param>
internal readonly record struct ChangePosition(long Slot, long Left, long TimeMs)
{
    public static ChangePosition Read(ref WireReader reader) => new(reader.Number(), reader.Number(), reader.Number());

    public bool IsBefore(in ChangePosition other) => Slot < other.Slot || (Slot == other.Slot && Left > other.Left);

    /// <summary>Whether one log can have both positions. Its time never goes back.</summary>
    public bool AgreesWith(in ChangePosition other) => Slot == other.Slot ? TimeMs == other.TimeMs : Slot < other.Slot ? TimeMs <= other.TimeMs : TimeMs >= other.TimeMs;

    public void Write(WireWriter writer)
    {
        writer.VarUInt((ulong)Slot);
        writer.VarUInt((ulong)Left);
        writer.VarUInt((ulong)TimeMs);
    }
}

/// <summary>A store whose changes clients can follow.</summary>
internal interface IFollowableStore : IStateMachine
{
    /// <summary>Takes the changes that <see cref="IStateMachine.Apply"/> makes; null if they are not needed.</summary>
    List<Change>? Changes { get; set; }

    /// <summary>Copies the store in constant time.</summary>
    IFollowableStore Copy();

    /// <summary>Returns the keys from one on as puts, in their order.</summary>
    IEnumerable<Change> ReadFrom(string key);
}
