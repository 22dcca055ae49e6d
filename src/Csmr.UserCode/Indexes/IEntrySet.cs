namespace Csmr.UserCode.Indexes;

/// <summary>The sorted entries of an index: an <see cref="EntryTree"/>, or <see cref="StoredEntries"/>. Not thread-safe.</summary>
internal interface IEntrySet
{
    /// <inheritdoc cref="Machines.Maps.IStoredStateMachine.ChangedBytes"/>
    long ChangedBytes { get; }

    IEntrySet Copy();

    /// <summary>Removes an entry that the set has, and adds one that it lacks. An empty one is left out.</summary>
    void Replace(ReadOnlySpan<byte> removed, ReadOnlySpan<byte> added);

    /// <summary>Counts the entries that are smaller than some bytes.</summary>
    long CountBelow(byte[] bound);

    /// <summary>Lists the entries from some bytes up to others, which are not included.</summary>
    IEnumerable<ReadOnlyMemory<byte>> List(byte[] from, byte[]? to, bool isDescending);
}
