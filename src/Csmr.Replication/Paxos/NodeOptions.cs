namespace Csmr.Replication.Paxos;

/// <summary>A member of a group.</summary>
/// <param name="Id">Its id.</param>
/// <param name="IsWitness">Whether it votes and keeps the log but neither executes nor leads.</param>
/// <param name="IsLearner">Whether it only learns: it keeps the log, and its votes do not count.</param>
/// <param name="Node">The name of the silo that it runs on.</param>
public sealed record Member(ReplicaId Id, bool IsWitness = false, bool IsLearner = false, string Node = "");

/// <summary>The options of a node. They are the same at every replica of a group except <see cref="Self"/>, <see cref="Incarnation"/> and <see cref="Seed"/>.</summary>
public sealed record NodeOptions
{
    private readonly bool? _isWitness;

    /// <summary>The cluster's name: a disk of another cluster is refused.</summary>
    public required string Cluster { get; init; }

    /// <summary>The group.</summary>
    public required GroupId Group { get; init; }

    /// <summary>This replica.</summary>
    public required ReplicaId Self { get; init; }

    /// <summary>The members that the group is formed with, in order of their ids 0 … n - 1.</summary>
    public required IReadOnlyList<Member> Members { get; init; }

    /// <summary>For a replica that joins a formed group, the data that it starts with; null at all others.</summary>
    public JoinTicket? JoinTicket { get; init; }

    /// <summary>A number that no other disk has, drawn by the host: becomes the replica's incarnation if its disk is new.</summary>
    public required ulong Incarnation { get; init; }

    /// <summary>The seed of the election time-outs: any number, different at each replica.</summary>
    public required ulong Seed { get; init; }

    /// <summary>Ticks between two heartbeats of a leader.</summary>
    public int HeartbeatTicks { get; init; } = 2;

    /// <summary>The shortest election time-out, in ticks. A leader without a quorum steps down after the same time.</summary>
    public int ElectionTicksMin { get; init; } = 20;

    /// <summary>The longest election time-out, in ticks (exclusive).</summary>
    public int ElectionTicksMax { get; init; } = 40;

    /// <summary>Random ticks before the first election of a replica that has just started, at most (not reached).</summary>
    public int FirstElectionTicksMax { get; init; } = 8;

    /// <summary>Ticks before that random delay. If each replica has another number, they do not start elections at the same time.</summary>
    public int FirstElectionDelayTicks { get; init; }

    /// <summary>How often the time-outs are doubled at most if elections repeat (<see cref="ElectionBackoff"/>).</summary>
    public int ElectionDoublingsMax { get; init; } = 3;

    /// <summary>Ticks without progress after which lost entries are sent to a peer again.</summary>
    public int ResendTicks { get; init; } = 6;

    /// <summary>
    /// The bytes of entries that extend all time-outs by one tick. Large entries delay heartbeats
    /// and answers.
    /// </summary>
    public int BytesPerTick { get; init; } = 128 << 10;

    /// <summary>Messages with entries in flight to one peer, at most; with <see cref="MessageBytesMax"/> this bounds the bytes.</summary>
    public int PeerMessagesInFlightMax { get; init; } = 16;

    /// <summary>
    /// The most slots that a peer outside the next quorum may lag before the leader sends them at once. The next tick sends them in any case.
    /// 0: everything, and every round of read confirmation, goes to all peers at once.
    /// </summary>
    public int LagSlotsMax { get; init; } = 128;

    /// <summary>
    /// Ticks after which a leader sends new entries to all peers at once if its quorum does not consist of the preferred peers. A preferred peer that
    /// is as fast joins the quorum from then on.
    /// </summary>
    public int AskAllTicks { get; init; } = 40;

    /// <summary>
    /// Bytes of entries in one message, at most, but for the last entry. With one of usual size it stays below 85,000 bytes: the memory of larger arrays is
    /// collected seldom (docs/inside/performance.md).
    /// </summary>
    public int MessageBytesMax { get; init; } = 48 << 10;

    /// <summary>Bytes of proposals put into one entry, at most (a single larger proposal goes alone).</summary>
    public int EntryBytesMax { get; init; } = 48 << 10;

    /// <summary>Slots proposed and not yet chosen, at most: beyond that proposals gather into one entry.</summary>
    public int SlotsInFlightMax { get; init; } = 8;

    /// <summary>
    /// The most proposed slots that a leader's own disk may not have flushed yet. Beyond that it proposes nothing more, and its leadership ends if the disk
    /// hangs.
    /// </summary>
    public int UnflushedSlotsMax { get; init; } = 2048;

    /// <summary>The same limit in bytes of entries.</summary>
    public long UnflushedBytesMax { get; init; } = 64 << 20;

    /// <summary>Bytes of proposals waiting for a slot, at most: beyond that they are refused as overload.</summary>
    public int QueueBytesMax { get; init; } = 16 << 20;

    /// <summary>Rounds of read confirmation in flight, at most: beyond that reads gather for the next one.</summary>
    public int ReadRoundsInFlightMax { get; init; } = 4;

    /// <summary>Slots between two durable hints of how far the log is chosen.</summary>
    public int ChosenHintSlots { get; init; } = 64;

    /// <summary>The most bytes of entries between two hints, not counting the last entry. After a restart, candidates ask for all entries after the last hint.</summary>
    public int ChosenHintBytes { get; init; } = 1 << 20;

    /// <summary>Bytes of entries kept in memory though this replica has executed them, at most: a peer that is behind needs no snapshot to get them.</summary>
    public long RetainedBytesMax { get; init; } = 8 << 20;

    /// <summary>S9: whether the host reads older entries from its journal (<see cref="Effects.JournalReads"/>).</summary>
    public bool ReadsJournal { get; init; }

    /// <summary>This replica's newest published snapshot; null for none.</summary>
    public SnapshotStart? Snapshot { get; init; }

    /// <summary>The most slots that a learner may lag when it becomes a voter.</summary>
    public int LearnerLagSlotsMax { get; init; } = 256;

    /// <summary>The most slots that a candidate may have left to execute.</summary>
    public int ExecutionLagSlotsMax { get; init; } = 1024;

    /// <summary>The newest level that this program knows. It cannot execute entries after a higher one (V8).</summary>
    public int NewestLevel { get; init; } = Levels.Newest;

    /// <summary>The newest version that this program's state machine knows.</summary>
    public int NewestMachineVersion { get; init; } = int.MaxValue;

    /// <summary>Computes by how many ticks entries extend a time-out.</summary>
    /// <param name="bytes">Their size.</param>
    /// <returns>The ticks.</returns>
    internal int GetTransferTicks(long bytes) => (int)(bytes / BytesPerTick);

    /// <summary>Whether this replica is a witness. The host reads it from the disk. For a new disk, the list of members decides.</summary>
    public bool IsWitness
    {
        get => _isWitness ?? (Self.Ordinal < Members.Count && Members[Self.Ordinal].IsWitness);
        init => _isWitness = value;
    }
}

/// <summary>The point from which a replica continues after a snapshot.</summary>
/// <param name="Slot">The snapshot's slot.</param>
/// <param name="Configuration">The configuration that holds after it, packed; empty for the one that the group was formed with.</param>
/// <param name="TimeMs">The group's time in it, in milliseconds.</param>
public readonly record struct SnapshotStart(Slot Slot, ReadOnlyMemory<byte> Configuration, long TimeMs = 0);

/// <summary>The data with which a replica joins a group. It starts as a learner with an empty log.</summary>
/// <param name="Incarnations">The incarnations that the group was formed with.</param>
/// <param name="Configuration">The configuration that the group was formed with.</param>
public sealed record JoinTicket(ulong[] Incarnations, GroupConfiguration Configuration)
{
    /// <summary>Packs it.</summary>
    /// <returns>The bytes.</returns>
    public byte[] Pack()
    {
        var writer = new WireWriter(128);
        Write(writer);
        return writer.ToArray();
    }

    /// <summary>Reads the output of <see cref="Pack"/>.</summary>
    /// <param name="packed">The bytes.</param>
    /// <returns>The ticket.</returns>
    /// <exception cref="WireFormatException">The bytes are no ticket.</exception>
    public static JoinTicket Read(ReadOnlyMemory<byte> packed)
    {
        var reader = new WireReader(packed);
        var ticket = Read(ref reader);
        reader.End();
        return ticket;
    }

    internal static JoinTicket Read(ref WireReader reader)
    {
        var configuration = GroupConfiguration.Read(ref reader);
        return new JoinTicket(MessageCodec.ReadIncarnations(ref reader), configuration);
    }

    internal void Write(WireWriter writer)
    {
        Configuration.Write(writer);
        MessageCodec.WriteIncarnations(writer, Incarnations);
    }
}
