namespace Csmr.Replication.Ports;

/// <summary>Chosen entries that a journal still has, for a replica that lags.</summary>
/// <param name="Entries">Those of consecutive slots, from the asked one on; empty if the journal lacks that one.</param>
/// <param name="GoneUpTo">Without entries: the slot behind which the journal has them again. The highest slot if that is unknown.</param>
public sealed record ChosenEntries(IReadOnlyList<ReadOnlyMemory<byte>> Entries, Slot GoneUpTo = default)
{
    /// <summary>The answer of a journal that keeps no entries, or cannot read them.</summary>
    public static ChosenEntries None { get; } = new([], new Slot(long.MaxValue));
}

/// <summary>
/// S8: the slots whose last accepted entry in a replica's records is the chosen one. A hint proves that for all slots up to its own. A base
/// beyond the hints comes from another replica's snapshot, and the entries before it may never have been chosen.
/// </summary>
/// <param name="After">The slot before the first one.</param>
/// <param name="UpTo">The last one.</param>
public readonly record struct ProvenSlots(Slot After, Slot UpTo)
{
    /// <summary>Returns the slots after one more record.</summary>
    public ProvenSlots With(JournalRecordKind kind, Slot slot) => kind switch
    {
        JournalRecordKind.Identity or JournalRecordKind.Removed or JournalRecordKind.Parked => default,
        JournalRecordKind.Base when slot > UpTo => new ProvenSlots(slot, slot),
        JournalRecordKind.Chosen when slot > UpTo => this with { UpTo = slot },
        _ => this,
    };
}
