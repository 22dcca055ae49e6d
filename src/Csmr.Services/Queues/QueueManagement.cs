using Csmr.Machines;
using static Csmr.Services.Queues.QueueOperations;

namespace Csmr.Services.Queues;

/// <summary>The operations of the <c>queue</c> machine for the people who run a queue, and not for its workers.</summary>
internal static class QueueManagement
{
    private const long LimitMax = 1_000_000;

    public static Operation<QueueMachine>[] Operations => [FindJob, Cancel, Purge, PurgeResults, SetLimits];

    public static FieldDefinition[] StatsFields =>
    [
        Field("oldestAtMs", ValueType.Long, "Since when the oldest job that is not dead has been due; null if none is."),
        Field("takenMax", ValueType.Long, "The limit of jobs that are taken at once; null if there is none."),
        Field("takesPerSecond", ValueType.Long, "The limit of takes in a second; null if there is none."),
    ];

    private static Operation<QueueMachine> FindJob => new(Define("find-job", "Shows all that the queue knows of a job.", Number) with
    {
        ChangesNothing = true,
        Fields =
        [
            Field("state", ValueType.String, "ready, taken, delayed, dead or done; null if the queue has neither the job nor its result."),
            Field("body", ValueType.Json, "The job's content; null if it is done."),
            Field("attempts", ValueType.Long, "The number of attempts so far; null if it is done."),
            Field("reason", ValueType.String, "Why the job is dead; null if it is not."),
            Field("id", ValueType.String, "The caller's id for the job; null if it has none."),
            Field("priority", ValueType.Long, "The job's priority; null if it is done."),
            Field("orderKey", ValueType.String, "The job's order key; null if it has none."),
            Field("untilMs", ValueType.Long, "The end of its lease, its delay or its result; null if there is none."),
            Field("value", ValueType.Json, "The result; null if the job is not done, or was completed without a value."),
        ],
        Example = """
            {"state":"dead","body":1,"attempts":5,"reason":"No host.","id":null,"priority":0,"orderKey":null,"untilMs":null,"value":null}
            """,
    })
    {
        Apply = OnQueue(static (_, queue, call, nowMs) =>
            queue.Find(call.Number("job")) is { } job ? Describe(job, queue.GetContent(job))
            : FindResult(queue, call, nowMs) is { } done
                ? Outcome.Done([Value.Of(JobResult.State), .. new Value[6], ToEnd(done.UntilMs), done.Value])
            : Outcome.Done(new Value[call.Operation.Fields.Count])),
    };

    private static Operation<QueueMachine> Cancel => new(Define("cancel", "Removes a job that is ready or delayed.", Number) with
    {
        IsCondition = true,
        Fields =
        [
            new FieldDefinition("ok", ValueType.Bool, "Whether the job was removed. Then no worker gets it from now on."),
            Field("state", ValueType.String, "The job's state before the call; null if the queue has neither the job nor its result."),
        ],
        Example = """{"ok":true,"state":"delayed"}""",
    })
    {
        Apply = OnQueue(static (_, queue, call, nowMs) =>
        {
            var job = queue.Find(call.Number("job"));
            var state = Value.Of(job?.State ?? (FindResult(queue, call, nowMs) is null ? null : JobResult.State));
            var isWaiting = job is { Token: 0, Death: 0 };
            if (isWaiting)
            {
                queue.Remove(job!);
            }

            return Outcome.Done(Value.Of(isWaiting), state);
        }),
    };

    private static Operation<QueueMachine> Purge => new(Define(
        "purge",
        "Removes all ready and delayed jobs of a queue, or all dead ones. Taken jobs stay.",
        new ParameterDefinition("dead", ValueType.Bool, "Whether the dead jobs are removed instead; false by default.")
        {
            IsOptional = true,
        }.AsGuard()) with
    {
        Fields = [new FieldDefinition("count", ValueType.Long, "The number of removed jobs.")],
        Example = """{"count":130}""",
    })
    {
        Apply = OnQueue(static (_, queue, call, nowMs) =>
        {
            queue.EndAllLeases(nowMs);
            var before = queue.Count + queue.DeadCount;
            if (call["dead"] == Value.Of(true))
            {
                queue.PurgeDead();
            }
            else
            {
                queue.PurgeWaiting();
            }

            return Outcome.Done(Value.Of(before - queue.Count - queue.DeadCount));
        }),
    };

    private static Operation<QueueMachine> PurgeResults => new(Define("purge-results", "Removes the results of all completed jobs.") with
    {
        Since = Levels.KeepsFailedWork,
        Fields = [new FieldDefinition("count", ValueType.Long, "The number of removed results.")],
        Example = """{"count":130}""",
    })
    {
        Apply = OnQueue(static (_, queue, _, nowMs) => Outcome.Done(Value.Of(queue.PurgeResults(nowMs)))),
    };

    private static Operation<QueueMachine> SetLimits => new(Define(
        "set-limits",
        "Replaces the limits of a queue. They hold for all workers together. Without arguments, it removes them.",
        Limit("takenMax", 0, "The most jobs that are taken at once; 0 pauses the queue."),
        Limit("takesPerSecond", 1, "The most attempts that begin in any second.")))
    {
        Apply = OnQueue(static (_, queue, call, _) =>
        {
            var (takenMax, perSecond) = (Read("takenMax"), Read("takesPerSecond"));

            // Programs send their limits at each start. That must not allow further takes in the same second.
            var takes = (takenMax ?? perSecond) is null ? [] : queue.Limits?.Takes ?? [];
            queue.Limits = new QueueLimits(takenMax, perSecond) { Takes = takes, Settings = queue.OwnSettings }.NullIfNone();
            return Outcome.Done(Value.Of(true));

            long? Read(string name) => call.NumberOrNull(name) is { } given ? Math.Clamp(given, 0, LimitMax) : null;
        }),
    };

    public static Value[] GetStats(JobQueue queue, long nowMs) =>
        [ToValue(queue.FindOldestTime(nowMs)), ToValue(queue.Limits?.TakenMax), ToValue(queue.Limits?.TakesPerSecond)];

    private static ParameterDefinition Number => QueueOperations.Job;

    private static OperationDefinition Define(string name, string summary, params ParameterDefinition[] further) => new()
    {
        Name = name,
        Summary = summary,
        Access = OperationAccess.Update,
        Since = Replay.ManagesQueues,
        Parameters = [Queue, .. further],
        Fields = [new FieldDefinition("ok", ValueType.Bool, "Always true.")],
        KeyParameters = ["queue"],
        Example = """{"ok":true}""",
    };

    private static FieldDefinition Field(string name, ValueType type, string summary) =>
        new(name, type, summary, IsNullable: true) { Since = Replay.ManagesQueues };

    private static ParameterDefinition Limit(string name, long minimum, string summary) =>
        new ParameterDefinition(name, ValueType.Long, $"{summary} No limit by default.")
        {
            IsOptional = true,
            Minimum = minimum,
            Maximum = LimitMax,
        }.AsGuard();

    private static JobResult? FindResult(JobQueue queue, Invocation call, long nowMs) =>
        queue.FindResult(call.Number("job")) is { } done && done.UntilMs > nowMs ? done : null;

    private static Outcome Describe(Job job, JobContent content) => Outcome.Done(
        Value.Of(job.State), Value.OfJson(content.Body), Value.Of(job.Attempts), Value.Of(job.Reason), Value.Of(content.Id),
        Value.Of(job.Priority), Value.Of(job.OrderKey), ToEnd(job.UntilMs), Value.Null);

    private static Value ToEnd(long untilMs) => untilMs is 0 or long.MaxValue ? Value.Null : Value.Of(untilMs);

    private static Value ToValue(long? number) => number is { } known ? Value.Of(known) : Value.Null;
}
