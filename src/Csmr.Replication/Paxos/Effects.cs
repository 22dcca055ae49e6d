using Csmr.Replication.Ports;

namespace Csmr.Replication.Paxos;

/// <summary>A message to be sent.</summary>
/// <param name="To">The receiver.</param>
/// <param name="Message">The message.</param>
public readonly record struct Envelope(ReplicaId To, Message Message);

/// <summary>A chosen entry. Entries are delivered once, in slot order. Witnesses deliver none.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Entry">The entry; see <see cref="Paxos.Entry"/>.</param>
/// <param name="Tokens">
/// The tokens of this node's proposals in the entry, in the order of the proposals; empty if they came from another
/// leader (or an earlier leadership).
/// </param>
public readonly record struct Delivery(Slot Slot, Entry Entry, IReadOnlyList<long> Tokens);

/// <summary>Why a proposal or read was given up.</summary>
public enum GivenUpReason
{
    /// <summary>This replica does not lead, so nothing was proposed: <see cref="Certainty.NotDone"/>.</summary>
    NotLeader = 0,

    /// <summary>Too much is waiting. Nothing was proposed.</summary>
    Overloaded = 1,

    /// <summary>The leadership ended after the proposal got a slot: <see cref="Certainty.Unknown"/>.</summary>
    LeadershipLost = 2,
}

/// <summary>A proposal or read that this node gives up.</summary>
/// <param name="Token">Its token.</param>
/// <param name="Reason">Why.</param>
public readonly record struct GivenUp(long Token, GivenUpReason Reason);

/// <summary>A peer asks for a part of a snapshot's file. The host reads the part and sends it as a <see cref="SnapshotPart"/>.</summary>
/// <param name="To">The peer.</param>
/// <param name="Ask">The request.</param>
public readonly record struct SnapshotRead(ReplicaId To, SnapshotAsk Ask);

/// <summary>A peer lacks chosen entries that are no longer in the leader's memory.</summary>
/// <param name="For">The peer.</param>
/// <param name="First">The slot of the first one.</param>
/// <param name="Lane">The lane, if the group has lanes.</param>
public readonly record struct JournalRead(ReplicaId For, Slot First, byte Lane = 0);

/// <summary>
/// The work that the host must do after a step of <see cref="PaxosNode"/>. It contains a message only when the message may be sent: the node
/// itself holds back every message that depends on records that are not durable yet. The host's contract is short: append
/// <see cref="Records"/> in order and call <see cref="PaxosNode.Persisted"/> only when they are durable; hand out
/// <see cref="Restore"/>, then <see cref="Deliveries"/> in order, then <see cref="ReadyReads"/>; send <see cref="Messages"/> at any time.
/// </summary>
public sealed class Effects
{
    /// <summary>Facts to append to the journal, in order.</summary>
    public List<JournalRecord> Records { get; } = [];

    /// <summary>The number of the last of <see cref="Records"/>, to be given to <see cref="PaxosNode.Persisted"/>.</summary>
    public long RecordsUpTo { get; internal set; }

    /// <summary>
    /// The slot of the last <see cref="JournalRecordKind.Base"/> among <see cref="Records"/>; <see cref="Slot.None"/> for none. When
    /// they are durable, and not before (S3), the host may delete older snapshots of this replica.
    /// </summary>
    public Slot Base { get; internal set; }

    /// <summary>Messages to send.</summary>
    public List<Envelope> Messages { get; } = [];

    /// <summary>The slot of this replica's own snapshot that replaces the state, before any further delivery; <see cref="Slot.None"/> for nothing.</summary>
    public Slot Restore { get; internal set; }

    /// <summary>Parts of snapshots that peers ask for.</summary>
    public List<SnapshotRead> SnapshotReads { get; } = [];

    /// <summary>
    /// Parts of a snapshot's file to be written. The host answers each with <see cref="PaxosNode.SnapshotReceived"/>, the last one,
    /// when the snapshot is published, with <see cref="PaxosNode.Install"/>; or with <see cref="PaxosNode.SnapshotRejected"/>.
    /// </summary>
    public List<SnapshotPart> SnapshotWrites { get; } = [];

    /// <summary>
    /// Entries to be read from the journal, when all records so far are durable. The host answers each with
    /// <see cref="PaxosNode.TakeFromJournal"/>, also if it fails.
    /// </summary>
    public List<JournalRead> JournalReads { get; } = [];

    /// <summary>Chosen entries to execute.</summary>
    public List<Delivery> Deliveries { get; } = [];

    /// <summary>Tokens of reads that may be executed now, after all deliveries so far.</summary>
    public List<long> ReadyReads { get; } = [];

    /// <summary>Proposals and reads given up.</summary>
    public List<GivenUp> GivenUp { get; } = [];

    /// <summary>Whether there is anything to do.</summary>
    public bool IsEmpty =>
        Records.Count == 0 && Messages.Count == 0 && Restore == Slot.None && SnapshotReads.Count == 0
        && SnapshotWrites.Count == 0 && JournalReads.Count == 0 && Deliveries.Count == 0 && ReadyReads.Count == 0 && GivenUp.Count == 0;

    /// <summary>Clears all. The host calls this when it has handled the effects.</summary>
    public void Clear()
    {
        Records.Clear();
        Base = Slot.None;
        Messages.Clear();
        Restore = Slot.None;
        SnapshotReads.Clear();
        SnapshotWrites.Clear();
        JournalReads.Clear();
        Deliveries.Clear();
        ReadyReads.Clear();
        GivenUp.Clear();
    }
}
