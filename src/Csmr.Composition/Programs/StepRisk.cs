using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>
/// How a step can end an operation that rolls back its steps. <see cref="ProgramStep.MayBeRefused"/> is more careful in programs that keep their steps: there every computed JSON value may
/// be too large.
/// </summary>
internal readonly record struct StepRisk
{
    /// <summary>Whether the step may be refused, apart from its own condition.</summary>
    public bool MayBeRefused { get; private init; }

    /// <summary>Whether the step may be refused because keys were moved to other groups.</summary>
    public bool MayMissKeys { get; private init; }

    /// <summary>Whether the step requires a condition.</summary>
    public bool IsRequired { get; private init; }

    /// <summary>Whether the step may end the operation.</summary>
    public bool MayEnd { get; private init; }

    /// <summary>Whether the step may change state.</summary>
    public bool Writes { get; private init; }

    /// <summary>Judges a step of a program.</summary>
    /// <param name="plan">Its plan.</param>
    /// <param name="step">The step.</param>
    /// <returns>The risk.</returns>
    public static StepRisk Of(StepPlan plan, ProgramStep step) => Of(plan, step.Arguments, step.When, step.Require);

    /// <summary>Judges a step for all calls of its operation. The client's arguments, and values made of them alone, are taken to fit.</summary>
    /// <param name="plan">The step.</param>
    /// <returns>The risk.</returns>
    public static StepRisk Of(StepPlan plan)
    {
        var arguments = plan.Arguments.Zip(
            plan.Operation.Parameters, static (value, parameter) => new ProgramArgument(value, value.IsKnownAtStart() ? null : parameter));
        return Of(plan, [.. arguments], plan.CheckedWhen, plan.Require);
    }

    private static StepRisk Of(StepPlan plan, IReadOnlyList<ProgramArgument> arguments, Expression? when, Expression? require)
    {
        var mayMissKeys = plan.HasMovableKeys && !NamesOneKey(plan.Operation, arguments);
        var mayBeRefused = mayMissKeys
            || when?.MayRefuse() == true
            || arguments.Any(static argument =>
                argument.Parameter is { IsState: false } parameter && MayNotFit(parameter, argument.Expression))
            || MayDecline(plan, arguments);
        return new StepRisk
        {
            MayBeRefused = mayBeRefused,
            MayMissKeys = mayMissKeys,
            IsRequired = require is not null,
            MayEnd = plan.MayFail || (plan.OnRefusal == RefusalRule.Stop && (mayBeRefused || require is not null)),
            Writes = plan.Operation.Access == OperationAccess.Update,
        };
    }

    private static bool NamesOneKey(OperationDefinition operation, IReadOnlyList<ProgramArgument> arguments) =>
        operation.KeyParameters is [var only] && operation.IndexOf(only) is var index && index < arguments.Count
        && arguments[index].Expression is not ConstantExpression { Constant.IsNull: true } && arguments[index].Expression.IsKnownAtStart();

    // A constant has a parameter only if it does not fit.
    private static bool MayNotFit(ParameterDefinition parameter, Expression expression) =>
        expression is ConstantExpression || expression.MayRefuse() || ExpressionSize.MayExceed(parameter, expression);

    /// <summary>Whether the machine may answer a refusal that its operation declares.</summary>
    private static bool MayDecline(StepPlan plan, IReadOnlyList<ProgramArgument> arguments)
    {
        var since = arguments.Count == 0 ? plan.Operation.Since : Math.Max(plan.Operation.Since, plan.Operation.Parameters[arguments.Count - 1].Since);
        return plan.Refusals.Any(refusal => refusal.Since <= since
            && (refusal.Argument < 0 || (refusal.Argument < arguments.Count && !ExpressionSize.IsWithin(arguments[refusal.Argument].Expression, refusal.BytesMax))));
    }
}
