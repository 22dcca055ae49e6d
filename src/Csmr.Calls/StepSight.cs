using Csmr.Composition.Compiling;
using Csmr.Composition.Methods;
using Csmr.Composition.Plans;

namespace Csmr.Calls;

/// <summary>
/// The rule for what a caller learns of the steps of its call: no more than it could learn by calling them itself. A step is shown if
/// the caller may call an operation that offers it unchanged, and if it takes no value from a hidden step.
/// </summary>
internal sealed class StepSight(Plan plan)
{
    private readonly ILookup<string, Offer> _offers = plan.Operations.Where(IsUnchanged)
        .SelectMany(static operation => operation.Steps.GroupBy(static step => step.Operation.Name), static (operation, steps) =>
            (steps.Key, Offer: new Offer(operation, [.. steps.SelectMany(static step => step.Router.Groups)])))
        .ToLookup(static one => one.Key, static one => one.Offer, StringComparer.Ordinal);

    /// <summary>Tells for each step of an operation whether it is hidden; null if none is.</summary>
    public bool[]? FindHidden(OperationPlan operation, Func<OperationPlan, bool> mayCall)
    {
        // The outcome of an only step is the answer itself.
        if (operation is { Return: null, Steps.Count: 1 } or { Spread: not null })
        {
            return null;
        }

        bool[]? hidden = null;
        for (var i = 0; i < operation.Steps.Count; i++)
        {
            var step = operation.Steps[i];
            if (!IsOffered(step, mayCall) || (hidden is not null && TakesFrom(step, hidden)))
            {
                hidden ??= new bool[operation.Steps.Count];
                hidden[i] = true;
            }
        }

        return hidden;
    }

    // The steps of a method in C# only carry entities to it and back. They show no state.
    private static bool IsUnchanged(OperationPlan operation) =>
        operation.Spread is not null
        || SingleStepPlans.IsPlain(operation)
        || (operation.Return is [FieldExpression] && FindOwnSteps(operation) is [var only] && StepReplies.IsMethod(operation, only));

    private static StepPlan[] FindOwnSteps(OperationPlan operation) =>
        [.. operation.Steps.Where(static step => !EntitySteps.All.Any(carrier => carrier.Name == step.Operation.Name))];

    private static bool TakesFrom(StepPlan step, bool[] hidden) =>
        step.Arguments.Append(step.When).Append(step.Require).OfType<Expression>().SelectMany(static expression => expression.All())
            .Any(part => (part is FieldExpression field && hidden[field.Step]) || (part is RefusalExpression code && hidden[code.Step]));

    private bool IsOffered(StepPlan step, Func<OperationPlan, bool> mayCall) =>
        _offers[step.Operation.Name].Any(offer => offer.Groups.IsSupersetOf(step.Router.Groups) && mayCall(offer.Operation));

    private sealed record Offer(OperationPlan Operation, HashSet<GroupId> Groups);
}
