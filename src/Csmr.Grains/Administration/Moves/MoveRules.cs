using Csmr.Composition.Plans;
using Csmr.Grains.Checkpoints;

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
        var machine = home.Machine.Definition;
        Require(
            home.Machine.Create(home.Settings) is IDivisibleStateMachine,
            $"the keys of a {machine.Name} cannot be moved: its machine does not hand them out (IDivisibleStateMachine)");
        Require(
            string.Equals(machine.Name, into.Machine.Definition.Name, StringComparison.Ordinal),
            $"group '{home.Id}' is a {machine.Name}, '{into.Id}' is a {into.Machine.Definition.Name}");
        if (machine.Settings.FirstOrDefault(setting => home.Settings[setting.Name] != into.Settings[setting.Name]) is { } other)
        {
            throw Refuse($"group '{home.Id}' has {other.Name} {home.Settings[other.Name]}, '{into.Id}' has {into.Settings[other.Name]}: keys can be moved between groups with equal settings");
        }

        Require(home.Durability == Durability.Fsync && into.Durability == Durability.Fsync, "groups with durability memory forget what they have, and where it went: no keys are moved from or to them");
        if (home.Id == into.Id)
        {
            // Keys that return to their original group are found by every operation.
            return;
        }

        Require(!home.IsFollowed, $"clients can follow the changes of group '{home.Id}', and would miss those of keys that are elsewhere. Take its store out of 'changes' in the manifest first");
        foreach (var operation in plan.Operations)
        {
            if (operation.Steps.FirstOrDefault(step => step.Router.Groups.Contains(home.Id) && !IsAboutOneKey(step)) is { } step)
            {
                throw Refuse(
                    $"operation '{operation.Name}' calls {step.Service}.{step.Operation.Name}, which is not about one key that is known when the call begins: it would miss what is elsewhere. "
                    + "Leave it out of the composition first");
            }
        }
    }

    private static bool IsAboutOneKey(StepPlan step) =>
        step.Operation.KeyParameters is [var only] && step.Operation.Parameters[step.Operation.IndexOf(only)] is { IsOptional: false, Type.Carrier: ValueKind.String }
        && step.Arguments[step.Operation.IndexOf(only)].IsKnownAtStart();

    private static void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw Refuse(otherwise);
        }
    }

    private static JobRefusedException Refuse(string reason) => new(JobRefusal.Conflict, reason);
}
