using Csmr.Composition.Json;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>FS8: bounds the sum of a call's results, which its groups keep as their answers and its gateway collects.</summary>
/// <remarks>
/// One result has about a mebibyte at most, but a call has 64 steps. So each group gets an equal part of <see cref="BytesMax"/>, and does not
/// keep a long result that passes it. Before the verdict, the step is refused and the call is rolled back. The gateway sees to that: if a
/// call could pass the limit, it marks the steps as steps that may end it. An operation that keeps its steps has no verdict. Its step stays
/// executed, and ends with a fault instead of its result.
/// </remarks>
public static class LongResults
{
    /// <summary>The code of the refusal, and of the fault.</summary>
    public const string TooMuch = "step.too-much-to-answer";

    /// <summary>The bytes that the groups of a call share.</summary>
    public const int BytesMax = 16 << 20;

    /// <summary>The bytes of a list or record that a step builds from results. Each reference to a result repeats its bytes.</summary>
    internal const int ArgumentBytesMax = 4 << 20;

    /// <summary>The same for an answer, which has names and brackets beside the results.</summary>
    internal const int AnswerBytesMax = BytesMax + (1 << 20);

    // A group packs all its results into one answer.
    private const int GroupBytesMax = 8 << 20;

    private const int ShortBytesMax = 1024;

    private const string Advice = "Read less in one call.";
    private const string Dropped = $"The step was executed, but its result is dropped. {Advice}";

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

    /// <summary>Counts how often the answer of an operation refers to a text or to JSON of a step again.</summary>
    public static int CountRepeats(OperationPlan plan)
    {
        (int Step, int Field)[] referred =
        [
            .. (plan.Return ?? []).SelectMany(ExpressionExtensions.All).OfType<FieldExpression>()
                .Where(static field => field.Type.Carrier is ValueKind.String or ValueKind.Json)
                .Select(static field => (field.Step, field.Field)),
        ];
        return referred.Length - referred.Distinct().Count();
    }

    /// <summary>Whether the results of a group could pass its part. Other calls need no votes and no saved states.</summary>
    internal static bool NeedMarks(IReadOnlyList<StepPlan> plans, IReadOnlyList<ProgramStep> steps, int groups)
    {
        if (steps.Count <= GetPart(groups) >> 20 || PassedStates.FindOnlyMethod(steps) >= 0)
        {
            return false;
        }

        var counts = new int[groups];
        for (var at = 0; at < steps.Count; at++)
        {
            if (IsCounted(steps[at]) && MayBeLong(plans[at].Operation) && ++counts[steps[at].Group] > CountFree(steps[at], groups))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Lets a step with a long result end its call. Its rule for other refusals stays.</summary>
    internal static ProgramStep Mark(StepPlan plan, ProgramStep step) =>
        step.Ordering.MayEnd || !IsCounted(step) || !MayBeLong(plan.Operation) ? step
        : step.OnRefusal == RefusalRule.Stop ? step with { MayBeRefused = true }
        : step with { MayFail = true };

    /// <summary>Finds the refusal or fault that replaces the result of a step; null if the result stays.</summary>
    internal static Outcome? FindFailure(ProgramRun run, int step, Outcome? result)
    {
        var program = run.Program;

        // The call of one method has one result, in however many groups its entities are.
        if (program.MethodStep >= 0 || Measure(program.Steps[step], result) is not (> 0 and var bytes)
            || run.GetLevel?.Invoke() < Levels.BoundsResults)
        {
            return null;
        }

        // A gateway that sends the steps one by one holds the results of all groups.
        var isGateway = run.GetLevel is null;
        var count = 1;
        for (var other = 0; other < step; other++)
        {
            var isHeld = isGateway || program.Steps[other].Group == program.Steps[step].Group;
            var earlier = isHeld ? Measure(program.Steps[other], run.GetEnd(other)?.Outcome) : 0;
            bytes += earlier;
            count += Math.Sign(earlier);
        }

        var limit = isGateway ? BytesMax : GetPart(program.GroupCount);
        if (bytes <= limit || (!isGateway && count <= CountFree(program.Steps[step], program.GroupCount)))
        {
            return null;
        }

        var excess = $"The results {(isGateway ? "of the call" : "in its group")} have {bytes} bytes, and may have {limit}.";
        return program.IsFirstPhase(step) || !result!.IsDone
            ? Outcome.Refused(TooMuch, $"{excess} {Advice}")
            : Outcome.Fault(TooMuch, $"{excess} {Dropped}");
    }

    /// <summary>Makes a refusal of the fault of a read, because a read has changed nothing. Groups do not know which steps read.</summary>
    internal static StepEnd RefuseRead(in StepEnd end, OperationDefinition operation) =>
        end is { State: StepState.Faulted, Outcome.Code: TooMuch } && operation.Access == OperationAccess.Read
            ? StepEnd.Of(Outcome.Refused(TooMuch, end.Outcome.Message.Replace(Dropped, Advice, StringComparison.Ordinal)))
            : end;

    private static int GetPart(int groups) => Math.Min(GroupBytesMax, BytesMax / Math.Max(1, groups));

    /// <summary>
    /// Counts the long results that a group keeps whatever their bytes, because one may be a little longer than a mebibyte. An operation on
    /// a whole store has its own limit for the one result of each group.
    /// </summary>
    private static int CountFree(ProgramStep step, int groups) => Math.Max(GetPart(groups) >> 20, step.Store is null ? 0 : 1);

    // Moves and deliveries have their own limits.
    private static bool IsCounted(ProgramStep step) => step.PassesStates || step.Operation is not ['$' or '#', ..];

    private static bool MayBeLong(FieldDefinition field) => field.Type.Carrier switch
    {
        ValueKind.String => true,
        ValueKind.Json => field.Schema != NullSchema && (field.Type.Fields.Count == 0 || field.Type.Fields.Any(MayBeLong)),
        _ => false,
    };

    /// <summary>Returns the bytes of a long result, and 0 for a short one. The states that a step passes on have their own limit.</summary>
    private static long Measure(ProgramStep step, Outcome? outcome)
    {
        if (outcome is null || !IsCounted(step))
        {
            return 0;
        }

        long bytes = outcome.Message.Length;
        foreach (var field in PassedStates.Hide(step, outcome).Fields)
        {
            bytes += field.Kind is ValueKind.String or ValueKind.Json ? ArgumentBounds.GetSize(field) : 0;
        }

        return bytes > ShortBytesMax ? bytes : 0;
    }
}
