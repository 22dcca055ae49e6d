using Csmr.Composition.Plans;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Moves;

namespace Csmr.Grains.Administration.Moves;

/// <summary>Says which keys can be moved to which group.</summary>
internal static class MoveRules
{
    /// <summary>Requires that another group can hold the keys of a group, and that each operation of the composition can follow them there.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="home">The group.</param>
    /// <param name="into">The other one.</param>
    /// <exception cref="JobRefusedException">They cannot.</exception>
    public static void Require(Plan plan, GroupPlan home, GroupPlan into)
    {
        // Keys that return to their original group are found by every operation.
        if ((FindDifference(home, into) ?? (home.Id == into.Id ? null : FindTie(plan, home))) is { } reason)
        {
            throw new JobRefusedException(JobRefusal.Conflict, reason);
        }
    }

    /// <summary>Finds the sets of groups that can hold each other's keys.</summary>
    /// <param name="plan">The plan.</param>
    /// <returns>The sets with at least two groups.</returns>
    public static IReadOnlyList<MoveSet> FindSets(Plan plan)
    {
        var sets = new List<List<GroupPlan>>();
        foreach (var group in plan.Groups.Where(static group => FindDifference(group, group) is null))
        {
            if (sets.Find(set => FindDifference(group, set[0]) is null) is { } alike)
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
                [.. set.Select(static group => group.Id)], [.. set.Where(group => FindTie(plan, group) is null).Select(static group => group.Id)])),
        ];
    }

    /// <summary>Tells why a group cannot hold the keys of another one; null if it can.</summary>
    private static string? FindDifference(GroupPlan home, GroupPlan into)
    {
        var machine = home.Machine.Definition;
        if (home.Machine.Create(home.Settings) is not IDivisibleStateMachine)
        {
            return $"the keys of a {machine.Name} cannot be moved: its machine does not hand them out (IDivisibleStateMachine)";
        }

        if (!string.Equals(machine.Name, into.Machine.Definition.Name, StringComparison.Ordinal))
        {
            return $"group '{home.Id}' is a {machine.Name}, '{into.Id}' is a {into.Machine.Definition.Name}";
        }

        if (machine.Settings.FirstOrDefault(setting => home.Settings[setting.Name] != into.Settings[setting.Name]) is { } other)
        {
            return $"group '{home.Id}' has {other.Name} {home.Settings[other.Name]}, '{into.Id}' has {into.Settings[other.Name]}: "
                + "keys can be moved between groups with equal settings";
        }

        return home.Durability == Durability.Fsync && into.Durability == Durability.Fsync
            ? null
            : "groups with durability memory forget what they have, and where it went: no keys are moved from or to them";
    }

    /// <summary>Tells why the keys of a group must stay in it; null if they may leave.</summary>
    private static string? FindTie(Plan plan, GroupPlan home)
    {
        if (home.IsFollowed)
        {
            return $"clients can follow the changes of group '{home.Id}', and would miss those of keys that are elsewhere. "
                + "Take its store out of 'changes' in the manifest first";
        }

        foreach (var operation in plan.Operations)
        {
            if (operation.Steps.FirstOrDefault(step => step.Router.Groups.Contains(home.Id) && !IsAboutOneKey(step)) is { } step)
            {
                return $"operation '{operation.UniqueName}' calls {step.Service}.{step.Operation.Name}, "
                    + "which is not about one key that is known when the call begins: "
                    + "it would miss what is elsewhere. Leave it out of the composition first";
            }
        }

        return null;
    }

    private static bool IsAboutOneKey(StepPlan step) =>
        step.Operation.KeyParameters is [var only] && step.Operation.Parameters[step.Operation.IndexOf(only)] is { IsOptional: false, Type.Carrier: ValueKind.String }
        && step.Arguments[step.Operation.IndexOf(only)].IsKnownAtStart();
}
