using System.Globalization;
using System.Text.Json;
using Csmr.Workflows.Events;

namespace Csmr.TaskHub.Work;

/// <summary>Names a turn or a task.</summary>
internal readonly record struct WorkId(string Instance, long Number)
{
    public static WorkId Read(JsonElement json) => new(json.FindText("instance")!, json.FindNumber("number")!.Value);
}

/// <summary>Names one take of some work. Its text is the completion token, so any gateway can take the completion.</summary>
internal readonly record struct WorkToken(WorkId Id, long Take)
{
    /// <summary>Returns null if the text is no token.</summary>
    public static WorkToken? Parse(string text) =>
        text.Split(':', 3) is [var number, var take, { Length: > 0 } instance] && IsNumber(number, out var first)
            && IsNumber(take, out var second)
            ? new WorkToken(new WorkId(instance, first), second)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Id.Number}:{Take}:{Id.Instance}");

    private static bool IsNumber(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}

/// <summary>A turn or a task that this hub has taken, as the machine has described it.</summary>
internal sealed class TakenWork(JsonElement json)
{
    public WorkToken Token { get; } = new(WorkId.Read(json), json.FindNumber("token")!.Value);

    public WorkId Id => Token.Id;

    public WorkType Type { get; } = WorkType.Read(json);

    public TimeSpan Lease { get; } = TimeSpan.FromMilliseconds(json.FindNumber("leaseMs")!.Value);

    /// <summary>The longest time of an activity; null for no limit.</summary>
    public TimeSpan? ActivityMax { get; } = json.FindNumber("activityMsMax") is { } ms ? TimeSpan.FromMilliseconds(ms) : null;

    public long Execution => json.FindNumber("execution")!.Value;

    /// <summary>The type of the instance's turns.</summary>
    public WorkType TurnType => new(WorkKind.Turn, json.FindText("workflow")!, json.FindText("workflowVersion")!);

    /// <summary>For a task: the action that has asked for it.</summary>
    public WorkflowEvent Task => WorkflowEvent.Read(json.Find("task"));

    /// <summary>For a turn: its first event, and those that have arrived.</summary>
    public IEnumerable<WorkflowEvent> NewEvents =>
        json.Find("events").ListItems().Select(WorkflowEvent.Read).Prepend(new(EventTypes.Turn) { AtMs = json.FindNumber("atMs") });

    /// <summary>For a turn: the history; null if it is too long to come with the turn.</summary>
    public IEnumerable<WorkflowEvent>? PastEvents =>
        json.Find("past") is { ValueKind: JsonValueKind.Array } past ? past.ListItems().Select(WorkflowEvent.Read) : null;

    /// <summary>For a turn: the number of events in the history.</summary>
    public long PastCount => json.FindNumber("pastCount")!.Value;

    public string? Span => json.FindText("span");
}
