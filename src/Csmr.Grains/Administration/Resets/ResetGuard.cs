using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Replication.Verifying;

namespace Csmr.Grains.Administration.Resets;

/// <summary>Refuses a reset that would delete a group with data, or that could not be finished.</summary>
internal static class ResetGuard
{
    public static void CheckNames(Plan plan, IEnumerable<GroupId> lost)
    {
        foreach (var group in lost)
        {
            var others = Suggestion.Among(group.Name, "the groups are", [.. plan.Groups.Select(static one => one.Id.Name)]);
            Require(plan.Group(group) is not null, JobRefusal.Invalid, $"there is no group '{Suggestion.Shown(group.Name)}'; {others}");
            Require(
                plan.Group(group)!.Durability != Durability.Memory, JobRefusal.Invalid,
                $"group '{group}' has 'durability: memory'. It begins empty by itself when all its servers have restarted");
        }
    }

    /// <summary>Checks the answers of all nodes, for each group with disks.</summary>
    /// <returns>The named groups that serve. Their channels must still prove the loss.</returns>
    public static List<GroupId> CheckCluster(
        IReadOnlyList<(GroupPlan Group, (string Node, ReplicaStatus? Status)[] Asked)> answers, IReadOnlyList<GroupId> lost)
    {
        var all = answers.SelectMany(static group => group.Asked).ToArray();
        var silent = Array.Find(all, static answer => answer.Status is null).Node;
        Require(
            silent is null, JobRefusal.Unreachable,
            $"{silent} does not answer, and may have the data. Start it. If its disk is lost, start it with an empty data directory");
        var serving = new List<GroupId>();
        foreach (var (group, asked) in answers.Where(one => lost.Contains(one.Group.Id) && !GroupExistence.IsLost(one.Group, one.Asked)))
        {
            // With an earlier release, a lost group has begun empty by itself. It may serve, but no other group hears it.
            var isUnheard = all.Any(one => one.Status!.Stuck?.WaitsFor == group.Id.Name);
            var trouble = GroupTrouble.Of(group, asked);
            Require(trouble is null, JobRefusal.Conflict, $"group '{group.Id}' is not lost, as far as its replicas tell. {trouble}");
            RequireLost(group.Id, isUnheard);
            serving.Add(group.Id);
        }

        foreach (var (group, asked) in answers.Where(one => !lost.Contains(one.Group.Id)))
        {
            var trouble = GroupTrouble.Of(group, asked);
            var together = string.Join(' ', lost.Append(group.Id));
            var isLost = GroupExistence.IsLost(group, asked);
            var isDoubted = asked.Any(static one => one.Status!.Trust == Trust.Doubted);
            Require(!isLost, JobRefusal.Conflict, $"group '{group.Id}' is lost too. Reset them together: csmr reset-group {together}");
            Require(trouble is null, JobRefusal.Unreachable, $"all other groups must serve, and '{group.Id}' does not. {trouble}");
            Require(!isDoubted, JobRefusal.Conflict, $"the replicas of '{group.Id}' differ. Decide that first: csmr verify {group.Id}");
        }

        return serving;
    }

    public static void RequireLost(GroupId group, bool isLost) =>
        Require(isLost, JobRefusal.Conflict, $"group '{group}' is not lost: most of its replicas have their data");

    private static void Require(bool holds, JobRefusal kind, string reason)
    {
        if (!holds)
        {
            throw new JobRefusedException(kind, reason);
        }
    }
}
