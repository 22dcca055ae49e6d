using System.Text.Json;

namespace Csmr.Workflows.Events;

/// <summary>Something that happens to an instance, or that it does. Histories, messages and arguments have it as a JSON object.</summary>
/// <param name="Type">One of <see cref="EventTypes"/>.</param>
internal sealed record WorkflowEvent(string Type)
{
    /// <summary>The group's time. The machine sets it.</summary>
    public long? AtMs { get; init; }

    /// <summary>
    /// The number that the workflow's code gave a task, timer, child or sent event. A child's start has its parent's number.
    /// </summary>
    public long? Id { get; init; }

    public string? Name { get; init; }

    public string? Version { get; init; }

    /// <summary>The input, result or payload as the SDK has written it. Usually it is JSON.</summary>
    public string? Data { get; init; }

    /// <summary>
    /// The other instance: the child, the receiver of an event, or the parent that starts or terminates this one. A raised event has it only
    /// if the instance has sent it to itself.
    /// </summary>
    public string? Instance { get; init; }

    /// <summary>Between a parent and its child: the execution of the parent.</summary>
    public long? Execution { get; init; }

    public string? ParentName { get; init; }

    /// <summary>The time of a timer, or of a start that must wait.</summary>
    public long? DueMs { get; init; }

    /// <summary>How an instance has ended.</summary>
    public WorkflowStatus? Status { get; init; }

    public bool IsRecursive { get; init; }

    /// <summary>For the result of a child: whether its descendants may still run.</summary>
    public bool LeavesChildren { get; init; }

    /// <summary>Whether a rewind has taken it back. Workers do not get it.</summary>
    public bool IsUndone { get; init; }

    /// <summary>Whether the next turn tries out a rewind that concerns it. Workers do not get it meanwhile.</summary>
    public bool IsOnTrial { get; init; }

    /// <summary>A JSON object with <c>errorType</c>, <c>errorMessage</c> and more, as the protocol of Durable Task has it.</summary>
    public byte[]? Failure { get; init; }

    /// <summary>A JSON object of texts.</summary>
    public byte[]? Tags { get; init; }

    /// <summary>The place in a trace, as in the header <c>traceparent</c>.</summary>
    public string? Trace { get; init; }

    public string? TraceState { get; init; }

    public static WorkflowEvent Read(ReadOnlySpan<byte> json) => Read(JsonMembers.Parse(json));

    public static WorkflowEvent Read(JsonElement json) => new(json.FindText("type") ?? "")
    {
        AtMs = json.FindNumber("atMs"),
        Id = json.FindNumber("id"),
        Name = json.FindText("name"),
        Version = json.FindText("version"),
        Data = json.FindText("data"),
        Instance = json.FindText("instance"),
        Execution = json.FindNumber("execution"),
        ParentName = json.FindText("parentName"),
        DueMs = json.FindNumber("dueMs"),
        Status = json.FindText("status") is { } status ? WorkflowStatuses.Find(status) : null,
        IsRecursive = json.IsSet("recursive"),
        LeavesChildren = json.IsSet("leavesChildren"),
        IsUndone = json.IsSet("undone"),
        IsOnTrial = json.IsSet("onTrial"),
        Failure = json.FindObject("failure"),
        Tags = json.FindObject("tags"),
        Trace = json.FindText("trace"),
        TraceState = json.FindText("traceState"),
    };

    /// <summary>Makes a <see cref="Failure"/>.</summary>
    /// <param name="isFinal">Whether a workflow's policy must not retry the task.</param>
    public static byte[] Fail(string code, string message, bool isFinal = true) =>
        new JsonBuilder().BeginObject().Add("errorType", code).Add("errorMessage", message).Add("isNonRetriable", isFinal)
            .EndObject().ToUtf8();

    public byte[] ToJson() => new JsonBuilder().BeginObject()
        .Add("type", Type)
        .Add("atMs", AtMs)
        .Add("id", Id)
        .Add("name", Name)
        .Add("version", Version)
        .Add("data", Data)
        .Add("instance", Instance)
        .Add("execution", Execution)
        .Add("parentName", ParentName)
        .Add("dueMs", DueMs)
        .Add("status", Status?.ToName())
        .Add("recursive", IsRecursive)
        .Add("leavesChildren", LeavesChildren)
        .Add("undone", IsUndone)
        .Add("onTrial", IsOnTrial)
        .Add("failure", Failure)
        .Add("tags", Tags)
        .Add("trace", Trace)
        .Add("traceState", TraceState)
        .EndObject().ToUtf8();
}
