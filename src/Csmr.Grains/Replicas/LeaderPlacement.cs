using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Brings the leaders of groups on the same nodes together on one node. Batches for several groups then need one leader and one follower, which share
/// flushes, instead of all nodes (docs/inside/performance.md). A leader transfers its leadership if it finds, twice in a row, that another node leads most
/// of these groups. It does not if an operator has pinned it. Used within the log grain's turns only.
/// </summary>
/// <param name="verifications">K4: if the replicas differ, the other node may have the wrong state. So the leader stays.</param>
/// <param name="handOver">Transfers the leadership to another replica.</param>
internal sealed class LeaderPlacement(
    GroupId group, ILogNode node, LeaderTable leaders, VerificationStore verifications, PeerLinks peers, Action<ReplicaId> handOver,
    TimeProvider clock)
{
    /// <summary>Ticks between two checks: one second by default.</summary>
    private const int CheckTicks = 40;

    /// <summary>Ticks between a transfer and the next check: half a minute by default. A transfer interrupts the group's calls for a moment.</summary>
    private const int TransferTicks = 1200;

    /// <summary>A peer that has been silent for longer does not get the leadership.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMilliseconds(250);

    private GroupConfiguration? _configuration;
    private string _nodes = "";
    private string? _leader;
    private string? _preferred;
    private string? _pinned;
    private int _ticksToCheck = CheckTicks;

    /// <summary>False if the balancer spreads the leaders. Then this only knows the pinned one.</summary>
    public bool Gathers { get; init; } = true;

    /// <summary>Whether the replica on a node hangs, or is wrong. It would not take the leadership.</summary>
    public Func<string, bool> CannotLead { get; init; } = static _ => false;

    public bool IsPinned => _leader is not null && string.Equals(_leader, _pinned, StringComparison.Ordinal);

    /// <summary>Whether another node leads more of these groups than the group's leader does, and should get this one too.</summary>
    public bool WantsMove => Gathers && !IsPinned && leaders.FindPreferredLeader(_nodes) is { } preferred && preferred != _leader
        && !Differs;

    private bool Differs => verifications.FindLast(group) is { Differs: true };

    /// <summary>Pins the leadership to a node until that node loses it. A pinned leader attracts no other leaders.</summary>
    public void Pin(string leader)
    {
        _pinned = leader;
        UpdateTable();
    }

    /// <summary>Removes the group from the table, because the replica has stopped.</summary>
    public void End() => leaders.Remove(group);

    /// <summary>Notes the group's leader. If it is this replica, checks from time to time whether another node should lead.</summary>
    public void Tick(in NodeStatus status)
    {
        NoteLeader(status);
        if (status.Role != NodeRole.Leader)
        {
            (_preferred, _ticksToCheck) = (null, CheckTicks);
        }
        else if (--_ticksToCheck <= 0 && status.IsServing && !IsPinned && Gathers)
        {
            _ticksToCheck = CheckTicks;
            Check();
        }
    }

    private void Check()
    {
        var (before, preferred) = (_preferred, _preferred = leaders.FindPreferredLeader(_nodes));
        if (preferred is not null && string.Equals(preferred, before, StringComparison.Ordinal)
            && node.Configuration.Members.FirstOrDefault(member => MayLead(member) && string.Equals(member.Node, preferred, StringComparison.Ordinal)) is { } member
            && member.Id != node.Options.Self && peers.GetSilence(member.Id) <= SilenceMax && !Differs && !CannotLead(preferred))
        {
            // A leader that waits for its turn stays awake, so it asks again at once.
            var mayMove = leaders.TryStartMove(clock);
            _ticksToCheck = mayMove ? TransferTicks : 1;
            if (mayMove)
            {
                handOver(member.Id);
            }
        }
    }

    private void NoteLeader(in NodeStatus status)
    {
        var leader = status.Leader is { } id ? peers.FindNode(id) : null;
        if (ReferenceEquals(node.Configuration, _configuration) && string.Equals(leader, _leader, StringComparison.Ordinal))
        {
            return;
        }

        if (IsPinned && !string.Equals(leader, _pinned, StringComparison.Ordinal))
        {
            _pinned = null;
        }

        (_configuration, _leader) = (node.Configuration, leader);
        _nodes = string.Join('\n', _configuration.Members.Where(MayLead).Select(static member => member.Node).Order(StringComparer.Ordinal));
        UpdateTable();
    }

    private void UpdateTable()
    {
        if (_leader is null || IsPinned)
        {
            leaders.Remove(group);
        }
        else
        {
            leaders.Set(group, _nodes, _leader);
        }
    }

    private static bool MayLead(Member member) => member is { IsWitness: false, IsLearner: false };
}
