using Csmr.Composition.Json;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>FS8: bounds the sum of an atomic call's results, which its groups keep as their answers.</summary>
/// <remarks>
/// One result has about a mebibyte at most, but a call has 64 steps. So each group gets an equal part of <see cref="BytesMax"/>, and
/// refuses further steps when the earlier ones have filled it. It may refuse only a step that says so, because the other steps may have
/// written for good by then. So the gateway marks the steps of a call that could pass the limit, and that makes the call undoable.
/// </remarks>
public static class LongResults
{
    /// <summary>The code of the refusal.</summary>
    public const string TooMuch = "step.too-much-to-answer";

    /// <summary>The bytes that the groups of a call share. Each group may add one result to its part.</summary>
    public const int BytesMax = 8 << 20;

    // A call with no more further results stays as cheap as it is: it needs no votes and no saved states.
    private const int UnmarkedMax = 4;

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

    /// <summary>Whether a step is one of the caller's. Moves, deliveries and the states of entities have their own limits.</summary>
    internal static bool IsCounted(ProgramStep step) => !step.PassesStates && step.Operation is not ['$' or '#', ..];

    /// <summary>Finds the refusal of a step; null if it may run.</summary>
    internal static Outcome? FindRefusal(ProgramRun run, int step)
    {
        var steps = run.Program.Steps;
        if (!(steps[step].MayBeRefused || steps[step].MayFail) || !IsCounted(steps[step]) || run.GetLevel?.Invoke() < Levels.BoundsResults)
        {
            return null;
        }

        var bytes = 0L;
        for (var earlier = 0; earlier < step; earlier++)
        {
            if (steps[earlier].Group == steps[step].Group && IsCounted(steps[earlier]) && run.GetEnd(earlier)?.Outcome is { } outcome)
            {
                bytes += Measure(outcome);
            }
        }

        var share = BytesMax / run.Program.GroupCount;
        return bytes <= share
            ? null
            : Outcome.Refused(TooMuch, $"The earlier results in its group have {bytes} bytes, and may have {share}. Read less in one call.");
    }

    private static bool MayBeLong(FieldDefinition field) => field.Type.Carrier switch
    {
        ValueKind.String => true,
        ValueKind.Json => field.Schema != NullSchema && (field.Type.Fields.Count == 0 || field.Type.Fields.Any(MayBeLong)),
        _ => false,
    };

    private static long Measure(Outcome outcome)
    {
        long bytes = outcome.Message.Length;
        foreach (var field in outcome.Fields)
        {
            bytes += field.Kind is ValueKind.String or ValueKind.Json ? ArgumentBounds.GetSize(field) : 0;
        }

        return bytes;
    }
}
