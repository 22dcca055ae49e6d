using System.Text;
using Csmr.Machines;
using Csmr.Workflows.Events;

namespace Csmr.Workflows.Rules;

/// <summary>The refusals of the machine.</summary>
internal static class Refusals
{
    public static RefusalDefinition Exists { get; } = new("workflow.exists", "An instance has the id, and may not be replaced.");

    public static RefusalDefinition Missing { get; } = new("workflow.missing", "No instance has the id.");

    public static RefusalDefinition NotEnded { get; } = new("workflow.not-ended", "The instance has not ended.");

    public static RefusalDefinition TooLarge { get; } = new("workflow.too-large", "An event or the history would pass its limit.");

    public static RefusalDefinition Invalid { get; } = new("workflow.invalid", "An event or a status is wrong.");

    public static RefusalDefinition NotOpen { get; } = new("workflow.not-open", "The instance does not wait for this operation.");

    public static RefusalDefinition Repeated { get; } =
        new("workflow.repeated-action", "The history has an action with this number.") { Since = Replay.EndsWorkflows };

    public static RefusalDefinition NoRewind { get; } =
        new("workflow.no-rewind", "The instance has not failed, or a rewind might run an operation twice.") { Since = Replay.EndsWorkflows };

    public static Outcome Because(this RefusalDefinition refusal, string message) => Outcome.Refused(refusal.Code, message);

    public static Outcome Lacks(string key) =>
        Missing.Because($"There is no workflow '{key}'. It may have been purged, or not started yet.");

    /// <summary>Returns the refusal of an event that is past its limit; else null.</summary>
    public static Outcome? CheckSize(this Instance instance, WorkflowEvent one, byte[] json)
    {
        const int BytesMax = WorkflowSettings.EventBytesMax;
        if (json.Length <= BytesMax)
        {
            return null;
        }

        if (!instance.HasLevel10)
        {
            return TooLong(one, $"{json.Length} bytes as JSON", BytesMax);
        }

        // The event has its payload as a text. That doubles each quote, and makes six bytes of a control character.
        var bytes = (one with { Data = null }).ToJson().Length + Encoding.UTF8.GetByteCount(one.Data ?? "");
        if (bytes > BytesMax)
        {
            return TooLong(one, $"{bytes} bytes", BytesMax);
        }

        return json.Length > 2 * BytesMax ? TooLong(one, $"{json.Length} bytes with its escaped control characters", 2 * BytesMax) : null;
    }

    private static Outcome TooLong(WorkflowEvent one, string size, int bytesMax) => TooLarge.Because(
        $"The event '{one.Type}' has {size}, but at most {bytesMax} are allowed. Store large data elsewhere, and pass its key.");
}
