using Csmr.Composition.Compiling.Checks;
using Csmr.Machines;

namespace Csmr.Composition.Plans;

/// <summary>Tells why keys cannot be moved.</summary>
public static class MoveObstacles
{
    /// <summary>Tells why a group cannot hold the keys of a shard; null if it can.</summary>
    public static string? FindDifference(Plan plan, ShardPlan home, GroupPlan group)
    {
        var first = plan.Group(home.Group)!;
        var into = group.IsShared || first.IsShared ? group.Shards.FirstOrDefault(one => one.Service == home.Service) : group.Shards[0];
        if (into is null)
        {
            return $"group '{group.Id}' is no group of the service '{home.Service}'. To get more groups, raise its 'spares'";
        }

        var machine = home.Machine.Definition;
        if (PlanChecks.TryCreateMachine(home) is not IDivisibleStateMachine)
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

        return first.Durability == Durability.Fsync && group.Durability == Durability.Fsync
            ? null
            : "groups with durability memory forget what they have, and where it went: no keys are moved from or to them";
    }

    /// <summary>Tells why the keys of a shard must stay in its group; null if they may leave.</summary>
    /// <param name="into">The group that would get them; null for a group of their own store.</param>
    public static string? FindTie(Plan plan, ShardPlan home, GroupId? into = null)
    {
        foreach (var store in plan.Followed.Where(store => store.Groups.Contains(home.Id)))
        {
            if (FindStranger(store.All, $"followers of '{store.Name}'") is { } reason)
            {
                return reason;
            }
        }

        foreach (var operation in plan.Operations.Concat(plan.Workflows?.Calls ?? []))
        {
            var steps = operation.Steps.Where(step => step.Router.Groups.Contains(home.Id) && !IsAboutOneKey(step)).ToArray();
            if (Array.Find(steps, static step => step.Store is null) is { } step)
            {
                return $"operation '{operation.UniqueName}' calls {step.Service}.{step.Operation.Name}, "
                    + "which is not about one key that is known when the call begins: "
                    + "it would miss what is elsewhere. Leave it out of the composition first";
            }

            if (steps.Select(one => FindStranger(one.Store!, $"operation '{operation.UniqueName}'")).FirstOrDefault(Exists) is { } reason)
            {
                return reason;
            }
        }

        return null;

        static bool Exists(string? reason) => reason is not null;

        string? FindStranger(StoreGroups store, string user) => into is not { } target || store.Holders.Contains(target) ? null
            : $"{user} would miss keys in '{target}', which is no group of their store. "
                + $"Move them to one of its groups. To get more groups, raise 'spares' of service '{home.Service}'";
    }

    private static bool IsAboutOneKey(StepPlan step) =>
        step.Operation.KeyParameters is [var only]
        && step.Operation.Parameters[step.Operation.IndexOf(only)] is { IsOptional: false, Type.Carrier: ValueKind.String }
        && step.Arguments[step.Operation.IndexOf(only)].IsKnownAtStart();
}
