using System.Buffers;
using Csmr.Services.Leases;

namespace Csmr.Services.Schedules;

/// <summary>The <c>schedule</c> machine: recurring jobs by cron expression and time zone.</summary>
public sealed class ScheduleMachineType : IStateMachineType
{
    /// <inheritdoc/>
    public MachineDefinition Definition => ScheduleOperations.Machine;

    /// <inheritdoc/>
    public IStateMachine Create(MachineSettings settings) => new ScheduleMachine();
}

/// <summary>The leader computes the time of each run in <see cref="FindDue"/>. Replicas only store it, because their time zone data may differ.</summary>
internal sealed class ScheduleMachine : IDivisibleStateMachine, IUndoableStateMachine, ITimedStateMachine
{
    // The next leader may know a time zone that this one lacks.
    private const long PlanAgainSeconds = 60;

    private static readonly string[] MissedNames = ["once", "skip", "all"];

    private ScheduleState _state = new();
    private int _version = MachineDefinition.FirstVersion;

    public long DueAtMs => _state.FirstPlanAtMs;

    public IEnumerable<Invocation> FindDue(long nowMs)
    {
        foreach (var (queue, name, schedule) in _state.FindUnplanned(nowMs))
        {
            var afterMs = schedule.Missed == MissedRuns.Skip ? Math.Max(schedule.AfterMs, nowMs - (schedule.GraceSeconds * 1000)) : schedule.AfterMs;
            var (dueMs, problem) = CronTimes.FindNext(schedule.Cron, schedule.Zone, afterMs);
            yield return new Invocation(
                ScheduleOperations.Machine.Find(ScheduleOperations.PlanRun)!, [Value.Of(queue), Value.Of(name), Value.Of(schedule.Basis), Value.Of(dueMs ?? 0), Value.Of(problem)]);
        }
    }

    public Outcome Apply(Invocation invocation, in ApplyContext context)
    {
        var (queue, nowMs) = (invocation[0].AsString(), context.TimeMs);
        if (invocation.Operation.OfferedName == ScheduleOperations.Schedules)
        {
            return List(queue, invocation[1], invocation[2], withGrace: ThirdVersion.Is(invocation));
        }

        if (FindName(invocation, nowMs) is not { } name)
        {
            return Outcome.Done(new Value[invocation.Operation.Fields.Count]);
        }

        var before = _state.Find(queue, name);
        var (after, outcome) = invocation.Operation.OfferedName switch
        {
            ScheduleOperations.Schedule => Define(before, invocation, nowMs),
            ScheduleOperations.Unschedule => (null, Answer(before is not null)),
            ScheduleOperations.PlanRun => Plan(before, invocation, nowMs),
            ScheduleOperations.TakeRun => Take(name, before!, invocation[1], nowMs),
            _ => ChangeAttempt(before, invocation, nowMs),
        };
        _state.Set(queue, name, after);
        return outcome;
    }

    public Footprint FootprintOf(Invocation invocation) =>
        invocation.Operation.Access == OperationAccess.Read ? Footprint.Read(invocation[0].AsString()) : Footprint.Write(invocation[0].AsString());

    public void Snapshot(IBufferWriter<byte> output) => ScheduleCodec.Write(_state, output);

    public IStateView Capture() => new StateView<ScheduleState>(_state.Copy(), ScheduleCodec.Write);

    public void Restore(ReadOnlyMemory<byte> snapshot) => _state = ScheduleCodec.Read(snapshot, _version);

    public void Raise(int version)
    {
        _version = version;
        _state.Raise(version);
    }

    public IEnumerable<StateItem> CaptureItems() => ScheduleCodec.Items(_state.Copy());

    public void Take(StateItem item) => ScheduleCodec.Take(item, _state);

    public IEnumerable<StateItem> ItemsIn(string from, string? to) => ScheduleCodec.Items(_state, from, to);

    public void Forget(string key)
    {
        foreach (var (_, name, _) in _state.From(key).TakeWhile(entry => entry.Queue == key).ToArray())
        {
            _state.Set(key, name, null);
        }
    }

    public void Succeed(IStateMachine former) => _state.RaiseToken(((ScheduleMachine)former)._state.LastToken);

    /// <summary>An update changes one schedule at most: the bytes are its queue and name, and the schedule if it exists.</summary>
    public ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context)
    {
        var (writer, queue) = (new WireWriter(), invocation[0].AsString());
        if (FindName(invocation, context.TimeMs) is { } name)
        {
            writer.String(queue);
            writer.String(name);
            if (_state.Find(queue, name) is { } schedule)
            {
                ScheduleCodec.WriteSchedule(schedule, writer);
            }
        }

        return writer.ToArray();
    }

    public void PutBack(ReadOnlyMemory<byte> saved)
    {
        if (!saved.IsEmpty)
        {
            var reader = new WireReader(saved);
            _state.Set(reader.String(), reader.String(), reader.Remaining > 0 ? ScheduleCodec.ReadSchedule(ref reader) : null);
        }
    }

    private string? FindName(Invocation update, long nowMs) =>
        update.Operation.Name == ScheduleOperations.TakeRun ? _state.FindReady(update[0].AsString(), nowMs) : update[1].AsString();

    private (Schedule? After, Outcome Outcome) Define(Schedule? before, Invocation invocation, long nowMs)
    {
        var missed = invocation[5].IsNull ? 0 : Array.FindIndex(MissedNames, name => System.Text.Ascii.EqualsIgnoreCase(name, invocation[5].AsString()));
        if (missed < 0)
        {
            return (before, Outcome.Refused(ScheduleOperations.BadMissed, "Give skip, once or all for missed."));
        }

        if (ThirdVersion.Is(invocation) && !invocation[6].IsNull && (MissedRuns)missed != MissedRuns.Skip)
        {
            return (before, Outcome.Refused(ScheduleOperations.GraceWithoutSkip, "graceSeconds has an effect only if missed is skip. Give skip for missed, or leave graceSeconds out."));
        }

        var given = new Schedule(
            invocation[2].AsString(), invocation[3].IsNull ? "UTC" : invocation[3].AsString(), invocation[4], (MissedRuns)missed, GetSeconds(invocation[6], ScheduleOperations.GraceSecondsDefault));

        // Programs send their schedules at each start. That must not drop a run that is due. A run that has begun is finished in any case.
        var hasSameTimes = before is not null && HaveSameTimes(before, given);
        var after = hasSameTimes || before?.Attempts > 0
            ? before! with { Cron = given.Cron, Zone = given.Zone, Body = given.Body, Missed = given.Missed, GraceSeconds = given.GraceSeconds }
            : given;
        Value[] fields = [Value.Of(true), Value.Of(before is null)];
        var answer = Outcome.Done(ThirdVersion.Is(invocation) ? [.. fields, Value.Of(before is not null && !hasSameTimes)] : fields);
        return (hasSameTimes ? after : after with { AfterMs = Math.Max(before?.AfterMs ?? 0, nowMs) }, answer);
    }

    private bool HaveSameTimes(Schedule one, Schedule other) => _version >= Levels.SchedulesCompareMeanings
        ? CronLine.AreSame(one.Cron, other.Cron) && ZoneNames.AreSame(one.Zone, other.Zone)
        : one.Cron == other.Cron && one.Zone == other.Zone;

    // N1: a time that a leader has computed for an earlier state of the schedule is not stored. Neither is a time that has had its run.
    private (Schedule? After, Outcome Outcome) Plan(Schedule? before, Invocation invocation, long nowMs)
    {
        if (before is null || _state.GetPlanTime(before) > nowMs || before.Basis != invocation[2].AsString())
        {
            return (before, Answer(false));
        }

        var dueMs = invocation[3].AsLong();
        var problem = !invocation[4].IsNull ? invocation[4].AsString()
            : _version >= Levels.RunsGoForward && dueMs <= before.AfterMs ? "The leader has computed a time that is not after the last run."
            : null;
        var without = before.WithoutRun();
        return (problem is null ? without with { DueMs = dueMs } : without with { Problem = problem, UntilMs = LeaseTime.After(PlanAgainSeconds, nowMs) }, Answer(true));
    }

    private (Schedule? After, Outcome Outcome) Take(string name, Schedule ready, Value leaseSeconds, long nowMs)
    {
        var afterMs = ready.Attempts > 0 ? ready.AfterMs : ready.Missed == MissedRuns.All ? ready.DueMs : nowMs;
        var taken = Lease(ready, GetSeconds(leaseSeconds, ScheduleOperations.LeaseSecondsDefault), nowMs) with
        {
            AfterMs = _version >= Levels.RunsGoForward ? Math.Max(afterMs, ready.AfterMs) : afterMs,
            Attempts = ready.Attempts + 1,
            Token = _state.NextToken(),
        };
        return (taken, Outcome.Done(Value.Of(name), Value.Of(taken.DueMs), taken.Body, Value.Of(taken.Token), Value.Of(taken.Attempts), Value.Of(taken.UntilMs)));
    }

    private static (Schedule? After, Outcome Outcome) ChangeAttempt(Schedule? before, Invocation invocation, long nowMs)
    {
        var operation = invocation.Operation.Name;
        if (before is not { Token: > 0 } || before.Token != invocation[2].AsLong() || before.UntilMs <= nowMs)
        {
            return (before, operation == ScheduleOperations.ExtendRun ? Outcome.Done(Value.Of(false), Value.Null) : Answer(false));
        }

        switch (operation)
        {
            case ScheduleOperations.ExtendRun:
                var extended = Lease(before, GetSeconds(invocation[3], before.LeaseSeconds), nowMs);
                return (extended, Outcome.Done(Value.Of(true), Value.Of(extended.UntilMs)));
            case ScheduleOperations.AbandonRun:
                return (before with { Token = 0, LeaseSeconds = 0, UntilMs = LeaseTime.After(GetSeconds(invocation[3], 0), nowMs) }, Answer(true));
            case ScheduleOperations.CompleteRun:
                return (before.WithoutRun(), Answer(true));
            default:
                throw new ArgumentException($"The schedule has no operation '{operation}'.", nameof(invocation));
        }
    }

    private Outcome List(string queue, Value after, Value limit, bool withGrace)
    {
        var itemsMax = limit.IsNull ? ScheduleOperations.LimitDefault : Math.Clamp(limit.AsLong(), 1, ScheduleOperations.LimitMax);
        var items = new JsonBuilder().BeginList();
        var (count, next) = (0, (string?)null);
        foreach (var (_, name, schedule) in _state.From(queue, after.IsNull ? "" : after.AsString() + '\0').TakeWhile(entry => entry.Queue == queue))
        {
            if (count == itemsMax || items.Length > ScheduleOperations.AnswerBytesMax)
            {
                return Outcome.Done(items.EndList().ToValue(), Value.Of(next));
            }

            items.BeginObject().Member("name").Text(name).Member("cron").Text(schedule.Cron).Member("timeZone").Text(schedule.Zone).Member("body").Value(schedule.Body)
                .Member("missed").Text(MissedNames[(int)schedule.Missed]).Member("dueAtMs").Value(schedule.DueMs == 0 ? Value.Null : Value.Of(schedule.DueMs))
                .Member("attempts").Number(schedule.Attempts).Member("problem").Value(Value.Of(schedule.Problem));
            if (withGrace)
            {
                items.Member("graceSeconds").Value(schedule.Missed == MissedRuns.Skip ? Value.Of(schedule.GraceSeconds) : Value.Null);
            }

            items.EndObject();
            (count, next) = (count + 1, name);
        }

        return Outcome.Done(items.EndList().ToValue(), Value.Null);
    }

    private static Schedule Lease(Schedule schedule, long seconds, long nowMs) => schedule with { LeaseSeconds = seconds, UntilMs = LeaseTime.After(seconds, nowMs) };

    private static long GetSeconds(Value given, long otherwise) => given.IsNull ? otherwise : Math.Clamp(given.AsLong(), 0, LeaseTime.SecondsMax);

    private static Outcome Answer(bool isOk) => Outcome.Done(Value.Of(isOk));
}
