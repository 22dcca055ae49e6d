using Csmr.Composition.Json;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>FS8: bounds the sum of an atomic call's results, which its groups keep as their answers.</summary>
/// <remarks>
/// One result has about a mebibyte at most, but a call has 64 steps. So each group gets an equal part of <see cref="BytesMax"/>, and
/// refuses a further long result that passes it. That ends the call, so it must happen before the verdict, while all steps can be rolled
/// back. The gateway sees to that: it marks the steps of a call that could pass the limit as steps that may end it.
/// </remarks>
public static class LongResults
{
    /// <summary>The code of the refusal.</summary>
    public const string TooMuch = "step.too-much-to-answer";

    /// <summary>The bytes that the groups of a call share. The first long result of a group may be larger than its part.</summary>
    public const int BytesMax = 8 << 20;

    // A call with no more further results stays as cheap as it is: it needs no votes and no saved states.
    private const int UnmarkedMax = 4;

    private const int ShortBytesMax = 1024;

    private const string NullSchema = """{"type":"null"}""";

    /// <summary>Whether the result of an operation has a text or a list, beside the states that it passes on.</summary>
    public static bool MayBeLong(OperationDefinition operation)
    {
        var shown = !operation.PassesStates ? operation.Fields.Count : PassedStates.IsTaking(operation.Signature) ? 0 : 1;
        for (var field = 0; field < shown; field++)
        {
            if (MayBeLong(operation.Fields[field]))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether too many steps may follow a long result of their own group.</summary>
    internal static bool NeedMarks(IReadOnlyList<StepPlan> plans, IReadOnlyList<ProgramStep> steps)
    {
        if (steps.Count <= UnmarkedMax)
        {
            return false;
        }

        int[] groups = [.. steps.Where((step, at) => IsCounted(step) && MayBeLong(plans[at].Operation)).Select(static step => step.Group)];
        return groups.Length - groups.Distinct().Count() > UnmarkedMax;
    }

    /// <summary>Lets a step with a long result end its call. One that may be refused for other reasons keeps its rule for that.</summary>
    internal static ProgramStep Mark(StepPlan plan, ProgramStep step) =>
        IsCounted(step) && MayBeLong(plan.Operation) && step is { MayBeRefused: false, MayFail: false, Require: null }
            ? step with { MayBeRefused = true, OnRefusal = RefusalRule.Stop }
            : step;

    /// <summary>Finds the refusal that replaces the result of a step; null if the result stays.</summary>
    internal static Outcome? FindRefusal(ProgramRun run, int step, Outcome? result)
    {
        var steps = run.Program.Steps;
        if (!run.Program.IsFirstPhase(step) || !IsCounted(steps[step]) || run.GetLevel?.Invoke() < Levels.BoundsResults
            || Measure(result) is not (> 0 and var own))
        {
            return null;
        }

        var earlier = Enumerable.Range(0, step)
            .Where(other => steps[other].Group == steps[step].Group && IsCounted(steps[other]))
            .Sum(other => Measure(run.GetEnd(other)?.Outcome));
        var share = BytesMax / run.Program.GroupCount;
        return earlier == 0 || earlier + own <= share
            ? null
            : Outcome.Refused(TooMuch, $"The results in its group have {earlier + own} bytes, and may have {share}. Read less in one call.");
    }

    // Moves, deliveries and the states of entities have their own limits.
    private static bool IsCounted(ProgramStep step) => !step.PassesStates && step.Operation is not ['$' or '#', ..];

    private static bool MayBeLong(FieldDefinition field) => field.Type.Carrier switch
    {
        ValueKind.String => true,
        ValueKind.Json => field.Schema != NullSchema && (field.Type.Fields.Count == 0 || field.Type.Fields.Any(MayBeLong)),
        _ => false,
    };

    /// <summary>Returns the bytes of a long result, and 0 for a short one.</summary>
    private static long Measure(Outcome? outcome)
    {
        long bytes = outcome?.Message.Length ?? 0;
        foreach (var field in outcome is null ? [] : outcome.Fields)
        {
            bytes += field.Kind is ValueKind.String or ValueKind.Json ? ArgumentBounds.GetSize(field) : 0;
        }

        return bytes > ShortBytesMax ? bytes : 0;
    }
}
