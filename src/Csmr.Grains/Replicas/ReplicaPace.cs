using Csmr.Replication.Lanes;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas;

/// <summary>Gives a replica ticks or only beats, as its <see cref="IdleRule"/> says. Used within the log grain's turns only.</summary>
internal sealed class ReplicaPace
{
    private readonly ILogNode _node;
    private readonly IdleRule _rule;
    private readonly Ticker.Duty _duty;
    private readonly IdleReplicas _idle;
    private readonly PeerLinks _peers;
    private readonly Func<HostTime> _now;

    public ReplicaPace(ILogNode node, Ticker.Duty duty, IdleReplicas idle, PeerLinks peers, Func<HostTime> now)
    {
        (_node, _rule, _duty, _idle, _peers, _now) = (node, new IdleRule(node), duty, idle, peers, now);
        duty.IsAwake = true;
    }

    public bool IsIdle { get; private set; }

    /// <inheritdoc cref="IdleRule.Wake"/>
    public void Wake()
    {
        _rule.Wake();
        FollowRule();
    }

    /// <summary>Gives a message to the node.</summary>
    public void Receive(ReplicaId from, Message message)
    {
        if (IsIdle || message.AsksForTime())
        {
            _node.GetTimeMs(_now());
        }

        _rule.OnMessage(from, message);
        _node.Receive(from, message);
        ReadClocksIfIdle();
        FollowRule();
    }

    /// <inheritdoc cref="IdleRule.OnTick"/>
    public void OnTick(bool hasWork)
    {
        _rule.OnTick(hasWork);
        FollowRule();
        if (_rule.LeaderToWake is { } leader)
        {
            _peers.Wake(leader);
        }
    }

    /// <summary>The replica has stopped.</summary>
    public void End()
    {
        Wake();
        _duty.IsAwake = false;
    }

    private void FollowRule()
    {
        if (IsIdle == _rule.IsIdle)
        {
            return;
        }

        if (IsIdle)
        {
            ReadClocksIfIdle();
            _idle.NoteAwake(_node.Options.Group);
            _peers.NoteWake();
        }

        (IsIdle, _duty.IsAwake) = (_rule.IsIdle, !_rule.IsIdle);
    }

    // The node knows the clocks of its last tick, and that may be seconds ago.
    private void ReadClocksIfIdle()
    {
        if (IsIdle)
        {
            _node.GetTimeMs(_now());
        }
    }
}
