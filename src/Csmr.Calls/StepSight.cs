using Csmr.Composition.Compiling;
using Csmr.Composition.Plans;

namespace Csmr.Calls;

/// <summary>
/// The rule for what a caller learns of the steps of its call: no more than it could learn by calling them itself. A step is shown if
/// the caller may call operations that offer it unchanged for all its keys, and if it takes no value from a hidden step.
/// </summary>
internal sealed class StepSight(Plan plan)
{
    private readonly ILookup<string, Offer> _offers = plan.Operations.Where(IsUnchanged)
        .SelectMany(static operation => operation.Steps.GroupBy(static step => step.Operation.Name), static (operation, steps) =>
            (steps.Key, Offer: new Offer(operation, [.. steps.Select(static step => step.Router)], new KeyReach(steps))))
        .ToLookup(static one => one.Key, static one => one.Offer, StringComparer.Ordinal);

    /// <summary>Tells for each step of an operation whether it is hidden; null if none is.</summary>
    public bool[]? FindHidden(OperationPlan operation, Func<OperationPlan, bool> mayCall)
    {
        // The caller gives each argument, and gets the whole outcome.
        if (operation.Spread is not null || SingleStepPlans.IsPlain(operation))
        {
            return null;
        }

        bool[]? hidden = null;
        for (var i = 0; i < operation.Steps.Count; i++)
        {
            var step = operation.Steps[i];
            if (!(step.IsOfCaller || IsOffered(step, mayCall)) || (hidden is not null && TakesFrom(step, hidden)))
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
        || (SingleStepPlans.IsPlain(operation) && KeyReach.HasBoundsOfMachine(operation))
        || operation is { MethodSteps: not null, Return: [FieldExpression] };

    private static bool TakesFrom(StepPlan step, bool[] hidden) =>
        step.Arguments.Append(step.When).Append(step.Require).OfType<Expression>().SelectMany(static expression => expression.All())
            .Any(part => (part is FieldExpression field && hidden[field.Step]) || (part is RefusalExpression code && hidden[code.Step]));

    private bool IsOffered(StepPlan step, Func<OperationPlan, bool> mayCall)
    {
        Offer[] offers = [.. _offers[step.Operation.Name].Where(offer => mayCall(offer.Operation))];
        return Array.Exists(offers, offer => offer.Routers.Contains(step.Router))
            || (offers.Length > 0 && KeyReach.ListPaths([step]).All(path => Array.Exists(offers, offer => offer.Keys.Includes(path))));
    }

    private sealed record Offer(OperationPlan Operation, HashSet<Router> Routers, KeyReach Keys);
}
