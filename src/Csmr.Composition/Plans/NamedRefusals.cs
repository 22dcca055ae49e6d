using Csmr.Composition.Programs;

namespace Csmr.Composition.Plans;

/// <summary>
/// The codes that steps give their refusals with <c>refuseAs</c>. The gateway replaces the code of a group, so programs and kept answers do
/// not depend on the names.
/// </summary>
public static class NamedRefusals
{
    // These refusals say nothing about the caller's business, and callers must be able to tell them from a named one.
    private static readonly string[] OfPlatform =
        [ProgramRun.InvalidArgument, ProgramRun.Overflow, "step.too-much-to-save", LongResults.TooMuch, "keys-moved"];

    /// <summary>Returns the code that the caller gets.</summary>
    /// <param name="step">The step; null if no step has the outcome.</param>
    /// <param name="failed">Its refusal or fault.</param>
    /// <returns>The code.</returns>
    public static string GetCode(StepPlan? step, Outcome failed) =>
        step is { RefuseAs: { } name } && failed.Kind == OutcomeKind.Refused && !OfPlatform.Contains(failed.Code)
        && !(step.HasUnnamedRequire && failed.Code == ProgramRun.NotMet)
            ? name
            : failed.Code;

    /// <summary>Returns the value of <c>$step.refusal</c>: the code that a caller would get.</summary>
    internal static Expression GetExpression(StepPlan step, RefusalExpression refusal) => step.RefuseAs is not { } name
        ? refusal
        : new FirstExpression(
        [
            new WhenExpression(new AnyExpression([.. OfPlatform.Select(code => new EqualsExpression(refusal, Text(code)))]), refusal),
            new WhenExpression(new NotExpression(new EqualsExpression(refusal, ConstantExpression.Null)), Text(name)),
        ]);

    /// <summary>Lists the refusals that can end an operation.</summary>
    internal static RefusalDefinition[] Declare(IReadOnlyList<StepPlan> steps)
    {
        StepPlan[] ending = [.. steps.Where(static step => step.OnRefusal == RefusalRule.Stop)];
        var named = ending.Where(static step => step is { RefuseAs: not null, Item: <= 1 })
            .GroupBy(static step => step.RefuseAs!, static step => step.Item == 0 ? $"'{step.Id}'" : $"'{step.Id}' or a later item")
            .Select(static same => new RefusalDefinition(same.Key, $"Step {string.Join(" or ", same)} was refused."));
        var others = ending.Where(static step => step.RefuseAs is null).SelectMany(static step => step.Operation.Refusals);
        return [.. named.Concat(others).DistinctBy(static refusal => refusal.Code)];
    }

    private static ConstantExpression Text(string text) => new(Value.Of(text), ValueType.String);
}
