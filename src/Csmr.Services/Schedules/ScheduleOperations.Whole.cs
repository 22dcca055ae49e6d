namespace Csmr.Services.Schedules;

/// <content>The operations of <c>csmr/v3</c>, which ignore and leave out nothing.</content>
internal static partial class ScheduleOperations
{
    public const string GraceWithoutSkip = "schedule.grace-without-skip";

    private static OperationDefinition StrictScheduleDefinition => ThirdVersion.Of(ScheduleDefinition) with
    {
        Parameters = [.. ScheduleDefinition.Parameters.Select(static parameter => parameter.Name == "cron" ? parameter with { CheckText = CheckStrictly } : parameter)],
        Fields =
        [
            .. ScheduleDefinition.Fields,
            new FieldDefinition("hasNewTimes", ValueType.Bool, "Whether the schedule had other times before. Then the runs that were due and had not begun are dropped."),
        ],
        Refusals = [.. ScheduleDefinition.Refusals, new RefusalDefinition(GraceWithoutSkip, "graceSeconds is given, but missed is not skip.")],
        Example = """{"ok":true,"isNew":true,"hasNewTimes":false}""",
    };

    private static OperationDefinition WholeSchedulesDefinition => ThirdVersion.Of(SchedulesDefinition) with
    {
        Fields =
        [
            SchedulesDefinition.Fields[0] with
            {
                Type = ValueType.ListOf(ValueType.Record(
                [
                    .. SchedulesDefinition.Fields[0].Type.Element!.Fields,
                    new FieldDefinition("graceSeconds", ValueType.Long, "For how long a run can still begin; null unless missed is skip.", IsNullable: true),
                ])),
            },
            SchedulesDefinition.Fields[1],
        ],
        Example = """
            {"schedules":[{"name":"invoices","cron":"30 2 * * *","timeZone":"UTC","body":1,"missed":"skip","dueAtMs":1767234600000,"attempts":0,"problem":null,"graceSeconds":60}],"next":null}
            """,
    };

    private static string? CheckStrictly(string cron) => CronTimes.CheckExpression(cron) ?? CronDialects.CheckDays(CronLine.Read(cron));
}
