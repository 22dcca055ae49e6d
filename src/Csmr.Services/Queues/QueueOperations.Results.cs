using Csmr.Machines;
using Csmr.Services.Leases;

namespace Csmr.Services.Queues;

/// <content>The operations for the results of jobs.</content>
internal static partial class QueueOperations
{
    /// <summary>The default time for which a result is kept: a day.</summary>
    public const long ResultSecondsDefault = 86_400;

    private const string DropResultsName = "drop-results";

    private static Operation<QueueMachine>[] OnResults => [ResultOf, DropResults];

    private static Operation<QueueMachine> ResultOf => new(new()
    {
        Name = "result-of",
        Summary = "Shows the result or the state of a job. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        Since = Replay.QueuesOrderJobs,
        ChangesNothing = true,
        IsFinal = static answer => !HasState(answer, "ready", "taken", "delayed", "dead"),
        Parameters = [Queue, Job],
        Fields =
        [
            new FieldDefinition("value", ValueType.Json, "The result; null if the job is not done, or was completed without a value.", IsNullable: true),
            new FieldDefinition("state", ValueType.String, "ready, taken, delayed, dead or done; null if the queue has neither the job nor its result.", IsNullable: true),
            new FieldDefinition("reason", ValueType.String, "Why the job is dead; null if it is not.", IsNullable: true),
        ],
        KeyParameters = ["queue"],
        Example = """{"value":"sent","state":"done","reason":null}""",
    })
    {
        Apply = OnQueue(static (machine, queue, call, nowMs) =>
        {
            var number = call.Number("job");
            return queue.FindResult(number) is { } done && (machine.Version < Replay.QueuesEndOnTime || done.UntilMs > nowMs)
                ? Outcome.Done(done.Value, Value.Of(JobResult.State), Value.Null)
                : queue.FindDead(number) is { } dead ? Outcome.Done(Value.Null, Value.Of("dead"), Value.Of(dead.Reason))
                : Outcome.Done(Value.Null, Value.Of(queue.Find(number)?.State), Value.Null);
        }),
    };

    private static Operation<QueueMachine> DropResults => new(new()
    {
        Name = DropResultsName,
        Summary = "Deletes the results whose time is over.",
        Access = OperationAccess.Update,
        Since = Replay.QueuesOrderJobs,
        IsInternal = true,
        Parameters = [Queue],
        Fields = [Ok("whether there were any")],
        KeyParameters = ["queue"],
        Example = """{"ok":true}""",
    })
    {
        Apply = OnQueue(static (_, queue, _, nowMs) => Outcome.Done(Value.Of(queue.DropResults(nowMs)))),
    };

    public static Invocation ToDropResults(string queue) => new(Machine.Find(DropResultsName)!, [Value.Of(queue)]);

    private static ParameterDefinition Result => new("value", ValueType.Json, "The job's result, for result-of; none by default.") { IsOptional = true, Since = Replay.QueuesOrderJobs, BytesMax = 65_536 };

    private static ParameterDefinition ResultSeconds => ResultSecondsFromOne with
    {
        Summary = "The number of seconds for which the job is kept as done; 0 for no end. By default, a day if there is a result.",
        Minimum = 0,
        Earlier = new EarlierParameter(Replay.JobsEndWithoutValue, ResultSecondsFromOne),
    };

    private static ParameterDefinition ResultSecondsFromOne => new("ttlSeconds", ValueType.Long, "The number of seconds for which a result is kept; a day by default.")
    {
        IsOptional = true,
        Since = Replay.QueuesOrderJobs,
        Minimum = 1,
        Maximum = LeaseTime.SecondsMax,
    };

    private static bool HasState(Outcome result, params string[] states) => result.Fields is [_, { IsNull: false } state, ..] && states.Contains(state.AsString(), StringComparer.Ordinal);
}
