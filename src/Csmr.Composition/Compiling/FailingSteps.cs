using Csmr.Composition.Methods;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Marks the steps whose fault rolls back the other steps (<see cref="StepPlan.MayFail"/>).</summary>
internal static class FailingSteps
{
    /// <summary>
    /// Marks the steps of users' machines. Built-in machines are trusted not to throw, so their calls save no state and wait for no votes.
    /// </summary>
    public static OperationPlan Mark(OperationPlan plan, CompilationContext context) =>
        plan is { RollsStepsBack: true, Access: OperationAccess.Update, Steps.Count: > 1 }
            ? plan with { Steps = [.. plan.Steps.Select(step => RunsCodeOfUser(step, context) ? step with { MayFail = true } : step)] }
            : plan;

    private static bool RunsCodeOfUser(StepPlan step, CompilationContext context) =>
        context.IsOfUser(step) && !EntitySteps.IsStore(step.Operation);
}
