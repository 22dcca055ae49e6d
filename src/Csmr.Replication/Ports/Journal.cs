using Csmr.Replication.Paxos;

namespace Csmr.Replication.Ports;

/// <summary>The kinds of durable facts of a replica. The numbers are on disk and never change their meaning.</summary>
public enum JournalRecordKind : byte
{
    /// <summary>
    /// The replica's identity, in the payload. It is the first record of a replica. A replica without a group writes it again, with the incarnations that it has
    /// agreed to: everything of the group before this record is obsolete.
    /// </summary>
    Identity = 1,

    /// <summary>The group was formed, all replicas having agreed to the incarnations in the payload.</summary>
    Formed = 2,

    /// <summary>The replica promised <see cref="JournalRecord.Ballot"/> and takes part in no lower ballot.</summary>
    Promised = 3,

    /// <summary>The replica accepted the entry in the payload for a slot in a ballot.</summary>
    Accepted = 4,

    /// <summary>A hint that all slots up to <see cref="JournalRecord.Slot"/> are chosen. It saves work after a restart.</summary>
    Chosen = 5,

    /// <summary>The replica agrees that the group be formed by the incarnations in the payload, and by no others.</summary>
    Agreed = 6,

    /// <summary>
    /// S1: a snapshot of this replica at <see cref="JournalRecord.Slot"/> is published and covers every slot up to there.
    /// Everything of the group before this record is obsolete, but entries accepted for higher slots; the promise is
    /// <see cref="JournalRecord.Ballot"/>, identity and formation are in the payload. Its slot never decreases.
    /// </summary>
    Base = 7,

    /// <summary>
    /// S5: the replica was removed from its group. All earlier records of the group are obsolete, because this one has the highest slot
    /// (<see cref="JournalRecord.Removal"/>). Another replica may start behind it.
    /// </summary>
    Removed = 8,

    /// <summary>
    /// J5: the journal has no records of the group from before this one, and needs no segment for them. No replica writes or reads it.
    /// </summary>
    Parked = 9,
}

/// <summary>The effect of the kinds on earlier records.</summary>
public static class JournalRecordKinds
{
    /// <summary>Whether such a record makes everything of the group before it obsolete, except entries accepted for higher slots.</summary>
    /// <param name="kind">The kind.</param>
    /// <returns>Whether it is.</returns>
    public static bool IsStart(this JournalRecordKind kind) =>
        kind is JournalRecordKind.Identity or JournalRecordKind.Base or JournalRecordKind.Removed or JournalRecordKind.Parked;
}

/// <summary>One durable fact of one replica.</summary>
/// <param name="Kind">The kind of the record.</param>
/// <param name="Ballot">The ballot, if there is one.</param>
/// <param name="Slot">The slot, if there is one.</param>
/// <param name="Payload">Further bytes. They must not change after the record is passed on.</param>
public readonly record struct JournalRecord(JournalRecordKind Kind, Ballot Ballot, Slot Slot, ReadOnlyMemory<byte> Payload)
{
    /// <summary>Its lane, if its group has lanes. It is not stored: it says under which name the record is stored.</summary>
    public byte Lane { get; init; }

    /// <summary>The record of the kind <see cref="JournalRecordKind.Removed"/>.</summary>
    public static JournalRecord Removal => new(JournalRecordKind.Removed, Ballot.None, new Slot(long.MaxValue), default);
}

/// <summary>
/// The journal that a replica needs: records are appended in order, and count when they are durable. One journal serves all replicas of
/// a silo; it is thread-safe, each group by one caller at a time.
/// </summary>
public interface IJournal
{
    /// <summary>Reads everything durable about one group's replica, in the order of writing. Called once, before the first append.</summary>
    /// <param name="group">The group.</param>
    /// <returns>
    /// The records; empty for a replica that is new here. If there is a <see cref="JournalRecordKind.Base"/>, the last one comes
    /// first, then the older accepted entries above its slot, then all later records. Obsolete records are left out.
    /// </returns>
    IReadOnlyList<JournalRecord> Recover(GroupId group);

    /// <summary>Queues records after all earlier ones.</summary>
    /// <param name="group">The group.</param>
    /// <param name="records">The records, in order. Copied (or written) before the call returns: the list may be reused, the payloads not changed.</param>
    /// <returns>
    /// Completes when these and all earlier records of the group are durable. Faults with <see cref="JournalFailedException"/>
    /// if the disk fails or the memory ends. Then every later append faults too, until the process is restarted.
    /// </returns>
    Task AppendAsync(GroupId group, IReadOnlyList<JournalRecord> records);

    /// <summary>
    /// Measures how much of the journal one group holds: the bytes of all groups from the oldest record that
    /// this group still needs to the end. A new <see cref="JournalRecordKind.Base"/> reduces it when it is durable. The measure decides
    /// when to take a snapshot, for busy and for idle groups.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <returns>The bytes; 0 for a group that has no records.</returns>
    long HeldBytes(GroupId group);

    /// <summary>
    /// S9: keeps a group's obsolete entries while they are near the end of the journal. At first, and after a restart, it keeps none.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="bytes">How near, in bytes of all groups.</param>
    void KeepEntries(GroupId group, long bytes)
    {
    }

    /// <summary>Reads some durable entries that are chosen (S8). It reads files, and any thread may call it.</summary>
    /// <param name="group">The group.</param>
    /// <param name="read">The first slot, and the lane.</param>
    /// <param name="reachBytes">Entries that are further from the end of the journal count as gone.</param>
    ChosenEntries ReadChosen(GroupId group, JournalRead read, long reachBytes) => ChosenEntries.None;

    /// <summary>The files of the journal; null if it has none.</summary>
    IJournalFiles? Files => null;

    /// <summary>Whether the group keeps a file that <see cref="IJournalFiles.RetireAsync"/> has named. A new base frees it.</summary>
    bool HoldsRetired(GroupId group) => false;
}

/// <summary>ER2: gets rid of all files that have the records up to now. Thread-safe.</summary>
public interface IJournalFiles
{
    /// <summary>Writes all later records into later files.</summary>
    /// <returns>The number of the first such file.</returns>
    Task<long> RetireAsync();

    /// <summary>Retires the files below a number, also after a restart.</summary>
    /// <returns>The names of the groups that still need one; null if all are deleted.</returns>
    IReadOnlyList<string>? FindHolders(long below);
}

/// <summary>The disk failed. The last writes may or may not be durable. The replicas on the disk stop, because a failed flush must not be tried again.</summary>
public sealed class JournalFailedException : Exception
{
    /// <summary>Makes one.</summary>
    /// <param name="message">The file, the call, the error and the action to take.</param>
    /// <param name="inner">The cause.</param>
    public JournalFailedException(string message, Exception? inner = null)
        : base(message, inner)
    {
    }
}
