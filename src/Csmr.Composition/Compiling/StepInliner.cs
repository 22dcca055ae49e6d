using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Steps that were inserted into a larger plan.</summary>
/// <param name="Steps">The steps, with their positions in the larger plan.</param>
/// <param name="Outputs">The answer of the inserted operation: one expression for each of its fields.</param>
internal sealed record InlinedSteps(IReadOnlyList<StepPlan> Steps, IReadOnlyList<Expression> Outputs)
{
    /// <summary>Gives the refusals of all steps a code, in the place of those that the inserted operation gives them.</summary>
    public InlinedSteps RefuseAs(string? code) =>
        code is null ? this : this with { Steps = [.. Steps.Select(step => step with { RefuseAs = code, HasUnnamedRequire = false })] };

    /// <summary>Lets each step check the arguments of the inserted operation, because any of them may be the first one that runs.</summary>
    public InlinedSteps Check(IReadOnlyList<CheckExpression> checks) =>
        checks.Count == 0 ? this : this with { Steps = [.. Steps.Select(step => step with { Checks = [.. checks, .. step.Checks] })] };
}

/// <summary>Inserts the steps of one plan into another, so that a plan has no nested operations.</summary>
internal static class StepInliner
{
    /// <summary>Inserts the steps of a plan.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="offset">The number of steps before them in the other plan.</param>
    /// <param name="guard">The condition for all of them; null for none.</param>
    /// <param name="argument">Replaces an argument of the plan.</param>
    /// <param name="id">Returns the new id of a step.</param>
    /// <param name="rule">The refusal rule for a plan with a single step; null to keep its own.</param>
    /// <returns>The steps.</returns>
    public static InlinedSteps Inline(
        OperationPlan plan, int offset, Expression? guard, Func<ArgumentExpression, Expression> argument, Func<string, string> id, RefusalRule? rule = null)
    {
        var isAnswered = rule == RefusalRule.Continue ? new EqualsExpression(new RefusalExpression(offset), ConstantExpression.Null) : null;
        var steps = plan.Steps
            .Select(step => step with
            {
                Id = id(step.Id),
                Arguments = [.. step.Arguments.Select(Placed)],
                When = Both(guard, step.When is null ? null : Placed(step.When)),
                Checks = [.. step.Checks.Select(check => check with { Source = Placed(check.Source) })],
                Require = step.Require is null ? null : Placed(step.Require),
                OnRefusal = rule ?? step.OnRefusal,
            })
            .ToArray();
        var outputs = plan.Return is null
            ? plan.Fields.Select((field, index) => (Expression)new FieldExpression(offset, index, field.Type))
            : plan.Return.Select(expression => Guarded(Both(guard, isAnswered), Placed(expression)));
        return new InlinedSteps(steps, [.. outputs]);

        Expression Placed(Expression expression) => expression.Replace(leaf => leaf switch
        {
            ArgumentExpression own => argument(own),
            FieldExpression field => field with { Step = field.Step + offset },
            RefusalExpression refusal => refusal with { Step = refusal.Step + offset },
            _ => leaf,
        });
    }

    /// <summary>Combines two conditions with <c>all</c>; null if both are null.</summary>
    public static Expression? Both(Expression? left, Expression? right) =>
        left is null || right is null ? left ?? right : new AllExpression([.. GetConditions(left), .. GetConditions(right)]);

    private static IEnumerable<Expression> GetConditions(Expression condition) => condition is AllExpression all ? all.Operands : [condition];

    // The fields of a skipped or refused step are always null, so they need no condition.
    private static Expression Guarded(Expression? guard, Expression expression) =>
        guard is null || expression is FieldExpression ? expression : new WhenExpression(guard, expression);
}
