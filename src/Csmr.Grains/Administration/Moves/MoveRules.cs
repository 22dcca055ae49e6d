using Csmr.Composition.Plans;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Moves;

namespace Csmr.Grains.Administration.Moves;

/// <summary>Says which keys can be moved to which group.</summary>
internal static class MoveRules
{
    /// <summary>
    /// Requires that another group can hold the keys of a shard, and that each operation of the composition can follow them there.
    /// </summary>
    /// <param name="plan">The plan.</param>
    /// <param name="home">The shard.</param>
    /// <param name="into">The other one.</param>
    /// <exception cref="JobRefusedException">They cannot.</exception>
    public static void Require(Plan plan, ShardPlan home, GroupPlan into)
    {
        if (Array.Find([plan.Group(home.Group)!, into], IsLeft) is { } left)
        {
            throw new JobRefusedException(JobRefusal.Conflict, $"group '{left.Id}' takes part in no move, because its service leaves it");
        }

        if (home.IsSpare && home.Group != into.Id)
        {
            throw new JobRefusedException(
                JobRefusal.Conflict,
                $"spare group '{home.Group}' has no keys of its own. "
                    + $"Name the original group of its keys, which 'csmr groups {home.Group}' shows");
        }

        // Keys that return to their original group are found by every operation.
        var tie = home.Group == into.Id ? null : MoveObstacles.FindTie(plan, home, into.Id);
        if ((MoveObstacles.FindDifference(plan, home, into) ?? tie) is { } reason)
        {
            throw new JobRefusedException(JobRefusal.Conflict, reason);
        }
    }

    /// <summary>Requires that a request takes all of a service with <c>movesTo</c> to that group.</summary>
    /// <exception cref="JobRefusedException">It asks for something else.</exception>
    public static void RequireWhole(ShardPlan moving, GroupId home, bool isWhole, GroupId into)
    {
        if (!isWhole || home.Name != moving.Service || into.Name != moving.MovesTo)
        {
            throw new JobRefusedException(
                JobRefusal.Conflict,
                $"'{moving.Service}' has 'movesTo', so it moves only as a whole: csmr move-keys {moving.Service} --into {moving.MovesTo}");
        }
    }

    /// <summary>Finds the sets of groups that can hold each other's keys.</summary>
    /// <param name="plan">The plan.</param>
    /// <returns>The sets with at least two groups.</returns>
    public static IReadOnlyList<MoveSet> FindSets(Plan plan)
    {
        var sets = new List<List<GroupPlan>>();
        var staying = plan.Groups.Where(static group => !IsLeft(group));
        foreach (var group in staying.Where(group => MoveObstacles.FindDifference(plan, group.Shards[0], group) is null))
        {
            if (sets.Find(set => MoveObstacles.FindDifference(plan, group.Shards[0], set[0]) is null) is { } alike)
            {
                alike.Add(group);
            }
            else
            {
                sets.Add([group]);
            }
        }

        return
        [
            .. sets.Where(static set => set.Count > 1).Select(set => new MoveSet(
                [.. set.Select(static group => group.Id)],
                [
                    .. set.Where(group => !group.IsSpare && group.Shards.All(shard => MoveObstacles.FindTie(plan, shard) is null))
                        .Select(static group => group.Id),
                ])),
        ];
    }

    private static bool IsLeft(GroupPlan group) => group.IsRetired || group.Shards[0].MovesTo is not null;
}
