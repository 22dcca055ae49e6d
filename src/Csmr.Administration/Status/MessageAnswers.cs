using System.Text.Json.Serialization;

namespace Csmr.Administration.Status;

/// <summary>The outboxes of a cluster.</summary>
/// <param name="Groups">The groups with entities.</param>
/// <param name="Failed">A page of the messages that are dead, or wait for a retry. If it was asked for, a page of waiting ones.</param>
/// <param name="Next">The value of <c>after</c> for the next page; null on the last one.</param>
public sealed record MessagesAnswer(
    [property: JsonRequired] IReadOnlyList<GroupMessages> Groups,
    [property: JsonRequired] IReadOnlyList<ListedMessage> Failed,
    string? Next);

/// <summary>The numbers of a group's messages, or why the group has not told them.</summary>
public sealed record GroupMessages(string Group, long? Waiting, long? Dead, string? Problem)
{
    /// <summary>The services of a shared group; null for another one.</summary>
    public IReadOnlyList<string>? Services { get; init; }
}

/// <summary>A message that has failed. <c>Service</c>, <c>Key</c> and <c>Number</c> name it at its sender.</summary>
/// <param name="Method">Null for a job.</param>
/// <param name="Body">The beginning of the JSON of its arguments, or of the job.</param>
public sealed record ListedMessage(
    string Service, string Key, long Number, string ToMachine, string ToKey, string? Method, string Body,
    long SentAtMs, long Attempts, string Reason, bool Dead);

/// <summary>The number of dead messages that were sent again, or dropped.</summary>
public sealed record MessageCountAnswer([property: JsonRequired] long Count);
