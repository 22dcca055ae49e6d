using System.Security.Cryptography;
using System.Text;
using Csmr.Workflows.Events;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.TaskHub.Protocol;

/// <summary>Converts single values between the protocol of Durable Task and the machine.</summary>
internal static class Values
{
    // Each inner failure is one level of JSON, and a gateway takes 64.
    private const int InnerFailuresMax = 16;
    private const int NanosPerMs = 1_000_000;

    private static readonly JsonParser Parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    private static readonly OrchestrationStatus[] Statuses =
    [
        OrchestrationStatus.Pending, OrchestrationStatus.Running, OrchestrationStatus.Suspended, OrchestrationStatus.Completed,
        OrchestrationStatus.Failed, OrchestrationStatus.Terminated, OrchestrationStatus.Canceled,
    ];

    public static OrchestrationStatus ToProtocol(this WorkflowStatus status) => Statuses[(int)status];

    /// <summary>Returns null for <c>ContinuedAsNew</c>, which no instance has here.</summary>
    public static WorkflowStatus? ToMachine(this OrchestrationStatus status) =>
        Array.IndexOf(Statuses, status) is >= 0 and var at ? (WorkflowStatus)at : null;

    public static List<WorkflowStatus> ToMachine(this IEnumerable<OrchestrationStatus> statuses) =>
        [.. statuses.Select(static status => status.ToMachine()).OfType<WorkflowStatus>()];

    public static Timestamp? ToTime(long? ms) => ms is { } given
        ? Timestamp.FromDateTimeOffset(DateTimeOffset.FromUnixTimeMilliseconds(
            Math.Clamp(given, DateTimeOffset.MinValue.ToUnixTimeMilliseconds(), DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())))
        : null;

    public static long? ToMs(this Timestamp? time) => time is null ? null : (time.Seconds * 1000) + (time.Nanos / NanosPerMs);

    /// <summary>Rounds up, so that nothing happens before its time.</summary>
    public static long? ToDueMs(this Timestamp? time) => time.ToMs() + (time?.Nanos % NanosPerMs > 0 ? 1 : 0);

    /// <summary>The SDK for JavaScript makes the ids of children from this. Instances in two groups may have one number.</summary>
    public static string ToExecutionId(string instance, long? execution) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(FormattableString.Invariant($"{execution} {instance}"))), 0, 16);

    public static OrchestrationInstance ToInstance(string id, long? execution) =>
        new() { InstanceId = id, ExecutionId = ToExecutionId(id, execution) };

    public static TraceContext? ToTrace(WorkflowEvent one) =>
        one.Trace is null ? null : new() { TraceParent = one.Trace, TraceState = one.TraceState };

    public static WorkflowEvent With(this WorkflowEvent one, IDictionary<string, string> tags, TraceContext? trace) => one with
    {
        Tags = tags.Count == 0 ? null
            : tags.Aggregate(new JsonBuilder().BeginObject(), static (json, tag) => json.Add(tag.Key, tag.Value)).EndObject().ToUtf8(),
        Trace = trace is { TraceParent.Length: > 0 } ? trace.TraceParent : null,
        TraceState = trace?.TraceState,
    };

    public static Dictionary<string, string> ToTags(byte[]? json) =>
        json is null ? []
            : JsonMembers.Parse(json).EnumerateObject().ToDictionary(static tag => tag.Name, static tag => tag.Value.ToText() ?? "");

    public static byte[]? ToJson(TaskFailureDetails? failure)
    {
        var last = failure;
        for (var depth = 0; depth < InnerFailuresMax; depth++)
        {
            last = last?.InnerFailure;
        }

        last?.InnerFailure = null;
        return failure is null ? null : Encoding.UTF8.GetBytes(JsonFormatter.Default.Format(failure));
    }

    public static TaskFailureDetails? ToFailure(byte[]? json) =>
        json is null ? null : Parse<TaskFailureDetails>(Encoding.UTF8.GetString(json));

    public static T Parse<T>(string json)
        where T : IMessage, new() => Parser.Parse<T>(json);
}
