using Csmr.Replication.Paxos;

namespace Csmr.Replication.Verifying;

/// <summary>A repair that has begun. The servers of all replicas remember it, so it outlives the server that has begun it.</summary>
/// <param name="Node">The node of the wrong replica. It gets the new one.</param>
/// <param name="NextReplica">The id that the next new member would have got when the repair began.</param>
public sealed record PastRepair(string Node, ReplicaId Wrong, int NextReplica, TimeSpan Age);

/// <summary>A change of members that a repair needs.</summary>
/// <param name="Removed">The replica to remove; null to add one on the node.</param>
public sealed record RepairStep(string Node, ReplicaId? Removed);

/// <summary>How the wrong replicas of a group are replaced.</summary>
/// <param name="Begun">The new repairs. The servers must remember them before the first step.</param>
/// <param name="Steps">The changes, in order. They include those that an interrupted repair has left.</param>
public sealed record RepairPlan(IReadOnlyList<PastRepair> Begun, IReadOnlyList<RepairStep> Steps)
{
    /// <summary>K3: a second difference on a node within this time points to the code of the state machine.</summary>
    public static TimeSpan Pause { get; } = TimeSpan.FromHours(24);

    public static RepairPlan None { get; } = new([], []);

    public static RepairPlan Of(Verdict verdict, GroupConfiguration group, IReadOnlyList<PastRepair> past)
    {
        var ended = past.Where(repair => group.Find(repair.Wrong) is null && repair.Age < Pause).ToArray();
        PastRepair[] begun =
        [
            .. group.Members.Where(member => verdict.Wrong.Contains(member.Id))
                .Select(member => new PastRepair(member.Node, member.Id, group.NextId, TimeSpan.Zero)),
        ];

        // K2: a suspect that is not outvoted now would stay, and a new replica may copy it.
        if (verdict.Suspects.Except(verdict.Wrong).Any() || begun.IntersectBy(ended.Select(NodeOf), NodeOf).Any())
        {
            return None;
        }

        // Each replica that the group has got since a repair began takes the place of a removed one.
        var additions = ended.Concat(begun).GroupBy(static repair => repair.NextReplica).SelectMany(together => together
            .Where(repair => group.Members.All(member => member.Node != repair.Node || member.Id == repair.Wrong))
            .Take(together.Count() - (group.NextId - together.Key))
            .Select(static repair => new RepairStep(repair.Node, Removed: null)));

        // K2: a new replica may copy any member.
        var removals = begun.Select(static repair => new RepairStep(repair.Node, repair.Wrong));
        return new RepairPlan(begun, [.. removals, .. additions]);
    }

    private static string NodeOf(PastRepair repair) => repair.Node;
}
