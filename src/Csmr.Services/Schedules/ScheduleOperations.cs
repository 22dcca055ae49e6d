using Csmr.Machines;
using Csmr.Services.Leases;

namespace Csmr.Services.Schedules;

/// <summary>The operations of the <c>schedule</c> machine. This file has those on the schedules themselves.</summary>
internal static partial class ScheduleOperations
{
    public const string BadMissed = "schedule.bad-missed";
    public const long GraceSecondsDefault = 60;
    public const int LimitDefault = 100;
    public const int LimitMax = 1000;
    public const int AnswerBytesMax = 1 << 20;

    private static readonly string[] MissedNames = ["once", "skip", "all"];

    public static OperationTable<ScheduleMachine> Table { get; } =
        new([Define, Unschedule, Schedules, .. OnRuns, .. Replacements, .. ScheduleManagement.Operations]);

    public static MachineDefinition Machine { get; } =
        Table.Define("schedule", "Recurring jobs by cron expression and time zone. Workers take each run with a lease.", Levels.StoresWork);

    private static Operation<ScheduleMachine> Define => new(Update(
        "schedule",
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
    })
    {
        Apply = OnSchedule(static (machine, before, call, nowMs) => SetSchedule(machine, before, call, nowMs, isStrict: false)),
    };

    private static (Schedule? After, Outcome Outcome) SetSchedule(
        ScheduleMachine machine, Schedule? before, Invocation call, long nowMs, bool isStrict)
    {
        var missed = Array.FindIndex(MissedNames, name => System.Text.Ascii.EqualsIgnoreCase(name, call.TextOrNull("missed") ?? "once"));
        if (missed < 0)
        {
            return (before, Outcome.Refused(BadMissed, "Give skip, once or all for missed."));
        }

        if (isStrict && !call["graceSeconds"].IsNull && (MissedRuns)missed != MissedRuns.Skip)
        {
            return (before, Outcome.Refused(
                GraceWithoutSkip, "graceSeconds has an effect only if missed is skip. Give skip for missed, or leave graceSeconds out."));
        }

        var grace = GetSeconds(call["graceSeconds"], GraceSecondsDefault);
        var given = new Schedule(call.Text("cron"), call.TextOrNull("timeZone") ?? "UTC", call["body"], (MissedRuns)missed, grace);

        // Programs send their schedules at each start. That must not drop a run that is due. A run that has begun is finished in any case.
        var hasSameTimes = before is not null && (machine.Version >= Replay.SchedulesCompareMeanings
            ? CronLine.AreSame(before.Cron, given.Cron) && ZoneNames.AreSame(before.Zone, given.Zone)
            : before.Cron == given.Cron && before.Zone == given.Zone);
        var after = hasSameTimes || before?.Attempts > 0
            ? before! with { Cron = given.Cron, Zone = given.Zone, Body = given.Body, Missed = given.Missed, GraceSeconds = grace }
            : given with { IsPaused = before?.IsPaused == true, ExtraMs = before?.ExtraMs ?? 0 };
        Value[] fields = [Value.Of(true), Value.Of(before is null)];
        var answer = Outcome.Done(
            isStrict ? [.. fields, Value.Of(before is not null && !hasSameTimes), Value.Null, Value.Of(nowMs)] : fields);
        return (hasSameTimes ? after : after with { AfterMs = Math.Max(before?.AfterMs ?? 0, nowMs) }, answer);
    }

    private static Operation<ScheduleMachine> Unschedule =>
        new(Update("unschedule", "Removes a schedule with its run.", "Whether it existed."))
    {
        Apply = OnSchedule(static (_, before, _, _) => (null, Answer(before is not null))),
    };

    private static Operation<ScheduleMachine> Schedules => new(new()
    {
        Name = "schedules",
        Summary = "Lists the schedules of a queue, sorted by name (ordinal order).",
        Access = OperationAccess.Read,
        Since = Replay.Schedules,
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
    })
    {
        Apply = static (machine, call, _) => List(machine.State, call, isWhole: false),
    };

    private static Outcome List(ScheduleState state, Invocation call, bool isWhole)
    {
        var (queue, first) = (call.Text("queue"), call.TextOrNull("after") is { } after ? after + '\0' : "");
        var (items, itemsMax) = (new JsonBuilder().BeginList(), call.Limit(LimitMax) ?? LimitDefault);
        var (count, next) = (0, (string?)null);
        foreach (var (name, schedule) in state.ListSchedules(queue, first))
        {
            if (count == itemsMax || items.Length > AnswerBytesMax)
            {
                return Outcome.Done(items.EndList().ToValue(), Value.Of(next));
            }

            items.BeginObject().Member("name").Text(name).Member("cron").Text(schedule.Cron).Member("timeZone").Text(schedule.Zone)
                .Member("body").Value(schedule.Body).Member("missed").Text(MissedNames[(int)schedule.Missed])
                .Member("dueAtMs").Value(schedule.DueMs == 0 ? Value.Null : Value.Of(schedule.DueMs))
                .Member("attempts").Number(schedule.Attempts).Member("problem").Value(Value.Of(schedule.Problem));
            if (isWhole)
            {
                items.Member("graceSeconds").Value(schedule.Missed == MissedRuns.Skip ? Value.Of(schedule.GraceSeconds) : Value.Null)
                    .Member("isPaused").Value(Value.Of(schedule.IsPaused))
                    .Member("extraAtMs").Value(schedule.ExtraMs == 0 ? Value.Null : Value.Of(schedule.ExtraMs));
            }

            items.EndObject();
            (count, next) = (count + 1, name);
        }

        return Outcome.Done(items.EndList().ToValue(), Value.Null);
    }

    private static ParameterDefinition Queue => ParameterDefinition.Key("queue", "The name under which workers take the runs of some schedules.") with { Example = "\"nightly\"" };

    private static FieldDefinition Body => new("body", ValueType.Json, "The content of each run; null if there is none.", IsNullable: true);

    /// <summary>Defines an update of one schedule that answers true or false.</summary>
    public static OperationDefinition Update(string name, string summary, string ok, params ParameterDefinition[] further) => new()
    {
        Name = name,
        Summary = summary,
        Access = OperationAccess.Update,
        Since = Replay.Schedules,
        Parameters = [Queue, new ParameterDefinition("name", ValueType.String, "The schedule's name in its queue.") { BytesMin = 1, BytesMax = 256, Example = "\"invoices\"" }, .. further],
        Fields = [Ok(ok)],
        KeyParameters = ["queue"],
        Example = """{"ok":true}""",
    };

    private static ParameterDefinition Seconds(string name, string summary) => new(name, ValueType.Long, summary) { IsOptional = true, Minimum = 1, Maximum = LeaseTime.SecondsMax };

    private static FieldDefinition Ok(string summary) => new("ok", ValueType.Bool, summary);

    private static FieldDefinition Time(string name, string summary, string nullIf) =>
        new(name, ValueType.Long, $"{summary}, in milliseconds since 1970-01-01 UTC; null if {nullIf}.", IsNullable: true);

    /// <summary>Executes an update of the schedule that the call names. A missing schedule is null, before and after it.</summary>
    public static Func<ScheduleMachine, Invocation, ApplyContext, Outcome> OnSchedule(
        Func<ScheduleMachine, Schedule?, Invocation, long, (Schedule? After, Outcome Outcome)> change) => (machine, call, at) =>
        {
            var (queue, name) = (call.Text("queue"), call.Text("name"));
            var (after, outcome) = change(machine, machine.State.Find(queue, name), call, at.TimeMs);
            machine.State.Set(queue, name, after);
            return outcome;
        };

    private static long GetSeconds(Value given, long otherwise) =>
        given.IsNull ? otherwise : Math.Clamp(given.AsLong(), 0, LeaseTime.SecondsMax);

    private static Outcome Answer(bool isOk) => Outcome.Done(Value.Of(isOk));
}
