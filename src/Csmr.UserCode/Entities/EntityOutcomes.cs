using Csmr.Comparing;
using Csmr.Composition.Json;
using Csmr.Composition.Methods;
using Csmr.Entities;
using Csmr.UserCode.Counting;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>The answers, refusals and faults that the platform gives for an entity.</summary>
internal static class EntityOutcomes
{
    /// <summary>The most bytes of an entity's JSON, with its later calls. Each call reads and writes all of them.</summary>
    public const int BytesMax = 1 << 20;

    public const string InvalidArgument = "entity.invalid-argument";

    private const string TooLarge = EntitySteps.TooLarge;

    // No result can say that nothing has changed, because 'false' may be the new state. So a second value, which no field names, says it.
    public static Outcome Answer(Value result, bool hasChanged) => hasChanged ? Outcome.Done(result) : Outcome.Done(result, Value.Null);

    public static bool IsUnchanged(Outcome answer) => answer.Fields.Length > 1;

    // With a possible refusal, an atomic operation rolls its other steps back if this one fails.
    public static IEnumerable<RefusalDefinition> ListRefusals(bool isRead) => new RefusalDefinition[]
    {
        new(InvalidArgument, "An argument that another step has computed does not fit the method."),
        new(TooLarge, "The entity would have more than 1 MiB."),
    }.Take(isRead ? 1 : 2);

    public static RefusalDefinition UnknownKey { get; } = new(CreatesAttribute.NotFound, "No entity has this key.");

    public static Outcome NotFound(string entity, string key) => Outcome.Refused(UnknownKey.Code, $"There is no {entity} '{key}'.");

    public static Outcome RefuseArgument(string flaw) => Outcome.Refused(InvalidArgument, flaw);

    /// <summary>Returns null if the entity fits.</summary>
    public static Outcome? RefuseSize(EntityBytes state, LaterCall[] laterCalls)
    {
        var bytes = CountBytes(state, laterCalls);
        return bytes > BytesMax
            ? Outcome.Refused(TooLarge, $"The entity would have {bytes} bytes, and may have {BytesMax}. Spread its data over more keys.")
            : null;
    }

    public static Outcome RefuseSize(string reason) => Outcome.Refused(TooLarge, reason);

    /// <summary>FS4: a group counts an answer only when it has it, so it keeps none that is larger than an entity.</summary>
    public static bool IsTooLongToKeep(Value answer) =>
        answer.Kind is ValueKind.String or ValueKind.Json && ArgumentBounds.GetSize(answer) > BytesMax;

    public static Outcome RefuseKeeping(string method) => Outcome.Refused(
        TooLarge,
        $"The result of {method} has more than {BytesMax} bytes. Nothing was changed. "
        + "Return the data in pages. A [Read] method that is called by itself may return four times as much.");

    public static long CountBytes(EntityBytes state, LaterCall[] laterCalls) =>
        state.Json.Length + state.Notes.Length + laterCalls.Sum(static later => later.Bytes);

    public static Outcome MeetsLimit(Limit limit, string method, MeterLimits limits) => limit switch
    {
        Limit.Steps => Outcome.Fault(
            "entity.too-long",
            $"{method} needs more than {limits.Steps} steps. Nothing was changed. "
            + "Look for a loop that does not end, or raise StepsMax of [Entity]."),
        Limit.Size => Outcome.Fault(
            "entity.too-much-memory",
            $"{method} makes an array, a text or a collection of more than {limits.Bytes} bytes. Nothing was changed. "
            + "Limit its size, or raise BytesMax of [Entity]."),
        Limit.Output => Outcome.Refused(
            TooLarge, $"The result or the state of {method} has more than {limits.OutputBytes} bytes. Return the data in pages."),
        _ => Outcome.Fault(
            "entity.too-deep",
            $"{method} nests more than {MeterLimits.DepthMax} calls, or fills its stack. Nothing was changed. "
            + "Look for a recursion that does not end."),
    };

    public static Outcome Unreadable(string flaw) => Outcome.Fault(
        "entity.unreadable",
        $"Nothing was changed, because {flaw}. Go back to the earlier build, or give the member its earlier type or another name.");

    public static Outcome LosesValue(ValueLoss loss) => Outcome.Fault("entity.loses-value", $"{loss} Nothing was changed.");

    public static Outcome ReadHasChanged(string method) => Outcome.Fault(
        "entity.read-changes", $"{method} has [Read], but changes the state. Nothing was stored. Remove [Read], or the change.");
}
