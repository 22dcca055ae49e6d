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
        Apply = OnQueue(static (_, queue, call, nowMs) => Find(queue, call, nowMs) switch
        {
            null => Outcome.Done(new Value[call.Operation.Fields.Count]),
            { IsDone: true } done => Outcome.Done([Value.Of(done.State), .. new Value[6], GetEnd(done), GetBody(done)]),
            var job => Outcome.Done(
                GetState(queue, job), GetBody(job), Value.Of(job.Attempts), Value.Of(job.Reason), Value.Of(job.Id), Value.Of(job.Priority),
                Value.Of(job.OrderKey), GetEnd(job), Value.Null),
        }),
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
            var job = Find(queue, call, nowMs);
            var state = job is null ? Value.Null : GetState(queue, job);
            var isWaiting = state == Value.Of("ready") || state == Value.Of("delayed");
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
        Apply = OnQueue(static (_, queue, call, _) =>
        {
            var before = queue.Count + queue.DeadCount;
            if (call["dead"] == Value.Of(true))
            {
                Array.ForEach([.. queue.Dead], queue.Forget);
            }
            else
            {
                queue.RemoveWaiting();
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
        Apply = OnQueue(static (_, queue, _, nowMs) =>
        {
            var results = queue.Results.ToList();
            results.ForEach(done => queue.DropResult(done.Number));
            return Outcome.Done(Value.Of(results.Count(done => done.UntilMs > nowMs)));
        }),
    };

    private static Operation<QueueMachine> SetLimits => new(Define(
        "set-limits",
        "Replaces the limits of a queue. They hold for all workers together. Without arguments, it removes them.",
        Limit("takenMax", 0, "The most jobs that are taken at once; 0 pauses the queue."),
        Limit("takesPerSecond", 1, "The most attempts that begin in any second.")))
    {
        Apply = OnQueue(static (machine, queue, call, _) =>
        {
            var (takenMax, perSecond) = (Read("takenMax"), Read("takesPerSecond"));

            // Programs send their limits at each start. That must not allow further takes in the same second.
            var takes = (takenMax ?? perSecond) is null ? [] : queue.Limits?.Takes ?? [];
            queue.Limits = new QueueLimits(takenMax, perSecond) { Takes = takes, Settings = queue.OwnSettings }.NullIfNone();
            machine.State.Add(call.Text("queue"), queue);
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

    private static Job? Find(JobQueue queue, Invocation call, long nowMs) =>
        queue.Find(call.Number("job")) ?? (queue.FindResult(call.Number("job")) is { } done && done.UntilMs > nowMs ? done : null);

    private static Value GetState(JobQueue queue, Job job) => Value.Of(queue.FindDead(job.Number) is null ? job.State : "dead");

    private static Value GetBody(Job job) => job.Body.Length == 0 ? Value.Null : Value.OfJson(job.Body);

    private static Value GetEnd(Job job) => job.UntilMs is 0 or long.MaxValue ? Value.Null : Value.Of(job.UntilMs);

    private static Value ToValue(long? number) => number is { } known ? Value.Of(known) : Value.Null;
}
