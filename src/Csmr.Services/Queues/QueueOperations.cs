using Csmr.Services.Leases;

namespace Csmr.Services.Queues;

/// <summary>The definition of the <c>queue</c> machine.</summary>
internal static partial class QueueOperations
{
    public const string Enqueue = "enqueue";
    public const string Take = "take";
    public const string Extend = "extend";
    public const string Complete = "complete";
    public const string Abandon = "abandon";
    public const string Redrive = "redrive";
    public const string Discard = "discard";
    public const string Stats = "stats";
    public const string Peek = "peek";
    public const string Dead = "dead";
    public const string Queues = "queues";
    public const string BodyBytesMax = "bodyBytesMax";
    public const string JobsMax = "jobsMax";
    public const string DeadMax = "deadMax";
    public const string AttemptsMax = "attemptsMax";
    public const string LeaseSecondsDefault = "leaseSecondsDefault";
    public const string BodyTooLarge = "queue.body-too-large";
    public const string Full = "queue.full";

    private const string LeaseSummary = "The length of the lease in seconds";

    /// <summary>The maximum number of jobs in an answer.</summary>
    public const int AnswerJobsMax = 100;

    /// <summary>The default number of queues in an answer.</summary>
    public const int QueuesDefault = 100;

    /// <summary>The maximum number of queues in an answer.</summary>
    public const int QueuesMax = 1000;

    /// <summary>The approximate maximum size of an answer in bytes. A single job may be larger.</summary>
    public const int AnswerBytesMax = 1 << 20;

    public static MachineDefinition Machine { get; } = new(
        "queue",
        "Job queues with leases, fencing tokens, limited attempts and dead jobs.",
        [
            EnqueueDefinition, TakeDefinition, ExtendDefinition, CompleteDefinition, AbandonDefinition, StatsDefinition, PeekDefinition, DeadDefinition, QueuesDefinition, RedriveDefinition, DiscardDefinition,
            TakeManyDefinition, CompleteManyDefinition, RedriveAllDefinition, ResultOfDefinition, DropResultsDefinition,
            PagedPeekDefinition, PagedDeadDefinition, WholeRedriveDefinition, FinalResultDefinition,
        ],
        [
            Setting(LeaseSecondsDefault, 30, LeaseTime.SecondsMax, "The default length of a lease in seconds."),
            Setting(AttemptsMax, 5, 1_000_000, "The maximum number of attempts. A job that fails more often is dead."),
            Setting(JobsMax, 100_000, 10_000_000, "The maximum number of jobs in a queue, without dead ones."),
            Setting(DeadMax, 1_000, 100_000, "The maximum number of dead jobs in a queue. If there are more, the oldest is deleted."),
            Setting(BodyBytesMax, 65_536, 64 << 20, "The maximum size of a body's JSON text in bytes."),
        ])
    {
        Version = Levels.Newest,
        IsPartOfPlatform = true,
    };

    private static OperationDefinition EnqueueDefinition => new()
    {
        Name = Enqueue,
        Summary = "Adds a job at the end of a queue, unless the queue contains one with the same id.",
        Access = OperationAccess.Update,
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
            },
            Delay,
            new ParameterDefinition("priority", ValueType.Long, "Ready jobs with a higher priority are taken first; 0 by default.") { IsOptional = true, Since = Levels.QueuesOrderJobs },
            new ParameterDefinition("orderKey", ValueType.String, "Jobs with the same order key are taken one at a time, in the order in which they were added.")
            {
                IsOptional = true,
                Since = Levels.QueuesOrderJobs,
                BytesMin = 1,
                BytesMax = 256,
            },
        ],
        Fields =
        [
            new FieldDefinition("job", ValueType.Long, "The job's number, which is higher than those of all earlier jobs.") { IsStamp = true },
            new FieldDefinition("isNew", ValueType.Bool, "Whether the job was added; false if there is one with the same id. The other fields then describe that job."),
            new FieldDefinition("state", ValueType.String, "The job's state: ready, taken, delayed or dead.") { Since = Levels.QueuesCountDropped },
        ],
        KeyParameters = ["queue"],
        Refusals =
        [
            new RefusalDefinition(BodyTooLarge, "The body's JSON text is larger than the setting bodyBytesMax.") { OnlyAbove = new("body", BodyBytesMax) },
            new RefusalDefinition(Full, "The queue contains as many jobs as the setting jobsMax allows."),
        ],
        Example = """{"job":17,"isNew":true,"state":"ready"}""",
    };

    private static OperationDefinition TakeDefinition => new()
    {
        Name = Take,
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
    };

    private static OperationDefinition ExtendDefinition => new()
    {
        Name = Extend,
        IsCondition = true,
        Summary = "Starts a new lease of a job that the caller has taken.",
        Access = OperationAccess.Update,
        HoldsUntil = "expiresAtMs",
        Parameters = [Queue, Job, Token, LeaseTime.Parameter(LeaseSummary, isAgain: true)],
        Fields = [Ok("whether the job was taken with this token"), ExpiresAtMs("null if ok is false")],
        KeyParameters = ["queue"],
        Example = """{"ok":true,"expiresAtMs":1767225600000}""",
    };

    private static OperationDefinition CompleteDefinition => new()
    {
        Name = Complete,
        IsCondition = true,
        Summary = "Removes a finished job from the queue.",
        Access = OperationAccess.Update,
        Parameters = [Queue, Job, Token, Result, ResultSeconds],
        Fields = [Ok("whether the job was taken with this token; if not, another worker has finished it, it will be attempted again, or it is dead")],
        KeyParameters = ["queue"],
        Example = """{"ok":true}""",
    };

    private static OperationDefinition AbandonDefinition => new()
    {
        Name = Abandon,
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
                Since = Levels.QueuesCountDropped,
                Example = "false",
            },
            new ParameterDefinition("reason", ValueType.String, "Why the attempt failed. The queue stores it if the job is now dead.") { IsOptional = true, Since = Levels.QueuesOrderJobs, BytesMax = 4096 },
        ],
        Fields = [Ok("whether the job was taken with this token"), new FieldDefinition("isDead", ValueType.Bool, "Whether the job is now dead.")],
        KeyParameters = ["queue"],
        Example = """{"ok":true,"isDead":false}""",
    };

    private static OperationDefinition StatsDefinition => new()
    {
        Name = Stats,
        Summary = "Counts the jobs of a queue. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        ChangesNothing = true,
        Parameters = [Queue],
        Fields =
        [
            new FieldDefinition("ready", ValueType.Long, "The number of ready jobs."),
            new FieldDefinition("taken", ValueType.Long, "The number of taken jobs."),
            new FieldDefinition("delayed", ValueType.Long, "The number of delayed jobs."),
            new FieldDefinition("dead", ValueType.Long, "The number of stored dead jobs."),
            new FieldDefinition("dropped", ValueType.Long, "The number of dead jobs that were deleted because of the setting deadMax, since the queue was last empty.") { Since = Levels.QueuesCountDropped },
        ],
        KeyParameters = ["queue"],
        Example = """{"ready":3,"taken":1,"delayed":0,"dead":0,"dropped":0}""",
    };

    private static OperationDefinition PeekDefinition => new()
    {
        Name = Peek,
        Summary = "Lists the jobs of a queue without taking them. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        ChangesNothing = true,
        Parameters = [Queue, Limit],
        Fields = [new FieldDefinition("jobs", ValueType.ListOf(ValueType.Record(
            JobNumber, Body, new FieldDefinition("state", ValueType.String, "ready, taken or delayed."), Attempts)), "The jobs, sorted by number.")],
        KeyParameters = ["queue"],
        Example = """{"jobs":[{"job":17,"body":1,"state":"ready","attempts":0}]}""",
    };

    private static OperationDefinition DeadDefinition => new()
    {
        Name = Dead,
        Summary = "Lists the dead jobs of a queue. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        ChangesNothing = true,
        Parameters = [Queue, Limit],
        Fields =
        [
            new FieldDefinition("jobs", ValueType.ListOf(ValueType.Record(JobNumber, Body, Attempts)), "The dead jobs, in the order of their deaths."),
            new FieldDefinition("reasons", ValueType.ListOf(ValueType.String), "Why each of them is dead; empty if that was not stored.") { Since = Levels.QueuesOrderJobs },
        ],
        KeyParameters = ["queue"],
        Example = """{"jobs":[{"job":17,"body":1,"attempts":5}],"reasons":["The mailbox is full."]}""",
    };

    private static OperationDefinition QueuesDefinition => new()
    {
        Name = Queues,
        Summary = "Lists the queues that contain jobs or results, sorted by name (ordinal order).",
        Access = OperationAccess.Read,
        Since = Levels.ListsQueues,
        Parameters =
        [
            new ParameterDefinition("prefix", ValueType.String, "The prefix of the names; all queues by default.") { IsOptional = true, BytesMax = 1024, Example = "\"mail/\"" },
            new ParameterDefinition("after", ValueType.String, "The value of 'next' from the previous page. The list starts after this name.") { IsOptional = true, BytesMax = 1024, Example = "\"mail/fr\"" },
            new ParameterDefinition("limit", ValueType.Long, "The maximum number of queues; 100 by default.") { IsOptional = true, Minimum = 1, Maximum = QueuesMax, Example = "10" },
        ],
        Fields =
        [
            new FieldDefinition(
                "queues",
                ValueType.ListOf(ValueType.Record(
                    new FieldDefinition("queue", ValueType.String, "The queue's name."),
                    new FieldDefinition("jobs", ValueType.Long, "The number of its jobs, without dead ones."),
                    new FieldDefinition("dead", ValueType.Long, "The number of its dead jobs."))),
                "The queues."),
            new FieldDefinition("next", ValueType.String, "The value of 'after' for the next page; null on the last page.", IsNullable: true),
        ],
        Example = """{"queues":[{"queue":"mail","jobs":3,"dead":0}],"next":null}""",
    };

    private static OperationDefinition RedriveDefinition => new()
    {
        Name = Redrive,
        Summary = "Makes a dead job ready again and resets its attempts.",
        Access = OperationAccess.Update,
        Parameters = [Queue, Job],
        Fields = [Ok("whether the job was dead and the queue had room for it")],
        KeyParameters = ["queue"],
        Example = """{"ok":true}""",
    };

    private static OperationDefinition DiscardDefinition => new()
    {
        Name = Discard,
        Summary = "Deletes a dead job.",
        Access = OperationAccess.Update,
        Parameters = [Queue, Job],
        Fields = [Ok("whether the job was dead")],
        KeyParameters = ["queue"],
        Example = """{"ok":true}""",
    };

    private static ParameterDefinition Queue => ParameterDefinition.Key("queue", "The queue's name.") with { Example = "\"mail\"" };

    private static ParameterDefinition Job => new("job", ValueType.Long, "The job's number.") { Minimum = 1, Example = "17" };

    private static ParameterDefinition Token => new("token", ValueType.Long, "The fencing token from take.") { Minimum = 1, Example = "18" };

    private static ParameterDefinition Lease => LeaseTime.Parameter(LeaseSummary);

    private static ParameterDefinition Delay => DelayFromOne with { Minimum = 0, Earlier = new EarlierParameter(Levels.QueuesCountDropped, DelayFromOne) };

    private static ParameterDefinition DelayFromOne => new("delaySeconds", ValueType.Long, "The number of seconds until the job is ready; none by default.")
    {
        IsOptional = true,
        Minimum = 1,
        Maximum = LeaseTime.SecondsMax,
    };

    private static ParameterDefinition Limit => new("limit", ValueType.Long, "The maximum number of jobs; 100 by default.")
    {
        IsOptional = true,
        Minimum = 1,
        Maximum = AnswerJobsMax,
    };

    private static FieldDefinition JobNumber => new("job", ValueType.Long, "The job's number.") { IsStamp = true };

    private static FieldDefinition Body => new("body", ValueType.Json, "The job's content.");
    private static FieldDefinition Attempts => new("attempts", ValueType.Long, "The number of attempts so far.");

    private static FieldDefinition Ok(string whether) => new("ok", ValueType.Bool, $"{char.ToUpperInvariant(whether[0])}{whether[1..]}.");

    private static FieldDefinition ExpiresAtMs(string whenNull) =>
        new("expiresAtMs", ValueType.Long, $"The end of the lease, in milliseconds since 1970-01-01 UTC; {whenNull}.", IsNullable: true);

    private static SettingDefinition Setting(string name, long value, long maximum, string summary) =>
        new(name, ValueType.Long, Value.Of(value), summary) { Minimum = 1, Maximum = maximum };
}
