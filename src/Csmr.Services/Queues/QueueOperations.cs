using Csmr.Machines;
using Csmr.Services.Leases;

namespace Csmr.Services.Queues;

/// <summary>The operations of the <c>queue</c> machine. This file has those on one job.</summary>
internal static partial class QueueOperations
{
    public const string BodyBytesMax = "bodyBytesMax";
    public const string JobsMax = "jobsMax";
    public const string DeadMax = "deadMax";
    public const string AttemptsMax = "attemptsMax";
    public const string LeaseSecondsDefault = "leaseSecondsDefault";
    public const string BodyTooLarge = "queue.body-too-large";
    public const string Full = "queue.full";

    private const string LeaseSummary = "The length of the lease in seconds";

    public static OperationTable<QueueMachine> Table { get; } =
        new([
            Enqueue, Take, Extend, Complete, Abandon, .. Lists, Redrive, Discard, .. OnSeveralJobs, .. OnResults, .. Replacements,
            .. QueueManagement.Operations, .. QueueConfiguration.Operations, JobTrace]);

    public static MachineDefinition Machine { get; } = Table.Define(
        "queue",
        "Job queues with leases, fencing tokens, limited attempts and dead jobs.",
        Levels.StoresWork,
        [.. QueueSettings.Definitions]);

    private static Operation<QueueMachine> Enqueue => new(new()
    {
        Name = "enqueue",
        Summary = "Adds a job at the end of a queue, unless the queue contains one with the same id.",
        Access = OperationAccess.Update,
        KeepsTrace = true,
        Parameters =
        [
            Queue,
            new ParameterDefinition("body", ValueType.Json, "The job's content: any JSON value except null.") { Example = """{"mail":"anna@example.org"}""" },
            new ParameterDefinition("id", ValueType.String, "Your own id for the job. While the queue contains a job with this id, dead or not, no other one is added.")
            {
                IsOptional = true,
                BytesMin = 1,
                BytesMax = 256,
                Example = "\"order-4711\"",
            }.AsGuard(),
            Delay,
            new ParameterDefinition("priority", ValueType.Long, "Ready jobs with a higher priority are taken first; 0 by default.") { IsOptional = true, Since = Replay.QueuesOrderJobs },
            new ParameterDefinition("orderKey", ValueType.String, "Jobs with the same order key are taken one at a time, in the order in which they were added.")
            {
                IsOptional = true,
                Since = Replay.QueuesOrderJobs,
                BytesMin = 1,
                BytesMax = 256,
            }.AsGuard(),
        ],
        Fields =
        [
            new FieldDefinition("job", ValueType.Long, "The job's number, which is higher than those of all earlier jobs.") { IsStamp = true },
            new FieldDefinition("isNew", ValueType.Bool, "Whether the job was added; false if there is one with the same id. The other fields then describe that job."),
            new FieldDefinition("state", ValueType.String, "The job's state: ready, taken, delayed or dead.") { Since = Replay.QueuesCountDropped },
        ],
        KeyParameters = ["queue"],
        Refusals =
        [
            // A queue may have a lower limit than its service. Later steps wait for this one anyway, because the queue may be full.
            new RefusalDefinition(BodyTooLarge, "The body's JSON text is larger than the setting bodyBytesMax.") { OnlyAbove = new("body", BodyBytesMax) },
            new RefusalDefinition(Full, "The queue contains as many jobs as the settings jobsMax and deadMax allow."),
        ],
        Example = """{"job":17,"isNew":true,"state":"ready"}""",
    })
    {
        Apply = OnQueueInContext(AddJob, RefuseJob),
    };

    private static Outcome? RefuseJob(QueueMachine machine, JobQueue queue, Invocation call, long nowMs)
    {
        var settings = queue.Settings;
        if (call["body"].AsJson().Length is var bytes && bytes > settings.BodyBytesMax)
        {
            return Outcome.Refused(BodyTooLarge, $"The body has {bytes} bytes; at most {settings.BodyBytesMax} are allowed.");
        }

        var (alive, dead) = queue.CountAllAt(nowMs);
        if (alive >= settings.JobsMax)
        {
            return Outcome.Refused(Full, $"The queue has {settings.JobsMax} jobs, as many as are allowed.");
        }

        return alive + dead < settings.JobsMax + settings.DeadMax
            ? null
            : Outcome.Refused(Full, $"The queue has {alive + dead} jobs, and {dead} of them are dead. Discard some of these.");
    }

    private static Outcome AddJob(QueueMachine machine, JobQueue queue, Invocation call, ApplyContext at)
    {
        var nowMs = at.TimeMs;
        var id = call.TextOrNull("id");
        if (id is not null && queue.FindById(id) is { } present)
        {
            return Outcome.Done(Value.Of(present.Number), Value.Of(false), Value.Of(present.State));
        }

        var untilMs = machine.Delay(call["delaySeconds"], nowMs);
        var job = new Job(machine.State.DrawNumber())
        {
            UntilMs = untilMs,
            SinceMs = machine.Since(Math.Max(untilMs, nowMs)),
            Priority = call.NumberOrNull("priority") ?? 0,
            OrderKey = call.TextOrNull("orderKey"),
        };
        queue.Add(job, new JobContent(id, machine.Version >= Replay.KeepsTraces ? at.Trace : null, call["body"].AsJson()));
        return Outcome.Done(Value.Of(job.Number), Value.Of(true), Value.Of(job.State));
    }

    private static Operation<QueueMachine> Take => new(new()
    {
        Name = "take",
        Summary = "Takes the first ready job with a lease. No other caller gets the job before the lease ends.",
        Access = OperationAccess.Update,
        Takes = TakenPart.Some,
        HoldsUntil = "expiresAtMs",
        Parameters = [Queue, Lease],
        Fields =
        [
            new FieldDefinition("job", ValueType.Long, "The job's number; null if no job is ready.", IsNullable: true) { IsStamp = true },
            new FieldDefinition("body", ValueType.Json, "The job's content; null if no job is ready.", IsNullable: true),
            new FieldDefinition("token", ValueType.Long, "The fencing token, which is higher than those of all earlier attempts; null if no job is ready.", IsNullable: true) { IsStamp = true },
            new FieldDefinition("attempt", ValueType.Long, "The number of this attempt, starting at 1; null if no job is ready.", IsNullable: true),
            ExpiresAtMs("null if no job is ready"),
        ],
        KeyParameters = ["queue"],
        Example = """{"job":17,"body":{"mail":"anna@example.org"},"token":18,"attempt":1,"expiresAtMs":1767225600000}""",
    })
    {
        Apply = OnQueue(static (machine, queue, call, nowMs) =>
        {
            if (queue.FirstReady(nowMs) is not { } job)
            {
                return Outcome.Done(Value.Null, Value.Null, Value.Null, Value.Null, Value.Null);
            }

            job = machine.GiveOut(queue, job, call["leaseSeconds"], nowMs);
            var body = Value.OfJson(queue.GetContent(job).Body);
            return Outcome.Done(Value.Of(job.Number), body, Value.Of(job.Token), Value.Of(job.Attempts), Value.Of(job.UntilMs));
        }),
    };

    private static Operation<QueueMachine> Extend => new(new()
    {
        Name = "extend",
        IsCondition = true,
        Summary = "Starts a new lease of a job that the caller has taken.",
        Access = OperationAccess.Update,
        HoldsUntil = "expiresAtMs",
        Parameters = [Queue, Job, Token, LeaseTime.Parameter(LeaseSummary, isAgain: true)],
        Fields = [Ok("whether the job was taken with this token"), ExpiresAtMs("null if ok is false")],
        KeyParameters = ["queue"],
        Example = """{"ok":true,"expiresAtMs":1767225600000}""",
    })
    {
        Apply = OnQueue(static (machine, queue, call, nowMs) => FindHeld(queue, call, nowMs) is { } job
            ? Outcome.Done(Value.Of(true), Value.Of(machine.Lease(queue, job, job.Token, call["leaseSeconds"], nowMs).UntilMs))
            : Outcome.Done(Value.Of(false), Value.Null)),
    };

    private static Operation<QueueMachine> Complete => new(new()
    {
        Name = "complete",
        IsCondition = true,
        Summary = "Removes a finished job from the queue.",
        Access = OperationAccess.Update,
        Parameters = [Queue, Job, Token, Result, ResultSeconds],
        Fields = [Ok("whether the job was taken with this token; if not, another worker has finished it, it will be attempted again, or it is dead")],
        KeyParameters = ["queue"],
        Example = """{"ok":true}""",
    })
    {
        Apply = OnQueue(static (machine, queue, call, nowMs) =>
            Outcome.Done(Value.Of(machine.Complete(queue, FindHeld(queue, call, nowMs), call["value"], call["ttlSeconds"], nowMs)))),
    };

    private static Operation<QueueMachine> Abandon => new(new()
    {
        Name = "abandon",
        IsCondition = true,
        Summary = "Returns a failed job. It becomes ready again, at once or after a delay. After its last attempt, it is dead.",
        Access = OperationAccess.Update,
        Parameters =
        [
            Queue,
            Job,
            Token,
            Delay,
            new ParameterDefinition("countAttempt", ValueType.Bool, "Whether the attempt counts; true by default. Use false for a job that was not attempted, for example because the worker stops.")
            {
                IsOptional = true,
                Since = Replay.QueuesCountDropped,
                Example = "false",
            },
            new ParameterDefinition("reason", ValueType.String, "Why the attempt failed. The queue stores it if the job is now dead.") { IsOptional = true, Since = Replay.QueuesOrderJobs, BytesMax = 4096 },
        ],
        Fields = [Ok("whether the job was taken with this token"), new FieldDefinition("isDead", ValueType.Bool, "Whether the job is now dead.")],
        KeyParameters = ["queue"],
        Example = """{"ok":true,"isDead":false}""",
    })
    {
        Apply = OnQueue(static (machine, queue, call, nowMs) =>
        {
            var job = FindHeld(queue, call, nowMs);
            var untilMs = machine.Delay(call["delaySeconds"], nowMs);
            if (job is not null && call["countAttempt"] == Value.Of(false))
            {
                queue.Return(job, untilMs);
                return Outcome.Done(Value.Of(true), Value.Of(false));
            }

            var reason = call.TextOrNull("reason") ?? (machine.KeepsMore ? "The worker gave the job back." : null);
            return Outcome.Done(Value.Of(job is not null), Value.Of(job is not null && queue.GiveBack(job, untilMs, reason)));
        }),
    };

    private static Operation<QueueMachine> Redrive => new(new()
    {
        Name = "redrive",
        Summary = "Makes a dead job ready again and resets its attempts.",
        Access = OperationAccess.Update,
        Parameters = [Queue, Job],
        Fields = [Ok("whether the job was dead and the queue had room for it")],
        KeyParameters = ["queue"],
        Example = """{"ok":true}""",
    })
    {
        Apply = OnQueue(static (machine, queue, call, nowMs) =>
            Outcome.Done(Value.Of(machine.Redrive(queue, queue.FindDead(call.Number("job")), nowMs)))),
    };

    private static Operation<QueueMachine> Discard => new(new()
    {
        Name = "discard",
        Summary = "Deletes a dead job, or the result of a completed one.",
        Access = OperationAccess.Update,
        Parameters = [Queue, Job],
        Fields = [Ok("whether the job was dead or had a result")],
        KeyParameters = ["queue"],
        Example = """{"ok":true}""",
    })
    {
        Apply = OnQueue(static (machine, queue, call, nowMs) =>
        {
            if (machine.Version >= Levels.KeepsFailedWork && queue.FindResult(call.Number("job")) is { } done && done.UntilMs > nowMs)
            {
                queue.DropResult(done.Number);
                return Outcome.Done(Value.Of(true));
            }

            var job = queue.FindDead(call.Number("job"));
            if (job is not null)
            {
                queue.Remove(job);
            }

            return Outcome.Done(Value.Of(job is not null));
        }),
    };

    private static Operation<QueueMachine> JobTrace => new(new()
    {
        Name = "job-trace",
        Summary = "Shows the trace of the call that has added a job, so that its handler can continue it.",
        Access = OperationAccess.Read,
        Since = Replay.KeepsTraces,
        Parameters = [Queue, Job],
        Fields = [new FieldDefinition("traceparent", ValueType.String, "As the HTTP header; null if the job has none.", IsNullable: true)],
        KeyParameters = ["queue"],
        Example = """{"traceparent":"00-5ca1ab1e5ca1ab1e5ca1ab1e5ca1ab1e-00c0ffee00c0ffee-01"}""",
    })
    {
        Apply = static (machine, call, _) =>
        {
            var queue = machine.Open(call.Text("queue"));
            return Outcome.Done(Value.Of(queue.Find(call.Number("job")) is { } job ? queue.GetContent(job).Trace : null));
        },
    };

    public static ParameterDefinition Queue => ParameterDefinition.Key("queue", "The queue's name.") with { Example = "\"mail\"" };

    public static ParameterDefinition Job => new("job", ValueType.Long, "The job's number.") { Minimum = 1, Example = "17" };

    private static ParameterDefinition Token => new("token", ValueType.Long, "The fencing token from take.") { Minimum = 1, Example = "18" };

    private static ParameterDefinition Lease => LeaseTime.Parameter(LeaseSummary);

    private static ParameterDefinition Delay => DelayFromOne with { Minimum = 0, Earlier = new EarlierParameter(Replay.QueuesCountDropped, DelayFromOne) };

    private static ParameterDefinition DelayFromOne => new("delaySeconds", ValueType.Long, "The number of seconds until the job is ready; none by default.")
    {
        IsOptional = true,
        Minimum = 1,
        Maximum = LeaseTime.SecondsMax,
    };

    private static FieldDefinition Ok(string whether) => new("ok", ValueType.Bool, $"{char.ToUpperInvariant(whether[0])}{whether[1..]}.");

    private static FieldDefinition ExpiresAtMs(string whenNull) =>
        new("expiresAtMs", ValueType.Long, $"The end of the lease, in milliseconds since 1970-01-01 UTC; {whenNull}.", IsNullable: true);

    private static Job? FindHeld(JobQueue queue, Invocation call, long nowMs) =>
        queue.Held(call.Number("job"), call.Number("token"), nowMs);

    /// <summary>Settles the ended leases and delays of a queue, and changes it. A refusal comes first, and changes nothing.</summary>
    public static Func<QueueMachine, Invocation, ApplyContext, Outcome> OnQueue(
        Func<QueueMachine, JobQueue, Invocation, long, Outcome> change,
        Func<QueueMachine, JobQueue, Invocation, long, Outcome?>? refuse = null) =>
        OnQueueInContext((machine, queue, call, at) => change(machine, queue, call, at.TimeMs), refuse);

    private static Func<QueueMachine, Invocation, ApplyContext, Outcome> OnQueueInContext(
        Func<QueueMachine, JobQueue, Invocation, ApplyContext, Outcome> change,
        Func<QueueMachine, JobQueue, Invocation, long, Outcome?>? refuse) =>
        (machine, call, at) =>
        {
            var queue = machine.Open(call.Text("queue"));
            if (refuse?.Invoke(machine, queue, call, at.TimeMs) is { } refusal)
            {
                return refusal;
            }

            queue.Settle(at.TimeMs, machine.KeepsMore ? JobQueue.LeaseEnded : null);
            queue.DropDead();
            var outcome = change(machine, queue, call, at);
            queue.DropDead();
            queue.EndChange();
            return outcome;
        };
}
