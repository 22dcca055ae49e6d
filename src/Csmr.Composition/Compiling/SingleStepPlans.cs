using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Creates plans with one step for the operations of a state machine.</summary>
public static class SingleStepPlans
{
    /// <summary>Creates the plan of an operation.</summary>
    /// <param name="service">The service.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="settings">The service's settings.</param>
    /// <param name="router">Finds the group.</param>
    /// <param name="hasKeys">Whether the machine has keys.</param>
    /// <returns>The plan.</returns>
    public static OperationPlan Of(string service, OperationDefinition operation, MachineSettings settings, Router router, bool hasKeys)
    {
        var step = new StepPlan
        {
            Id = operation.OfferedName,
            Service = service,
            Operation = operation,
            Arguments = [.. operation.Parameters.Select(static (parameter, index) => new ArgumentExpression(index, parameter.Type))],
            Router = router,
            HasMovableKeys = hasKeys,
            Refusals = StepRefusal.Of(operation, settings),
        };
        return Offer(service, operation, [step]);
    }

    /// <summary>Creates an atomic plan that callers see as an operation's definition describes it.</summary>
    internal static OperationPlan Offer(string service, OperationDefinition operation, IReadOnlyList<StepPlan> steps) => new()
    {
        Name = operation.OfferedName,
        Service = service,
        Summary = operation.Summary,
        Access = operation.Access,
        Parameters = operation.Parameters,
        Fields = operation.Fields,
        Refusals = operation.Refusals,
        Example = operation.Example,
        Consistency = Consistency.Atomic,
        Steps = steps,
    };

    /// <summary>Whether a plan has a single step that receives the client's arguments unchanged and whose answer is returned unchanged.</summary>
    internal static bool IsPlain(OperationPlan plan) =>
        plan is { Return: null, Steps: [{ CheckedWhen: null, Require: null, OnRefusal: RefusalRule.Stop } step] }
        && step.Arguments.Count == plan.Parameters.Count
        && step.Arguments.Select(static (expression, index) => expression is ArgumentExpression argument && argument.Index == index).All(static same => same);
}
