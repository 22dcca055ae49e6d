using Csmr.Machines;
using Csmr.Workflows.Events;
using Csmr.Workflows.Rules;
using Csmr.Workflows.State;
using static Csmr.Workflows.Operations.WorkflowOperation;

namespace Csmr.Workflows.Operations;

/// <summary>
/// The operations that only gateways and leaders call (<c>docs/inside/workflows.md</c>). An update that makes work can take it at once,
/// which saves a log entry. Its field <c>work</c> then has it.
/// </summary>
internal static class HubOperations
{
    public const string Accept = WorkflowSteps.Accept;
    public const string Take = "take-work";
    public const string Renew = "renew-work";
    public const string Release = "release-work";
    public const string FinishTurn = "finish-turn";
    public const string FinishTask = "finish-task";
    public const string Children = "list-children";
    public const string RaisedOfTurn = "list-raised-of-turn";
    public const string FindWork = "find-work";
    public const string Count = "count-workflows";

    private static readonly ParameterDefinition Number = new("number", ValueType.Long, "The number of the work.");
    private static readonly ParameterDefinition Token = new("token", ValueType.Long, "The token of its take.");
    private static readonly ParameterDefinition Event = new("event", ValueType.Json, "The event.");
    private static readonly ParameterDefinition TakesTurn = Optional("takesTurn", ValueType.Bool, "Whether to take the next turn.");
    private static readonly FieldDefinition Work = new("work", Objects, "The work that the call has taken.");
    private static readonly FieldDefinition Items = new("items", Objects, "The items.");
    private static readonly FieldDefinition IsSending =
        new("isSending", ValueType.Bool, "Whether messages for its children still wait.") { Since = Replay.EndsWorkflows };

    private static readonly FieldDefinition IsAlive =
        new("isAlive", ValueType.Bool, "Whether a purge would be refused.") { Since = Replay.EndsWorkflows };

    public static OperationDefinition Wake { get; } = Update("wake", "Fires timers, and ends leases.") with { IsInternal = true };

    public static IEnumerable<WorkflowOperation> All =>
        Updates.Concat(Reads).Select(static one => one with { Definition = one.Definition with { IsInternal = true } })
            .Append(new(Wake, static (instance, _) => Outcome.Done(Value.Of(instance.Wake()))));

    private static WorkflowOperation[] Updates =>
    [
        new(
            Taking(
                Accept, "Gives an instance an event.", Event, Optional("replaces", Objects, "Statuses that a start replaces."), TakesTurn),
            static (instance, call) => AddWork(
                instance, call, instance.Accept(ReadEvent(call), call["replaces"].IsNull ? null : call.FindStatuses("replaces")))),
        new(
            Taking(Take, "Takes work that is ready.", Number),
            static (instance, call) => TakeWork(instance, call["number"].AsLong())),
        new(
            Update(Renew, "Extends the lease of work.", Number, Token) with { ChangesNothing = true },
            static (instance, call) => Outcome.Done(Value.Of(instance.Renew(call["number"].AsLong(), call["token"].AsLong())))),
        new(
            Update(
                Release,
                "Gives work back.",
                Number,
                Token,
                OfLevel10("reason", ValueType.String, "Why the take has no result.") with { BytesMax = FailingWork.ReasonBytesMax },
                OfLevel10("isLost", ValueType.Bool, "Whether its worker has gone.")),
            static (instance, call) => Outcome.Done(Value.Of(
                instance.Release(call["number"].AsLong(), call["token"].AsLong(), call.FindText("reason"), call.IsSet("isLost"))))),
        new(
            Taking(
                FinishTurn,
                "Stores a turn.",
                Token,
                new ParameterDefinition("actions", Objects, "What the workflow's code has decided."),
                Optional("customStatus", ValueType.String, "The status that the workflow's code has set."),
                Optional("span", ValueType.String, "The workflow's span.") with { BytesMax = 1024 },
                Optional("takesTasks", ValueType.ListOf(ValueType.Long), "The ids of the new tasks to take."),
                TakesTurn,
                OfLevel10("carried", ValueType.ListOf(ValueType.Long), "The positions of the raised events for the next execution.")) with
            {
                Refusals = [Refusals.TooLarge, Refusals.Invalid, Refusals.Repeated],
            },
            StoreTurn),
        new(
            Taking(FinishTask, "Stores the result of a task.", Number, Event, TakesTurn),
            static (instance, call) => AddWork(instance, call, instance.FinishTask(call["number"].AsLong(), ReadEvent(call)))),
        new(
            Taking(
                WorkflowSteps.Record,
                "Stores the answer of an operation.",
                Number,
                new ParameterDefinition(WorkflowSteps.Answer, ValueType.Json, "The answer."),
                TakesTurn) with
            {
                Refusals = [Refusals.NotOpen, Refusals.TooLarge],
            },
            static (instance, call) =>
                AddWork(instance, call, instance.RecordOperation(call["number"].AsLong(), call[WorkflowSteps.Answer].AsJson()))),
    ];

    private static WorkflowOperation[] Reads =>
    [
        new(
            Read(Children, "Lists the children of an instance that can be purged.", [Key, Parent], Items, IsSending, IsAlive),
            static (instance, call) => Outcome.Done(
                Value.OfJson(JsonMembers.ToList(instance.ListPurgedWith(call.FindText(Parent.Name)))),
                Value.Of(instance.IsSendingToChildren()),
                Value.Of(instance.StopsPurge(call.FindText(Parent.Name))))),
        new(
            Read(RaisedOfTurn, "Lists the new raised events of a turn.", [Key, Token], Items with { IsNullable = true }) with
            {
                Since = Replay.EndsWorkflows,
            },
            static (instance, call) => Outcome.Done(instance.ListRaisedOfTurn(call["token"].AsLong()))),
        new(
            Hint(FindWork, "Lists ready work, the oldest first.", new ParameterDefinition("wanted", Objects, "Filters for the work.")),
            static (none, call) => none.State.FindWork(
                [.. call.ListItems("wanted").Select(WorkFilter.Read)], (int)(call.FindNumber("limit") ?? KeyLists.LimitDefault))),
        new(Hint(Count, "Counts instances and ready work."), static (none, _) => none.State.Count()),
    ];

    private static OperationDefinition Taking(string name, string summary, params ParameterDefinition[] parameters)
    {
        var update = Update(name, summary, parameters);
        return update with { Fields = [.. update.Fields, Work], Refusals = [Refusals.TooLarge, Refusals.Invalid], Example = null };
    }

    private static OperationDefinition Hint(string name, string summary, params ParameterDefinition[] parameters) =>
        Read(name, summary, [.. parameters, Limit], Items, Next) with { IsHint = true, Spread = new SpreadRule(SpreadKind.Page) };

    private static WorkflowEvent ReadEvent(Invocation call) => WorkflowEvent.Read(call["event"].AsJson());

    // Work that is past its count of takes fails in place of a further one.
    private static Outcome TakeWork(Instance instance, long number)
    {
        var isReady = instance.FindWork(number) is { IsReady: true };
        return ToOutcome(instance.Take(number) is { } work ? [work] : [], isChanged: isReady);
    }

    private static Outcome StoreTurn(Instance instance, Invocation call)
    {
        var turn = new FinishedTurn(instance, [.. call.ListItems("actions").Select(WorkflowEvent.Read)])
        {
            CustomStatus = call.FindText("customStatus"),
            Span = call.FindText("span"),
            Carried = [.. call.ListItems("carried").Select(static at => at.GetInt64())],
        };
        var stored = turn.Store(call["token"].AsLong());
        var tasks =
            call.ListItems("takesTasks").Select(static id => id.GetInt64()).Where(turn.Tasks.ContainsKey).Select(id => turn.Tasks[id]);
        return AddWork(instance, call, stored, tasks);
    }

    private static Outcome AddWork(Instance instance, Invocation call, Outcome outcome, params IEnumerable<long> tasks)
    {
        if (!outcome.IsDone || outcome.IsNegative)
        {
            return outcome.IsDone ? ToOutcome([], isChanged: false) : outcome;
        }

        var wanted = call.IsSet(TakesTurn.Name) ? tasks.Append(WorkRow.TurnNumber) : tasks;
        return ToOutcome([.. wanted.Select(instance.Take).OfType<byte[]>()], isChanged: true);
    }

    private static Outcome ToOutcome(byte[][] work, bool isChanged) =>
        Outcome.Done(Value.Of(isChanged || work.Length > 0), Value.OfJson(JsonMembers.ToList(work)));
}
