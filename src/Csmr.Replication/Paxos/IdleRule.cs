using Csmr.Machines;

namespace Csmr.Replication.Paxos;

/// <summary>
/// Decides when a replica is idle. The host gives an idle replica only a beat now and then: the ticks of one heartbeat. So its time-outs
/// are long, and its group sends few messages. Safety never depends on ticks. The rules are I1 to I3 of docs/inside/invariants.md.
/// </summary>
/// <param name="node">The replica.</param>
public sealed class IdleRule(ILogNode node)
{
    /// <summary>The ticks without work after which a follower is idle.</summary>
    public const int FollowerTicks = 40;

    /// <summary>The same for a leader. It comes last, or its followers would miss its heartbeats.</summary>
    public const int LeaderTicks = 2 * FollowerTicks;

    private const int MissedHeartbeatsMax = 3;

    private readonly Dictionary<ReplicaId, long> _heardAt = [];
    private (NodeRole Role, Ballot Promised, Slot Last, Slot ChosenUpTo) _seen;
    private long _ticks;
    private long _round;
    private int _quietTicks;

    /// <summary>Whether beats are enough for the replica.</summary>
    public bool IsIdle => _quietTicks >= (_seen.Role == NodeRole.Leader ? LeaderTicks : FollowerTicks);

    /// <summary>I1: the leader that the host must wake after this tick. Else this follower would take its silence for a failure.</summary>
    public ReplicaId? LeaderToWake { get; private set; }

    /// <summary>A call has come, or another server misses the leader.</summary>
    public void Wake() => _quietTicks = 0;

    /// <summary>A message has arrived. Everything but a heartbeat without news, and its answer, wakes the replica.</summary>
    public void OnMessage(ReplicaId from, Message message)
    {
        _heardAt[from] = _ticks;
        var isPlain = message switch
        {
            Accept accept => accept.Entries.Length == 0 && (accept.Ballot, accept.Round) == (_seen.Promised, _round),
            Accepted accepted => accepted.UpTo == _seen.Last,
            _ => false,
        };
        _round = (message as Accept)?.Round ?? _round;
        _quietTicks = isPlain ? _quietTicks : 0;
    }

    /// <summary>The node has had a tick.</summary>
    /// <param name="hasWork">Whether the host needs ticks for work of its own.</param>
    public void OnTick(bool hasWork)
    {
        _ticks++;
        var (status, before) = (node.Status, _seen);
        _seen = (status.Role, status.Promised, status.Last, status.ChosenUpTo);
        var mayIdle = node.Configuration.Level >= Replay.GroupsIdle;
        var isQuiet = mayIdle && !hasWork && _seen == before && IsSettled(status);
        _quietTicks = isQuiet ? Math.Min(_quietTicks + 1, LeaderTicks) : 0;
        LeaderToWake = mayIdle && !IsIdle && status.Leader is { } leader && IsMissed(leader) ? leader : null;
    }

    // I3: a group with a silent member stays awake, so it notices the next failure in the usual time.
    private bool IsSettled(in NodeStatus status) => status.Last == status.ChosenUpTo && status switch
    {
        { Role: NodeRole.Leader, IsServing: true } => node.Configuration.Members.All(member => !member.IsLearner && IsHeard(member.Id)),
        { Role: NodeRole.Follower, Leader: { } leader } => IsHeard(leader),
        _ => false,
    };

    private bool IsHeard(ReplicaId id) => GetSilence(id) <= MissedHeartbeatsMax * node.Options.HeartbeatTicks;

    // After every second heartbeat that is missing: a wake-up may be lost.
    private bool IsMissed(ReplicaId leader) => GetSilence(leader) is > 0 and var ticks && ticks % (2 * node.Options.HeartbeatTicks) == 0;

    private long GetSilence(ReplicaId id) => id == node.Options.Self ? 0 : _ticks - _heardAt.GetValueOrDefault(id);
}
