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

    public static Outcome Because(this RefusalDefinition refusal, string message) => Outcome.Refused(refusal.Code, message);

    public static Outcome Lacks(string key) =>
        Missing.Because($"There is no workflow '{key}'. It may have been purged, or not started yet.");

    /// <summary>Returns the refusal of an event that is past its limit; else null.</summary>
    public static Outcome? CheckSize(WorkflowEvent one, byte[] json) => json.Length <= WorkflowSettings.EventBytesMax ? null
        : TooLarge.Because(
            $"The event '{one.Type}' has {json.Length} bytes as JSON, but at most {WorkflowSettings.EventBytesMax} are allowed. "
            + "Store large data elsewhere, and pass its key.");
}
