using System.Text.Json.Serialization;

namespace Csmr.Administration.Status;

/// <summary>A page of the instances of workflows.</summary>
/// <param name="Counts">The number of all instances in each status.</param>
/// <param name="Ready">The work that waits for a worker, the oldest first.</param>
/// <param name="Instances">The page, without payloads and failures.</param>
/// <param name="Next">The value of <c>from</c> for the next page; null on the last one.</param>
public sealed record WorkflowsAnswer(
    [property: JsonRequired] IReadOnlyDictionary<string, long> Counts,
    [property: JsonRequired] IReadOnlyList<ReadyWork> Ready,
    [property: JsonRequired] IReadOnlyList<ListedWorkflow> Instances,
    string? Next)
{
    /// <summary>Null if no work is stuck.</summary>
    public StuckWork? Stuck { get; init; }
}

/// <summary>The work that two or more takes have left without a result: its number, and the oldest of it.</summary>
public sealed record StuckWork(long Count, IReadOnlyList<OpenWork> Oldest);

/// <summary>A turn or a task that has no result yet.</summary>
/// <param name="Id">The number of a task in the history.</param>
/// <param name="State"><c>ready</c>, <c>running</c> or <c>paused</c>.</param>
/// <param name="SinceMs">The group's time at which it became ready for the first time.</param>
/// <param name="NextAtMs">The end of its pause.</param>
/// <param name="FailedTakes">How many of its takes have ended without a result.</param>
/// <param name="Reason">Why the last of these has ended.</param>
public sealed record OpenWork(
    string Instance, string Kind, string Name, string Version, long? Id, string State, long SinceMs, long? NextAtMs, long Takes,
    long FailedTakes, string? Reason);

/// <summary>Work of one type that waits. <c>Kind</c> is <c>workflow</c>, <c>activity</c> or <c>operation</c>.</summary>
/// <param name="SinceMs">The group's time at which the oldest one became ready.</param>
public sealed record ReadyWork(string Kind, string Name, string Version, long Count, long SinceMs);

/// <summary>An instance. Its payloads are texts, as the SDK has written them.</summary>
public sealed record ListedWorkflow(
    string Key, string Name, string? Version, string Status, long CreatedAtMs, long UpdatedAtMs, long? StartAtMs, string? Parent,
    IReadOnlyDictionary<string, string>? Tags, string? Input, string? Output, string? CustomStatus, WorkflowFailure? Failure);

/// <summary>An exception, as the protocol of Durable Task has it.</summary>
public sealed record WorkflowFailure(string? ErrorType, string? ErrorMessage, string? StackTrace, WorkflowFailure? InnerFailure);

/// <summary>An instance with a page of its history.</summary>
/// <param name="Next">The value of <c>from</c> for the next page; null on the last one.</param>
public sealed record WorkflowAnswer(
    [property: JsonRequired] ListedWorkflow Instance, [property: JsonRequired] IReadOnlyList<WorkflowStep> Events, long? Next)
{
    /// <summary>Up to 100 of its turn and its tasks; null if it has none.</summary>
    public IReadOnlyList<OpenWork>? Work { get; init; }
}

/// <summary>An event of a history.</summary>
/// <param name="Id">The number that joins an activity, timer or child with its result.</param>
/// <param name="Instance">The other instance: a child, the parent, or the receiver of an event.</param>
public sealed record WorkflowStep(
    string Type, long? AtMs, long? Id, string? Name, string? Data, string? Instance, long? DueMs, string? Status, WorkflowFailure? Failure)
{
    /// <summary>True if a rewind has taken it back; else null.</summary>
    public bool? Undone { get; init; }
}

/// <summary>One round of a purge by a filter.</summary>
/// <param name="Kept">One sentence for each instance that fits, but stays because of its descendants.</param>
/// <param name="Next">The value of <c>from</c> for the next round; null after the last one.</param>
public sealed record WorkflowPurgeAnswer(
    [property: JsonRequired] long Purged, [property: JsonRequired] IReadOnlyList<string> Kept, string? Next);

/// <summary>The settings that an operator can change while the service runs.</summary>
public sealed record WorkflowSettingsAnswer([property: JsonRequired] long KeepSeconds, [property: JsonRequired] long HistoryBytesMax);

/// <summary>Whether an operator's request has changed an instance.</summary>
public sealed record WorkflowChangeAnswer([property: JsonRequired] bool Changed);

/// <summary>The number of failed instances, and that of the steps that no worker takes. <c>Work</c> has their oldest types.</summary>
public sealed record WorkflowTrouble(long Failed, long Untaken, IReadOnlyList<ReadyWork> Work)
{
    /// <summary>Null if no work is stuck. It has no ids and no reasons, because everybody who sees the status gets it.</summary>
    public StuckWork? Stuck { get; init; }
}
