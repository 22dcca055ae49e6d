using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>
/// Says which calls of an operation with <see cref="UndoRule.Undo"/> may be refused when there is something to roll back. Only their programs are undoable
/// (<see cref="CompositeProgram.IsUndoable"/>). All other calls make the same programs as an operation that keeps its steps.
/// </summary>
public static class UndoRules
{
    /// <summary>
    /// The steps that may run before the verdict in some call of an operation. The client's arguments, and values made of them alone, are taken to fit.
    /// </summary>
    /// <param name="plan">The operation.</param>
    /// <returns>For each step whether it may; all false if no call needs undo.</returns>
    public static IReadOnlyList<bool> FindFirstPhase(OperationPlan plan)
    {
        StepRisk[] risks = plan.RollsStepsBack ? [.. plan.Steps.Select(StepRisk.Of)] : [];
        if (!NeedUndo(risks))
        {
            return new bool[plan.Steps.Count];
        }

        OrderedStep[] steps = [.. plan.Steps.Zip(risks, static (step, risk) =>
            new OrderedStep(step.Arguments, step.CheckedWhen, risk.MayEnd) { Require = step.Require })];
        return StepOrder.FirstPhase(
            steps, StepOrder.Awaited(steps, isUndoable: true), (one, other) => plan.Steps[one].Router.Groups.Intersect(plan.Steps[other].Router.Groups).Any());
    }

    /// <summary>Makes the steps of an undoable program.</summary>
    /// <param name="plans">The plan of each step.</param>
    /// <param name="steps">The steps of the program that would keep them.</param>
    /// <param name="isMarked">Whether its steps with long results may end it (<see cref="LongResults"/>).</param>
    /// <returns>The steps; null if the call needs no undo.</returns>
    internal static ProgramStep[]? MakeUndoable(IReadOnlyList<StepPlan> plans, IReadOnlyList<ProgramStep> steps, bool isMarked)
    {
        var risks = new StepRisk[steps.Count];
        for (var i = 0; i < risks.Length; i++)
        {
            risks[i] = StepRisk.Of(plans[i], steps[i]);
        }

        if (!isMarked && !NeedUndo(risks))
        {
            return null;
        }

        var undoable = steps.Zip(risks, static (step, risk) => step with { MayBeRefused = risk.MayBeRefused });
        return [.. isMarked ? plans.Zip(undoable, LongResults.Mark) : undoable];
    }

    private static bool NeedUndo(ReadOnlySpan<StepRisk> risks)
    {
        var (hasWritten, mayHaveMissed) = (false, false);
        foreach (var risk in risks)
        {
            // An operation does not declare that it misses moved keys. So a program that keeps its steps does not wait for it before it writes.
            if (risk.IsRequired || (hasWritten && risk.MayEnd) || (mayHaveMissed && risk.Writes))
            {
                return true;
            }

            hasWritten |= risk.Writes;
            mayHaveMissed |= risk is { MayMissKeys: true, MayEnd: true };
        }

        return false;
    }
}
