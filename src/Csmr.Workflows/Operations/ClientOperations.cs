using System.Text;
using Csmr.Machines;
using Csmr.Workflows.Events;
using Csmr.Workflows.Rules;
using static Csmr.Workflows.Operations.WorkflowOperation;

namespace Csmr.Workflows.Operations;

/// <summary>The operations that a manifest can expose, or call in its steps.</summary>
internal static class ClientOperations
{
    public const string Get = "get-workflow";
    public const string List = "list-workflows";
    public const string History = "workflow-history";
    public const string Purge = "purge-workflow";
    public const string Rewind = "rewind-workflow";

    private static readonly ParameterDefinition Name =
        ParameterDefinition.Key("name", "The name of the workflow.") with { Example = "\"Fulfil\"" };
    private static readonly ParameterDefinition Reason = Optional("reason", ValueType.String, "A note for the history.");
    private static readonly ParameterDefinition WithData =
        Optional("withData", ValueType.Bool, "Whether to answer the payloads and the failure.");

    private static readonly string InstanceExample =
        """{"key":"order-17","name":"Fulfil","status":"running","execution":1,"createdAtMs":1893456000000,"updatedAtMs":1893456000000}""";

    public static IEnumerable<WorkflowOperation> All => [.. Updates, .. Reads];

    private static WorkflowOperation[] Updates =>
    [
        new(
            Update(
                "start-workflow",
                "Starts a workflow. It replaces an instance with its id that has ended, unless that has failed.",
                Name,
                Optional("input", ValueType.Json, "The input of the workflow."),
                Optional("version", ValueType.String, "The version of the workflow's code.")) with
            {
                Refusals = [Refusals.Exists, Refusals.TooLarge, Refusals.Invalid],
            },
            static (instance, call) => instance.Accept(
                new(EventTypes.Started)
                {
                    Name = call.FindText("name"),
                    Version = call.FindText("version"),
                    Data = ToData(call["input"]),
                })),
        new(
            Send(
                "raise-event",
                "Gives an instance an event. An instance that has ended drops it.",
                Name with { Summary = "The name of the event.", Example = "\"packed\"" },
                Optional("data", ValueType.Json, "The payload.")),
            static (instance, call) =>
                instance.Accept(new(EventTypes.Raised) { Name = call.FindText("name"), Data = ToData(call["data"]) })),
        new(
            Send(
                "terminate-workflow",
                "Ends an instance at once. Activities that are running go on, and their results are dropped.",
                Optional("output", ValueType.Json, "The output of the instance."),
                Optional("recursive", ValueType.Bool, "Whether to terminate its children too.")),
            static (instance, call) =>
                instance.Accept(new(EventTypes.Terminated) { Data = ToData(call["output"]), IsRecursive = call.IsSet("recursive") })),
        new(
            Send("suspend-workflow", "Lets the events of an instance wait.", Reason),
            static (instance, call) => instance.Accept(new(EventTypes.Suspended) { Data = call.FindText("reason") })),
        new(
            Send("resume-workflow", "Lets a suspended instance go on.", Reason),
            static (instance, call) => instance.Accept(new(EventTypes.Resumed) { Data = call.FindText("reason") })),
        new(
            Update(Rewind, "Lets a failed instance go on, and retries the steps that have failed.", Reason with { BytesMax = 4096 }) with
            {
                Since = Replay.EndsWorkflows,
                Refusals = [Refusals.Missing, Refusals.NoRewind, Refusals.TooLarge],
            },
            static (instance, call) => instance.Rewind(call.FindText("reason"))),
        new(
            Update(Purge, "Deletes an instance that has ended.", Parent) with { Refusals = [Refusals.NotEnded] },
            static (instance, call) => instance.Purge(call.FindText("parent"))),
    ];

    private static WorkflowOperation[] Reads =>
    [
        new(
            Read(
                Get,
                "Describes an instance.",
                [
                    Key,
                    WithData,
                    Optional("ifStarted", ValueType.Bool, "Whether to answer null while the instance is pending."),
                    Optional("ifEnded", ValueType.Bool, "Whether to answer null until the instance has ended."),
                ],
                new FieldDefinition("instance", ValueType.Json, "The instance; null if there is none.", IsNullable: true)) with
            {
                Example = $$"""{"instance":{{InstanceExample}}}""",
            },
            GetInstance),
        new(
            Read(
                List,
                "Lists instances in the order of their ids. A page may be short, or empty, although more follow.",
                [
                    Optional("statuses", ValueType.ListOf(ValueType.String), $"Some of: {string.Join(", ", WorkflowStatuses.Names)}.")
                        .AsGuard(),
                    Optional("prefix", ValueType.String, "The beginning of the ids.").AsGuard(),
                    Optional("createdFromMs", ValueType.Long, "The earliest start, in milliseconds since 1970.").AsGuard(),
                    Optional("createdToMs", ValueType.Long, "The latest start.").AsGuard(),
                    Optional("from", ValueType.String, "The first id: `next` of the previous page."),
                    Limit,
                    WithData,
                ],
                new FieldDefinition("instances", Objects, "The instances."),
                Next) with
            {
                Refusals = [Refusals.Invalid],
                Spread = new SpreadRule(SpreadKind.Page),
                Example = $$"""{"instances":[{{InstanceExample}}],"next":null}""",
            },
            ListInstances),
        new(
            Read(
                History,
                "Reads about 1 MiB of the history of an instance.",
                [Key, Optional("from", ValueType.Long, "The number of the first event; 0 by default.") with { Minimum = 0 }],
                new FieldDefinition("events", Objects, "The events."),
                new FieldDefinition("next", ValueType.Long, "The number of the next event; null if there is none.", IsNullable: true),
                new FieldDefinition("execution", ValueType.Long, "Changes when the history begins again.")) with
            {
                Refusals = [Refusals.Missing],
                Example = """{"events":[{"type":"turn","atMs":1893456000000}],"next":null,"execution":1}""",
            },
            static (instance, call) => instance.State.ReadHistory(instance.Key, Math.Max(0, call.FindNumber("from") ?? 0))),
    ];

    private static OperationDefinition Send(string name, string summary, params ParameterDefinition[] parameters) =>
        Update(name, summary, parameters) with { Refusals = [Refusals.Missing, Refusals.TooLarge] };

    private static string? ToData(Value json) => json.IsNull ? null : Encoding.UTF8.GetString(json.AsJson());

    private static Outcome GetInstance(Instance instance, Invocation call)
    {
        var isWanted = instance.Exists
            && !(call.IsSet("ifStarted") && instance.Row.Status == WorkflowStatus.Pending)
            && !(call.IsSet("ifEnded") && instance.IsAlive);
        return Outcome.Done(Value.OfJson(isWanted ? instance.State.Describe(instance.Key, call.IsSet("withData")) : null));
    }

    private static Outcome ListInstances(Instance none, Invocation call)
    {
        if (call.FindStatuses("statuses") is not { } statuses)
        {
            return Refusals.Invalid.Because($"A status is one of: {string.Join(", ", WorkflowStatuses.Names)}.");
        }

        var filter = new InstanceFilter(
            statuses.Count > 0 ? statuses : WorkflowStatuses.All,
            call.FindText("prefix") ?? "",
            call.FindNumber("createdFromMs") ?? long.MinValue,
            call.FindNumber("createdToMs") ?? long.MaxValue);
        return none.State.List(filter, call.FindText("from") ?? "", call["limit"], call.IsSet("withData"));
    }
}
