using Csmr.Machines;
using static Csmr.Services.Schedules.ScheduleOperations;

namespace Csmr.Services.Schedules;

/// <summary>The operations of the <c>schedule</c> machine for the people who run schedules, and not for their workers.</summary>
internal static class ScheduleManagement
{
    public static Operation<ScheduleMachine>[] Operations =>
    [
        Change(
            "pause-schedule",
            "Lets no run begin at the schedule's times. These count as missed. A run that has begun is finished.",
            static (schedule, _) => schedule with { IsPaused = true }),
        Change("resume-schedule", "Ends the pause of a schedule.", static (schedule, _) => schedule with { IsPaused = false }),
        Change(
            "run-now",
            "Makes one further run due now, also in a pause, unless such a run waits already. The schedule's times stay.",
            static (schedule, nowMs) => schedule.ExtraMs > 0 ? schedule : schedule with { ExtraMs = nowMs }),
        Queues,
    ];

    private static Operation<ScheduleMachine> Queues => new(new()
    {
        Name = "schedule-queues",
        Summary = "Lists the queues that have schedules, sorted by name (ordinal order).",
        Access = OperationAccess.Read,
        Since = Replay.ManagesSchedules,
        Parameters =
        [
            new ParameterDefinition("prefix", ValueType.String, "The prefix of the names; all queues by default.")
                { IsOptional = true, BytesMax = 1024 }.AsGuard(),
            new("after", ValueType.String, "The value of 'next' from the previous page.") { IsOptional = true, BytesMax = 1024 },
            new("limit", ValueType.Long, "The maximum number of queues; 100 by default.")
            {
                IsOptional = true,
                Minimum = 1,
                Maximum = LimitMax,
            },
        ],
        Fields =
        [
            new(
                "queues",
                ValueType.ListOf(ValueType.Record(
                    new FieldDefinition("queue", ValueType.String, "The queue's name."),
                    new FieldDefinition("schedules", ValueType.Long, "The number of its schedules."))),
                "The queues."),
            new("next", ValueType.String, "The value of 'after' for the next page; null on the last page.", IsNullable: true),
        ],
        Example = """{"queues":[{"queue":"nightly","schedules":3}],"next":null}""",
    })
    {
        Footprint = Arguments.ReadPrefix,
        Apply = static (machine, call, _) => ListQueues(machine.State, call),
    };

    private static Outcome ListQueues(ScheduleState state, Invocation call)
    {
        var (prefix, first) = (call.TextOrNull("prefix") ?? "", call.TextOrNull("after") is { } after ? after + '\0' : "");
        var (items, left, last) = (new JsonBuilder().BeginList(), call.Limit(LimitMax) ?? LimitDefault, (string?)null);
        var queues = state.ListQueues(string.CompareOrdinal(first, prefix) < 0 ? prefix : first);
        foreach (var (queue, count) in queues.TakeWhile(one => one.Queue.StartsWith(prefix, StringComparison.Ordinal)))
        {
            if (left-- == 0)
            {
                return Outcome.Done(items.EndList().ToValue(), Value.Of(last));
            }

            items.BeginObject().Member("queue").Text(last = queue).Member("schedules").Number(count).EndObject();
        }

        return Outcome.Done(items.EndList().ToValue(), Value.Null);
    }

    private static Operation<ScheduleMachine> Change(string name, string summary, Func<Schedule, long, Schedule> change) =>
        new(Update(name, summary, "Whether the schedule exists.") with { Since = Replay.ManagesSchedules, IsCondition = true })
        {
            Apply = OnSchedule((_, before, _, nowMs) =>
                (before is null ? null : change(before, nowMs), Outcome.Done(Value.Of(before is not null)))),
        };
}
