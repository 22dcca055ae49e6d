using Csmr.Services.Leases;

namespace Csmr.Services.Schedules;

/// <summary>The definition of the <c>schedule</c> machine.</summary>
internal static partial class ScheduleOperations
{
    public const string Schedule = "schedule";
    public const string Unschedule = "unschedule";
    public const string Schedules = "schedules";
    public const string TakeRun = "take-run";
    public const string ExtendRun = "extend-run";
    public const string CompleteRun = "complete-run";
    public const string AbandonRun = "abandon-run";
    public const string PlanRun = "plan-run";
    public const string BadMissed = "schedule.bad-missed";
    public const long LeaseSecondsDefault = 30;
    public const long GraceSecondsDefault = 60;
    public const int LimitDefault = 100;
    public const int LimitMax = 1000;
    public const int AnswerBytesMax = 1 << 20;

    private const string HasRun = "Whether the caller still had the run.";

    public static MachineDefinition Machine { get; } = new(
        "schedule",
        "Recurring jobs by cron expression and time zone. Workers take each run with a lease.",
        [
            ScheduleDefinition,
            Update(Unschedule, "Removes a schedule with its run.", "Whether it existed."),
            SchedulesDefinition,
            TakeRunDefinition,
            ExtendRunDefinition,
            Update(CompleteRun, "Ends a run. The schedule then gets its next one.", HasRun, Token) with { IsCondition = true },
            Update(AbandonRun, "Gives a run back. A worker can take it again.", HasRun, Token, Seconds("delaySeconds", "The number of seconds until the run is ready; none by default.") with { Minimum = 0 }),
            PlanRunDefinition,
            StrictScheduleDefinition,
            WholeSchedulesDefinition,
        ])
    {
        Version = Levels.Newest,
        IsPartOfPlatform = true,
    };

    private static OperationDefinition ScheduleDefinition => Update(
        Schedule,
        "Adds or changes a schedule. If cron and timeZone mean the same as before, its next run stays too.",
        "Always true.",
        new ParameterDefinition("cron", ValueType.String, "The times: minute, hour, day, month and weekday. A sixth field in front gives the second.")
        {
            BytesMin = 1,
            BytesMax = 256,
            CheckText = CronTimes.CheckExpression,
            Example = "\"30 2 * * *\"",
        },
        new ParameterDefinition("timeZone", ValueType.String, "The IANA name of the time zone; UTC by default.")
        {
            IsOptional = true,
            BytesMin = 1,
            BytesMax = 64,
            CheckText = ServerZones.Check,
            Example = "\"Europe/Berlin\"",
        },
        new ParameterDefinition("body", ValueType.Json, "The content of each run; none by default.") { IsOptional = true, BytesMax = 65_536 },
        new ParameterDefinition("missed", ValueType.String, "The runs for times at which no worker took one: skip (none), once (one for all, the default) or all.") { IsOptional = true, BytesMax = 64 },
        Seconds("graceSeconds", "With skip, the number of seconds for which a run can still begin; 60 by default.")) with
    {
        Fields = [Ok("Always true."), new FieldDefinition("isNew", ValueType.Bool, "Whether the schedule was added.")],
        Refusals = [new RefusalDefinition(BadMissed, "missed is not skip, once or all.")],
        Example = """{"ok":true,"isNew":true}""",
    };

    private static OperationDefinition SchedulesDefinition => new()
    {
        Name = Schedules,
        Summary = "Lists the schedules of a queue, sorted by name (ordinal order).",
        Access = OperationAccess.Read,
        Since = Levels.Schedules,
        Parameters =
        [
            Queue,
            new ParameterDefinition("after", ValueType.String, "The value of 'next' from the previous page.") { IsOptional = true, BytesMax = 256 },
            new ParameterDefinition("limit", ValueType.Long, "The maximum number of schedules; 100 by default.") { IsOptional = true, Minimum = 1, Maximum = LimitMax },
        ],
        Fields =
        [
            new FieldDefinition(
                "schedules",
                ValueType.ListOf(ValueType.Record(
                    new FieldDefinition("name", ValueType.String, "The schedule's name."),
                    new FieldDefinition("cron", ValueType.String, "Its times."),
                    new FieldDefinition("timeZone", ValueType.String, "Its time zone."),
                    Body,
                    new FieldDefinition("missed", ValueType.String, "skip, once or all."),
                    Time("dueAtMs", "The time of its run", "the leader has not computed it yet"),
                    new FieldDefinition("attempts", ValueType.Long, "How often the run was taken."),
                    new FieldDefinition("problem", ValueType.String, "Why the leader could not compute a time; null if it could.", IsNullable: true))),
                "The schedules."),
            new FieldDefinition("next", ValueType.String, "The value of 'after' for the next page; null on the last page.", IsNullable: true),
        ],
        KeyParameters = ["queue"],
        Example = """{"schedules":[{"name":"invoices","cron":"30 2 * * *","timeZone":"UTC","body":1,"missed":"once","dueAtMs":1767234600000,"attempts":0,"problem":null}],"next":null}""",
    };

    private static OperationDefinition TakeRunDefinition => new()
    {
        Name = TakeRun,
        Summary = "Takes a run that is due, with a lease. No other caller gets it before the lease ends.",
        Access = OperationAccess.Update,
        Since = Levels.Schedules,
        Takes = TakenPart.Some,
        HoldsUntil = "expiresAtMs",
        Parameters = [Queue, Seconds("leaseSeconds", "The length of the lease in seconds; 30 by default.")],
        Fields =
        [
            new FieldDefinition("name", ValueType.String, "The schedule's name; null if no run is due.", IsNullable: true),
            Time("dueAtMs", "The time of the run", "no run is due"),
            Body,
            new FieldDefinition("token", ValueType.Long, "The fencing token, which is higher than those of all earlier attempts; null if no run is due.", IsNullable: true) { IsStamp = true },
            new FieldDefinition("attempt", ValueType.Long, "The number of this attempt, starting at 1; null if no run is due.", IsNullable: true),
            Time("expiresAtMs", "The end of the lease", "no run is due"),
        ],
        KeyParameters = ["queue"],
        Example = """{"name":"invoices","dueAtMs":1767234600000,"body":1,"token":7,"attempt":1,"expiresAtMs":1767234630000}""",
    };

    private static OperationDefinition ExtendRunDefinition =>
        Update(ExtendRun, "Starts a new lease of a run.", HasRun, Token, Seconds("leaseSeconds", "The length of the lease in seconds; by default, as long as before.")) with
        {
            IsCondition = true,
            HoldsUntil = "expiresAtMs",
            Fields = [Ok(HasRun), Time("expiresAtMs", "The end of the lease", "ok is false")],
            Example = """{"ok":true,"expiresAtMs":1767234630000}""",
        };

    private static OperationDefinition PlanRunDefinition => Update(
        PlanRun,
        "Stores the time of the next run.",
        "Whether the schedule still needed it.",
        new ParameterDefinition("basis", ValueType.String, "The state of the schedule for which the time was computed."),
        new ParameterDefinition("dueAtMs", ValueType.Long, "The time."),
        new ParameterDefinition("problem", ValueType.String, "Why there is no time.") { IsOptional = true }) with
    {
        IsInternal = true,
    };

    private static ParameterDefinition Queue => ParameterDefinition.Key("queue", "The name under which workers take the runs of some schedules.") with { Example = "\"nightly\"" };

    private static ParameterDefinition Token => new("token", ValueType.Long, "The fencing token from take-run.") { Minimum = 1, Example = "7" };

    private static FieldDefinition Body => new("body", ValueType.Json, "The content of each run; null if there is none.", IsNullable: true);

    /// <summary>Defines an update of one schedule that answers true or false.</summary>
    private static OperationDefinition Update(string name, string summary, string ok, params ParameterDefinition[] further) => new()
    {
        Name = name,
        Summary = summary,
        Access = OperationAccess.Update,
        Since = Levels.Schedules,
        Parameters = [Queue, new ParameterDefinition("name", ValueType.String, "The schedule's name in its queue.") { BytesMin = 1, BytesMax = 256, Example = "\"invoices\"" }, .. further],
        Fields = [Ok(ok)],
        KeyParameters = ["queue"],
        Example = """{"ok":true}""",
    };

    private static ParameterDefinition Seconds(string name, string summary) => new(name, ValueType.Long, summary) { IsOptional = true, Minimum = 1, Maximum = LeaseTime.SecondsMax };

    private static FieldDefinition Ok(string summary) => new("ok", ValueType.Bool, summary);

    private static FieldDefinition Time(string name, string summary, string nullIf) =>
        new(name, ValueType.Long, $"{summary}, in milliseconds since 1970-01-01 UTC; null if {nullIf}.", IsNullable: true);
}
