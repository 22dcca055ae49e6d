using Csmr.Replication.Ports;

namespace Csmr.Replication.Paxos;

/// <summary>A replica's log, as its host drives it. Usually it is a <see cref="PaxosNode"/>, which describes the members.</summary>
public interface ILogNode
{
    NodeOptions Options { get; }

    Effects Effects { get; }

    NodeStatus Status { get; }

    GroupConfiguration Configuration { get; }

    JoinTicket? Ticket { get; }

    IReadOnlyList<ReplicaId> MissingMembers { get; }

    long TimeMs { get; }

    bool LacksSnapshot { get; }

    bool HasLostSnapshot { get; }

    /// <summary>The slot that a snapshot needs, to replace the lost one; none if that is not lost.</summary>
    Slot LostSlot { get; }

    bool HasDroppedState { get; }

    bool HasPeerFarBehind { get; }

    /// <summary>The state of each lane; empty if the log has no lanes.</summary>
    IReadOnlyList<NodeStatus> Lanes => [];

    /// <summary>The configuration whose level holds for each command that is proposed from now on, in any part of the log.</summary>
    GroupConfiguration InForce => Configuration;

    /// <summary>Whether a part of the log still has other members than <see cref="Configuration"/>.</summary>
    bool IsChanging => false;

    /// <summary>Finds a replica that is a member of any part of the log.</summary>
    Member? FindMember(ReplicaId id) => Configuration.Find(id);

    void Tick(HostTime now);

    void Receive(ReplicaId from, Message message);

    void Propose(long token, ReadOnlyMemory<byte> proposal, HostTime now);

    string? Change(long token, GroupConfiguration next, HostTime now);

    void Read(long token);

    void Persisted(long recordsUpTo);

    void Executed(Slot upTo);

    void Suspect(ReplicaId replica);

    void HandOver(ReplicaId? to = null);

    bool CancelHandOver();

    void SaveChosenSlot();

    long? AgeMs(HostTime now);

    long GetTimeMs(HostTime now);

    void TakeFromJournal(JournalRead read, ChosenEntries found);

    void PauseCatchUp(bool isPaused);

    void NoteLag(bool isLagging);

    void DropState();

    void FetchState(Slot atLeast);

    void FetchSnapshot();

    void SnapshotReceived(Slot slot, long offset);

    void SnapshotRejected();

    void Install(in SnapshotStart snapshot);

    void Compact(Slot slot);

    /// <inheritdoc cref="PaxosNode.TryDropUpTo"/>
    bool TryDropUpTo(Slot slot);

    void RewriteIdentity();

    IReadOnlyList<JournalRecord> GetCompactedRecords();
}
