using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas.Lanes;

/// <summary>Reports each leadership of a further lane once. That of the first lane is reported as the group's.</summary>
internal sealed class LaneLog(GroupId group, int lanes, ReplicaReports reports)
{
    private readonly Ballot[] _reported = new Ballot[lanes];

    public void Tick(IReadOnlyList<NodeStatus> statuses)
    {
        for (var lane = 1; lane < statuses.Count; lane++)
        {
            if (statuses[lane] is { Role: NodeRole.Leader, Promised: var ballot } && ballot != _reported[lane])
            {
                _reported[lane] = ballot;
                reports.ReportLane(group, lane + 1, ballot.ToString());
            }
        }
    }
}
