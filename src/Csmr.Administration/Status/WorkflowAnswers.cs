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
    string? Next);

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
    [property: JsonRequired] ListedWorkflow Instance, [property: JsonRequired] IReadOnlyList<WorkflowStep> Events, long? Next);

/// <summary>An event of a history.</summary>
/// <param name="Id">The number that joins an activity, timer or child with its result.</param>
/// <param name="Instance">The other instance: a child, the parent, or the receiver of an event.</param>
public sealed record WorkflowStep(
    string Type, long? AtMs, long? Id, string? Name, string? Data, string? Instance, long? DueMs, string? Status, WorkflowFailure? Failure);

/// <summary>Whether an operator's request has changed an instance.</summary>
public sealed record WorkflowChangeAnswer([property: JsonRequired] bool Changed);

/// <summary>The number of failed instances, and that of the steps that no worker takes. <c>Work</c> has their oldest types.</summary>
public sealed record WorkflowTrouble(long Failed, long Untaken, IReadOnlyList<ReadyWork> Work);
