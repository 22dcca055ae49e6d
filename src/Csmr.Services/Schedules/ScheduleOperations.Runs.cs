using System.Diagnostics.CodeAnalysis;
using Csmr.Machines;
using Csmr.Services.Leases;

namespace Csmr.Services.Schedules;

/// <content>The operations on the run of a schedule.</content>
internal static partial class ScheduleOperations
{
    private const string PlanRunName = "plan-run";
    private const string HasRun = "Whether the caller still had the run.";
    private const long LeaseSecondsDefault = 30;

    // The next leader may know a time zone that this one lacks.
    private const long PlanAgainSeconds = 60;

    private static Operation<ScheduleMachine>[] OnRuns => [TakeRun, ExtendRun, CompleteRun, AbandonRun, PlanRun];

    private static Operation<ScheduleMachine> TakeRun => new(new()
    {
        Name = "take-run",
        Summary = "Takes a run that is due, with a lease. No other caller gets it before the lease ends.",
        Access = OperationAccess.Update,
        Since = Replay.Schedules,
        Takes = TakenPart.Some,
        HoldsUntil = "expiresAtMs",
        Parameters = [Queue, Seconds("leaseSeconds", "The length of the lease in seconds; 30 by default.")],
        Fields =
        [
            new FieldDefinition("name", ValueType.String, "The schedule's name; null if no run is due.", IsNullable: true),
            Time("dueAtMs", "The time of the run", "no run is due"),
            Body,
            new("token", ValueType.Long, "The fencing token, which is higher than those of all earlier attempts; null if no run is due.")
            {
                IsNullable = true,
                IsStamp = true,
            },
            new FieldDefinition(
                "attempt", ValueType.Long, "The number of this attempt, starting at 1; null if no run is due.", IsNullable: true),
            Time("expiresAtMs", "The end of the lease", "no run is due"),
        ],
        KeyParameters = ["queue"],
        Example = """{"name":"invoices","dueAtMs":1767234600000,"body":1,"token":7,"attempt":1,"expiresAtMs":1767234630000}""",
    })
    {
        Apply = Take,
    };

    private static Outcome Take(ScheduleMachine machine, Invocation call, ApplyContext at)
    {
        var queue = call.Text("queue");
        if (machine.State.FindReady(queue, at.TimeMs) is not { } name)
        {
            return Outcome.Done(new Value[call.Operation.Fields.Count]);
        }

        var ready = machine.State.Find(queue, name)!;
        var afterMs = ready.Attempts > 0 || ready.IsExtraNext ? ready.AfterMs : ready.Missed == MissedRuns.All ? ready.DueMs : at.TimeMs;
        ready = ready.IsExtraNext ? ready.WithExtraRun() : ready;
        var taken = Lease(ready, GetSeconds(call["leaseSeconds"], LeaseSecondsDefault), at.TimeMs) with
        {
            AfterMs = machine.Version >= Replay.RunsGoForward ? Math.Max(afterMs, ready.AfterMs) : afterMs,
            Attempts = ready.Attempts + 1,
            Token = machine.State.DrawNumber(),
        };
        machine.State.Set(queue, name, taken);
        return Outcome.Done(
            Value.Of(name), Value.Of(taken.DueMs), taken.Body, Value.Of(taken.Token), Value.Of(taken.Attempts), Value.Of(taken.UntilMs));
    }

    private static Operation<ScheduleMachine> ExtendRun => new(Update(
        "extend-run",
        "Starts a new lease of a run.",
        HasRun,
        Token,
        Seconds("leaseSeconds", "The length of the lease in seconds; by default, as long as before.")) with
    {
        IsCondition = true,
        HoldsUntil = "expiresAtMs",
        Fields = [Ok(HasRun), Time("expiresAtMs", "The end of the lease", "ok is false")],
        Example = """{"ok":true,"expiresAtMs":1767234630000}""",
    })
    {
        Apply = OnSchedule(static (_, before, call, nowMs) =>
            IsHeld(before, call, nowMs) && Lease(before, GetSeconds(call["leaseSeconds"], before.LeaseSeconds), nowMs) is var extended
                ? (extended, Outcome.Done(Value.Of(true), Value.Of(extended.UntilMs)))
                : (before, Outcome.Done(Value.Of(false), Value.Null))),
    };

    private static Operation<ScheduleMachine> CompleteRun => new(
        Update("complete-run", "Ends a run. The schedule then gets its next one.", HasRun, Token) with { IsCondition = true })
    {
        Apply = OnSchedule(static (_, before, call, nowMs) =>
            IsHeld(before, call, nowMs) ? (before.WithoutRun(), Answer(true)) : (before, Answer(false))),
    };

    private static Operation<ScheduleMachine> AbandonRun => new(Update(
        "abandon-run",
        "Gives a run back. A worker can take it again.",
        HasRun,
        Token,
        Seconds("delaySeconds", "The number of seconds until the run is ready; none by default.") with { Minimum = 0 }) with
    {
        IsCondition = true,
    })
    {
        Apply = OnSchedule(static (_, before, call, nowMs) =>
        {
            var untilMs = LeaseTime.After(GetSeconds(call["delaySeconds"], 0), nowMs);
            return IsHeld(before, call, nowMs)
                ? (before with { Token = 0, LeaseSeconds = 0, UntilMs = untilMs }, Answer(true))
                : (before, Answer(false));
        }),
    };

    private static Operation<ScheduleMachine> PlanRun => new(Update(
        PlanRunName,
        "Stores the time of the next run.",
        "Whether the schedule still needed it.",
        new ParameterDefinition("basis", ValueType.String, "The state of the schedule for which the time was computed."),
        new ParameterDefinition("dueAtMs", ValueType.Long, "The time."),
        new ParameterDefinition("problem", ValueType.String, "Why there is no time.") { IsOptional = true }) with
    {
        IsInternal = true,
    })
    {
        Apply = OnSchedule(Plan),
    };

    // N1: a time that a leader has computed for an earlier state of the schedule is not stored. Neither is a time that has had its run.
    private static (Schedule? After, Outcome Outcome) Plan(ScheduleMachine machine, Schedule? before, Invocation call, long nowMs)
    {
        if (before is null || machine.State.GetPlanTime(before) > nowMs || before.Basis != call.Text("basis"))
        {
            return (before, Answer(false));
        }

        var (dueMs, without) = (call.Number("dueAtMs"), before.WithoutRun());
        var isPast = machine.Version >= Replay.RunsGoForward && dueMs <= before.AfterMs;
        var problem = call.TextOrNull("problem") ?? (isPast ? "The leader has computed a time that is not after the last run." : null);
        return problem is null
            ? (without with { DueMs = dueMs }, Answer(true))
            : (without with { Problem = problem, UntilMs = LeaseTime.After(PlanAgainSeconds, nowMs) }, Answer(true));
    }

    public static Invocation ToPlanRun(string queue, string name, string basis, long dueAtMs, string? problem) =>
        new(Machine.Find(PlanRunName)!, [Value.Of(queue), Value.Of(name), Value.Of(basis), Value.Of(dueAtMs), Value.Of(problem)]);

    private static ParameterDefinition Token => new("token", ValueType.Long, "The fencing token from take-run.")
    {
        Minimum = 1,
        Example = "7",
    };

    private static bool IsHeld([NotNullWhen(true)] Schedule? schedule, Invocation call, long nowMs) =>
        schedule is { Token: > 0 } && schedule.Token == call.Number("token") && schedule.UntilMs > nowMs;

    private static Schedule Lease(Schedule schedule, long seconds, long nowMs) =>
        schedule with { LeaseSeconds = seconds, UntilMs = LeaseTime.After(seconds, nowMs) };
}
