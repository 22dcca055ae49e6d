using Csmr.Composition.Plans;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas.Membership;

/// <summary>The way of a silo from an empty disk to a member of a group. Used within the log grain's turns only.</summary>
/// <param name="planned">The replica that the manifest places on this silo; null if it places none.</param>
internal sealed class ReplicaFormation(
    GroupPlan group, ReplicaPlan? planned, LocalReplicas local, FormationMonitor monitor, SiloMap silos, IGrainFactory grains,
    TimeProvider clock)
{
    private Presence _presence;
    private bool _isFormed;

    private enum Presence
    {
        /// <summary>The silo has a replica, or still reads its journal.</summary>
        Present,

        /// <summary>The disk has no data of the group, and the silo asks the others whether the group exists.</summary>
        Asking,

        Absent,

        /// <summary>The silo is a member of the group, but has lost its disk.</summary>
        Lost,

        /// <summary>The silo had a replica, which the group has removed.</summary>
        Removed,
    }

    /// <summary>Whether this silo has no replica of the group. It may get one.</summary>
    public bool IsAbsent => _presence is Presence.Absent or Presence.Lost or Presence.Removed;

    public bool IsRemoved => _presence == Presence.Removed;

    // A silo that has lost its disk asks about all its groups.
    private TimeSpan DiscoveryPause => TimeSpan.FromMilliseconds(1000 + (10 * local.Groups.Count));

    /// <summary>The nodes that the group waits for before it is formed.</summary>
    public string[] MissingNodes { get; private set; } = [];

    /// <summary>Names the role of the silo while no replica runs.</summary>
    public string GetRole(bool isStopped) => _presence switch
    {
        Presence.Lost => "outcast",
        Presence.Absent => "none",
        Presence.Removed => "removed",
        _ => isStopped ? "stopped" : _presence == Presence.Asking ? "forming" : "starting",
    };

    public void Join() => _presence = Presence.Present;

    public void Leave() => _presence = Presence.Removed;

    /// <summary>Starts the planned replica after a reset has emptied all nodes.</summary>
    public Task FormAnewAsync(Func<ReplicaPlan, Task> start)
    {
        if (planned is not { } replica || !IsRemoved)
        {
            return Task.CompletedTask;
        }

        _presence = Presence.Present;
        _isFormed = false;
        return start(replica);
    }

    /// <summary>Starts the planned replica, unless the group exists. This silo has no data of it.</summary>
    public async Task FormAsync(Func<ReplicaPlan, Task> start)
    {
        _presence = planned is null ? Presence.Absent : Presence.Asking;
        IReadOnlyList<MemberEntry>? members = null;

        // A group in memory begins anew when its last member has gone. A silo that has lost its disk asks until the group has removed it.
        var mayForm = planned is not null;
        do
        {
            await Task.Delay(members is null ? TimeSpan.Zero : DiscoveryPause, clock);
            members = await GroupDiscovery.FindAsync(group, members ?? [], local, silos, grains, clock, SetMissingNodes);
            if (_presence is Presence.Present or Presence.Removed)
            {
                // A replica has joined the group here meanwhile.
                return;
            }

            _presence = members?.Any(member => member.Node == local.Silo) == true ? Presence.Lost : Presence.Absent;

            mayForm &= members is null || group.Durability == Durability.Memory;
        }
        while (members is not null && (mayForm || _presence == Presence.Lost) && !local.IsStopping);

        if (members is null && mayForm && planned is { } replica)
        {
            Join();
            await start(replica);
        }
    }

    public void Tick(ILogNode node, PeerLinks peers)
    {
        if (!_isFormed)
        {
            Check(node, peers);
        }
    }

    private void Check(ILogNode node, PeerLinks peers)
    {
        SetMissingNodes([.. node.MissingMembers.Select(id => peers.FindNode(id) ?? id.ToString()).Order(StringComparer.Ordinal)]);
        if (node.Status.Role is not (NodeRole.Forming or NodeRole.DiskLost))
        {
            _isFormed = true;
            local.ReportFormed(group);
        }
    }

    private void SetMissingNodes(string[] nodes)
    {
        if (!nodes.AsSpan().SequenceEqual(MissingNodes))
        {
            MissingNodes = nodes;
            monitor.SetMissingNodes(group.Id, nodes);
        }
    }
}
