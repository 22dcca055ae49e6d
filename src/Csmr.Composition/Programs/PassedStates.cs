using Csmr.Composition.Json;
using Csmr.Composition.Methods;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>The rules for the states of entities that steps pass to each other (<see cref="ProgramStep.PassesStates"/>).</summary>
public static class PassedStates
{
    /// <summary>OP3: returns a step's outcome as gateways get it, and as its group keeps it for retries.</summary>
    public static Outcome Hide(ProgramStep step, Outcome outcome) =>
        step.PassesStates && outcome is { IsDone: true, Fields.Length: > 1 } ? Outcome.Done(outcome.Fields[0]) : outcome;

    /// <summary>Finds the step that runs a method, if all others only take or store its entities; else -1.</summary>
    internal static int FindOnlyMethod(IReadOnlyList<ProgramStep> steps)
    {
        var method = -1;
        for (var i = 0; i < steps.Count; i++)
        {
            var step = steps[i];
            var fits = method < 0 ? step.PassesStates : step is { MayBeRefused: false, MayFail: false } && IsStore(step);
            if (!fits || step is not { NamesItsState: true, When: null, Require: null })
            {
                return -1;
            }

            method = method < 0 && !IsTaking(step.Operation) ? i : method;
        }

        return method;
    }

    /// <summary>Whether an argument is such a state. Its bytes are no JSON, so the bounds of JSON do not count.</summary>
    internal static bool IsState(CompositeProgram program, Expression argument) =>
        argument is FieldExpression { Field: > 0 } field && program.Steps[field.Step].PassesStates;

    /// <summary>OP6: whether a step's group has passed on too many bytes already. So a large call ends before it fills the logs.</summary>
    internal static bool AreTooMany(ProgramRun run, int step)
    {
        var steps = run.Program.Steps;
        var bytes = 0L;
        for (var earlier = 0; steps[step].PassesStates && earlier < step; earlier++)
        {
            if (steps[earlier].PassesStates && steps[earlier].Group == steps[step].Group
                && run.GetEnd(earlier)?.Outcome is { IsDone: true, Fields: [_, .. var states] })
            {
                foreach (var state in states)
                {
                    bytes += ArgumentBounds.GetSize(state);
                }
            }
        }

        return bytes > EntitySteps.BytesMax;
    }

    internal static bool IsTaking(string? signature) => signature == EntitySteps.Take.Signature || signature == EntitySteps.Look.Signature;

    private static bool IsStore(ProgramStep step) => step.Operation == EntitySteps.Store.Signature;
}
