using System.Buffers;
using Csmr.Machines;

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
internal sealed class ScheduleMachine
    : IDivisibleStateMachine, IUndoableStateMachine, ITimedStateMachine, IMeasuredStateMachine, IStreamedStateMachine, ISizedStateMachine,
        INumberingStateMachine
{
    public ScheduleState State { get; private set; } = new();

    public long DataBytes => State.Bytes;

    public int Version { get; private set; } = MachineDefinition.FirstVersion;

    public bool HasSchedules => true;

    public long DueAtMs => State.FirstPlanAtMs;

    public IEnumerable<Invocation> FindDue(long nowMs)
    {
        foreach (var (queue, name, schedule) in State.FindUnplanned(nowMs))
        {
            var afterMs = schedule.Missed == MissedRuns.Skip ? Math.Max(schedule.AfterMs, nowMs - (schedule.GraceSeconds * 1000)) : schedule.AfterMs;
            var (dueMs, problem) = CronTimes.FindNext(schedule.Cron, schedule.Zone, afterMs);
            yield return ScheduleOperations.ToPlanRun(queue, name, schedule.Basis, dueMs ?? 0, problem);
        }
    }

    public IEnumerable<QueueFigures> CaptureFigures(long nowMs)
    {
        var state = State.Copy();
        return state.QueuesFrom("").Select(queue => new QueueFigures(
            state.In(queue).Count(),
            state.In(queue).Count(static schedule => schedule.Problem is not null),
            state.In(queue).Max(schedule => schedule.GetLateMs(nowMs))));
    }

    public Outcome Apply(Invocation invocation, in ApplyContext context) => ScheduleOperations.Table.Apply(this, invocation, context);

    public Footprint FootprintOf(Invocation invocation) => ScheduleOperations.Table.FootprintOf(invocation);

    public void Snapshot(IBufferWriter<byte> output) => ScheduleCodec.Write(State, output);

    public IStateView Capture() => new StateView<ScheduleState>(State.Copy(), ScheduleCodec.Write);

    public void Restore(ReadOnlyMemory<byte> snapshot) => this.RestoreWhole(snapshot);

    public void Restore(ref WireReader reader) => State = ScheduleCodec.Read(ref reader, Version);

    public void Raise(int version)
    {
        Version = version;
        State.Raise(version);
    }

    public IEnumerable<StateItem> CaptureItems() => ScheduleCodec.Items(State.Copy());

    public void Take(StateItem item) => ScheduleCodec.Take(item, State);

    public IEnumerable<StateItem> ItemsIn(string from, string? to) => ScheduleCodec.Items(State, from, to);

    public void Forget(string key)
    {
        foreach (var (_, name, _) in State.From(key).TakeWhile(entry => entry.Queue == key).ToArray())
        {
            State.Set(key, name, null);
        }
    }

    public void SkipNumbers(long last) => State.RaiseToken(last);

    public void Succeed(IStateMachine former) => State.RaiseToken(((ScheduleMachine)former).State.LastToken);

    public ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context) =>
        ScheduleOperations.Table.Find(invocation).Save is { } save
            ? save(this, invocation, context)
            : SaveSchedule(invocation.Text("queue"), invocation.Text("name"));

    public void PutBack(ReadOnlyMemory<byte> saved)
    {
        if (!saved.IsEmpty)
        {
            var reader = new WireReader(saved);
            State.Set(reader.String(), reader.String(), reader.Remaining > 0 ? ScheduleCodec.ReadSchedule(ref reader) : null);
        }
    }

    /// <summary>An update changes one schedule at most: the bytes are its queue and name, and the schedule if it exists.</summary>
    public byte[] SaveSchedule(string queue, string? name)
    {
        var writer = new WireWriter();
        if (name is not null)
        {
            writer.String(queue);
            writer.String(name);
            if (State.Find(queue, name) is { } schedule)
            {
                ScheduleCodec.WriteSchedule(schedule, writer);
            }
        }

        return writer.ToArray();
    }
}
