using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;

namespace Csmr.Composition.Compiling.Checks;

/// <summary>Checks a compiled transaction against the plan's groups.</summary>
/// <param name="plan">The plan.</param>
/// <param name="findings">Receives the errors.</param>
internal sealed class TransactionChecks(Plan plan, FindingList findings)
{
    private static readonly Position Steps = new("steps", 1, 1);

    /// <summary>Checks a transaction.</summary>
    /// <param name="operation">The transaction as an operation.</param>
    /// <returns>Whether there is no error.</returns>
    public bool Check(OperationPlan operation)
    {
        var destinations = Destinations.Of(operation, []);
        var steps = destinations.Count(static group => group is not null);
        if (steps > TransactionCompiler.StepsMax)
        {
            findings.Add(FindingCodes.TooComplex, Steps, $"the transaction has {steps} steps, but at most {TransactionCompiler.StepsMax} are allowed: each step of a called operation counts", "make two transactions");
            return false;
        }

        GroupPlan[] groups = [.. destinations.OfType<GroupId>().Distinct().Select(plan.Group).OfType<GroupPlan>()];
        if (groups.Length > TransactionCompiler.GroupsMax)
        {
            findings.Add(FindingCodes.TooComplex, Steps, $"the transaction calls {groups.Length} groups, but at most {TransactionCompiler.GroupsMax} are allowed", "make two transactions");
            return false;
        }

        if (Array.Find(groups, group => !group.ForgetsWith(groups[0])) is { } other)
        {
            findings.Add(FindingCodes.MixedDurability, Steps, $"groups '{groups[0].Id}' and '{other.Id}' do not lose their state together, so no atomic operation can call both", "make two transactions");
            return false;
        }

        var isFirst = UndoRules.FindFirstPhase(operation);
        if (operation.Steps.Where((step, index) => isFirst[index] && step.Operation.CannotBeTakenBack).FirstOrDefault() is { } early)
        {
            findings.Add(
                FindingCodes.CannotBeRolledBack, Steps, $"step '{early.Id}' cannot be rolled back, but runs while other steps may still be refused", "call its operation after the transaction");
            return false;
        }

        return true;
    }
}
