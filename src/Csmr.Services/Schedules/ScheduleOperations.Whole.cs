namespace Csmr.Services.Schedules;

/// <content>The operations of <c>csmr/v3</c>, which ignore and leave out nothing.</content>
internal static partial class ScheduleOperations
{
    public const string GraceWithoutSkip = "schedule.grace-without-skip";

    private static Operation<ScheduleMachine>[] Replacements => [StrictSchedule, WholeSchedules];

    private static Operation<ScheduleMachine> StrictSchedule => new(ThirdVersion.Of(Define.Definition) with
    {
        Parameters =
            [.. Define.Definition.Parameters.Select(static one => one.Name == "cron" ? one with { CheckText = CheckStrictly } : one)],
        Fields =
        [
            .. Define.Definition.Fields,
            new FieldDefinition("hasNewTimes", ValueType.Bool, "Whether the schedule had other times before. Then the runs that were due and had not begun are dropped."),
        ],
        Refusals = [.. Define.Definition.Refusals, new(GraceWithoutSkip, "graceSeconds is given, but missed is not skip.")],
        Example = """{"ok":true,"isNew":true,"hasNewTimes":false}""",
    })
    {
        Apply = OnSchedule(static (machine, before, call, nowMs) => SetSchedule(machine, before, call, nowMs, isStrict: true)),
    };

    private static Operation<ScheduleMachine> WholeSchedules => new(ThirdVersion.Of(Schedules.Definition) with
    {
        Fields =
        [
            Schedules.Definition.Fields[0] with
            {
                Type = ValueType.ListOf(ValueType.Record(
                [
                    .. Schedules.Definition.Fields[0].Type.Element!.Fields,
                    new FieldDefinition("graceSeconds", ValueType.Long, "For how long a run can still begin; null unless missed is skip.", IsNullable: true),
                ])),
            },
            Schedules.Definition.Fields[1],
        ],
        Example = """
            {"schedules":[{"name":"invoices","cron":"30 2 * * *","timeZone":"UTC","body":1,"missed":"skip","dueAtMs":1767234600000,"attempts":0,"problem":null,"graceSeconds":60}],"next":null}
            """,
    })
    {
        Apply = static (machine, call, _) => List(machine.State, call, withGrace: true),
    };

    private static string? CheckStrictly(string cron) => CronTimes.CheckExpression(cron) ?? CronDialects.CheckDays(CronLine.Read(cron));
}
