using Csmr.Machines;
using Csmr.Machines.RowMachines;
using Csmr.Services.OlderForms;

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
internal sealed class ScheduleMachine()
    : RowMachine<ScheduleState>(MachineDefinition.FirstVersion), ITimedStateMachine, IMeasuredStateMachine, INumberingStateMachine
{
    public int Version => State.Level;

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

    public IEnumerable<QueueFigures> CaptureFigures(long nowMs) => CopyState().ListFigures(nowMs);

    public override Footprint FootprintOf(Invocation invocation) => ScheduleOperations.Table.FootprintOf(invocation);

    public void SkipNumbers(long last) => State.RaiseNumber(last);

    public override void Take(StateItem item)
    {
        // A header that is refused must raise no token.
        if (item.Key is null)
        {
            State.RaiseNumber(StateItems.ReadCounter(ScheduleState.Format, item.Body));
        }
        else
        {
            base.Take(item);
        }
    }

    public override void PutBack(ReadOnlyMemory<byte> saved)
    {
        if (IsOlderImage(saved))
        {
            ScheduleImage.PutBack(saved, State);
        }
        else
        {
            base.PutBack(saved);
        }
    }

    protected override OlderImageWriter? BeginOlderImage(Invocation invocation) =>
        Version < Levels.StoresWork ? replaced => ScheduleImage.Write(invocation.Text("queue"), replaced) : null;

    protected override Outcome Execute(Invocation invocation, in ApplyContext context) =>
        ScheduleOperations.Table.Apply(this, invocation, context);
}
