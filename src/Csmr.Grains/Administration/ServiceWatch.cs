using Csmr.Calls;
using Csmr.Client.Hosting;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Machines;

namespace Csmr.Grains.Administration;

/// <summary>
/// Measures the queues, outboxes or workflows of a group that this silo leads. It writes no log entry. It wakes no idle group, except
/// one with workflows, which it asks with a read.
/// </summary>
internal sealed class ServiceWatch(
    ReplicaReports reports, GroupId group, Measured kind, IGrainFactory grains, IWorkflowHost workflows, TimeProvider clock)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    private volatile QueueInspection? _inspection;
    private Deadline _next;
    private Task _measuring = Task.CompletedTask;

    /// <summary>Returns the watch of a group; null if its machine has no figures.</summary>
    public static ServiceWatch? For(
        ReplicaReports reports, GroupPlan group, IGrainFactory grains, IWorkflowHost workflows, TimeProvider clock) =>
        FindKind(group, workflows) is { } kind ? new ServiceWatch(reports, group.Id, kind, grains, workflows, clock) : null;

    /// <summary>Takes the status of this silo's replica; null if it does not answer.</summary>
    public void Note(ReplicaStatus? status)
    {
        if (status is not { IsServing: true })
        {
            _next = default;
            Forget();
            return;
        }

        if (kind == Measured.Messages)
        {
            ServiceGauges.NoteMigration(reports.Silo, group.Name, status.Code?.Migration);
        }

        if (_next.IsOver && _measuring.IsCompleted)
        {
            _next = Deadline.After(Pause, clock);
            _measuring = MeasureAsync(status.TimeMs);
        }
    }

    private static Measured? FindKind(GroupPlan group, IWorkflowHost workflows) =>
        group.Definition.IsEntity ? Measured.Messages
        : workflows.Workflows?.Groups.Contains(group.Id) == true ? Measured.Workflows
        : group.Machine.Definition.IsPartOfPlatform && group.Machine.Create(group.Settings) is IMeasuredStateMachine machine
            ? (machine.HasSchedules ? Measured.Schedules : Measured.Jobs)
            : null;

    private async Task MeasureAsync(long nowMs)
    {
        try
        {
            var replica = grains.GetGrain<IReplicaGrain>(ReplicaKey.Of(reports.Silo, group));
            await (kind switch
            {
                Measured.Messages => MeasureOutboxesAsync(replica, nowMs),
                Measured.Workflows => MeasureWorkflowsAsync(replica, nowMs),
                _ => MeasureQueuesAsync(replica, nowMs),
            });
        }
        catch (Exception cause)
        {
            // Old figures would hide the failure.
            Forget();
            reports.ReportFailedDuty(group, DutyRunner.Figures, cause);
        }
    }

    private async Task MeasureQueuesAsync(IReplicaGrain replica, long nowMs)
    {
        var captured = await replica.CaptureFiguresAsync(nowMs);
        await Task.Run(() => ServiceGauges.Note(reports.Silo, group.Name, kind, captured.Queues));
        if (kind == Measured.Jobs)
        {
            var inspection = _inspection ??= new QueueInspection(group, clock);
            reports.Queues[group] = await Task.Run(() => inspection.Inspect(captured.Queues));
        }
    }

    private async Task MeasureOutboxesAsync(IReplicaGrain replica, long nowMs)
    {
        var captured = await replica.CaptureOutboxesAsync();
        var figures = await Task.Run(() => captured.Outboxes.Measure(nowMs));
        ServiceGauges.Note(reports.Silo, group.Name, Measured.Messages, [figures]);
        reports.Outboxes[group] = new OutboxReport(group.Name, nowMs, figures.Failed, figures.WaitMs);
        if (kind == Measured.Messages)
        {
            ServiceGauges.NoteFailingCalls(reports.Silo, group.Name, captured.Outboxes.FailingCalls);
        }
    }

    private async Task MeasureWorkflowsAsync(IReplicaGrain replica, long nowMs)
    {
        await MeasureOutboxesAsync(replica, nowMs);
        var counts = await WorkflowCounts.ReadAsync(
            (operation, arguments) => workflows.CallAsync(operation, arguments, waits: false, CancellationToken.None), group);
        WorkflowGauges.Note(reports.Silo, group.Name, counts, nowMs);
        reports.Workflows[group] = WorkflowReport.Of(group.Name, counts, nowMs);
    }

    private void Forget()
    {
        _inspection = null;
        ServiceGauges.Forget(reports.Silo, group.Name);
        reports.Queues.TryRemove(group, out _);
        reports.Outboxes.TryRemove(group, out _);
        WorkflowGauges.Forget(reports.Silo, group.Name);
        reports.Workflows.TryRemove(group, out _);
    }
}
