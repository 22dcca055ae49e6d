using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas;

/// <summary>The names of roles in <see cref="Routing.ReplicaStatus.Role"/>.</summary>
internal static class RoleNames
{
    public static string Of(NodeRole role) => role switch
    {
        NodeRole.Forming => "forming",
        NodeRole.Follower => "follower",
        NodeRole.PreCandidate => "pre-candidate",
        NodeRole.Candidate => "candidate",
        NodeRole.Leader => "leader",
        NodeRole.Learner => "learner",
        NodeRole.Removed => "removed",
        _ => "outcast",
    };
}
