using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Replication.Verifying;

namespace Csmr.Grains.Replicas;

/// <summary>
/// K6: keeps a replica that may be wrong from passing its state on. It learns the verdict from its own log. A witness, and a replica
/// that still replays its log, learn it from the others. Used within the log grain's turns only.
/// </summary>
internal sealed class TrustGuard(ILogNode node, ExecutionQueue execution, LeaderFinder leaders, LeaderHandOver handOver, TimeProvider clock)
{
    // After a start, the others have this time to tell a verdict. Without a limit, an election that needs a snapshot would never end.
    private readonly Deadline _firstQuestions = Deadline.After(TimeSpan.FromSeconds(2), clock);
    private bool _wasWrong;

    /// <summary>Whether the replica may send messages to other groups, and copies of its state.</summary>
    public bool IsTrusted => Own == Trust.Whole;

    public bool IsWrong => Own == Trust.Wrong;

    /// <summary>The slot that the node is told as executed.</summary>
    public Slot Executed => IsWrong ? LeaderHandOver.FarBehind : new Slot(execution.AppliedUpTo);

    /// <summary>The verdict in the replica's own state, for its status.</summary>
    public byte[]? Packed => execution.Suspicion.VerifiedAt == Slot.None ? null : execution.Suspicion.Pack();

    private Suspicion Newest =>
        leaders.Suspicion.Last is var heard && heard.VerifiedAt > execution.Suspicion.VerifiedAt ? heard : execution.Suspicion;

    private Trust Own => Newest.GetTrust(node.Options.Self);

    public bool IsWrongAt(string? other) =>
        node.Configuration.Members.Any(member => member.Node == other && Newest.GetTrust(member.Id) == Trust.Wrong);

    /// <summary>A group that sends no messages takes none either. So the other groups find it silent, and block no keys for it.</summary>
    public bool Refuses(byte[] batch) => Own == Trust.Doubted && ReplicatedMachine.IsChannelBatch(batch) && !GroupNotice.IsOne(batch);

    /// <summary>Whether a peer may get a snapshot. That of a witness is a copy, which may come from a wrong replica.</summary>
    public bool MaySend(Slot snapshot) =>
        IsTrusted && (leaders.HasServed || _firstQuestions.IsOver) && (!node.Options.IsWitness || snapshot > Newest.DifferedAt);

    public void Tick()
    {
        if (IsWrong != _wasWrong && !node.Options.IsWitness)
        {
            _wasWrong = !_wasWrong;
            node.Executed(Executed);
            execution.AbandonCallers();
        }

        if (_wasWrong)
        {
            handOver.StayBack(node, hasSuccessor: true);
        }
    }
}
