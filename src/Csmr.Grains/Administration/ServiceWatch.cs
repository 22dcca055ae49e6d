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
    ReplicaReports reports, GroupPlan plan, Measured kind, LocalStorage storage, IGrainFactory grains, IWorkflowHost workflows,
    TimeProvider clock)
{
    // A group on disk may have millions of queues or messages. The pause keeps their figures at a twentieth of a processor.
    private const int PausesPerMeasuring = 20;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    private readonly GroupId _group = plan.Id;
    private volatile QueueInspection? _inspection;
    private Deadline _next;
    private TimeSpan _took;
    private Task _measuring = Task.CompletedTask;

    /// <summary>Returns the watch of a group; null if its machine has no figures.</summary>
    public static ServiceWatch? For(
        ReplicaReports reports, GroupPlan group, LocalStorage storage, IGrainFactory grains, IWorkflowHost workflows, TimeProvider clock) =>
        FindKind(group, workflows) is { } kind ? new ServiceWatch(reports, group, kind, storage, grains, workflows, clock) : null;

    /// <summary>Takes the status of this silo's replica; null if it does not answer.</summary>
    public void Note(ReplicaStatus? status)
    {
        if (status is not { IsServing: true })
        {
            _next = default;
            Forget();
            return;
        }

        if (_next.IsOver && _measuring.IsCompleted)
        {
            _next = Deadline.After(TimeSpan.FromTicks(Math.Max(Pause.Ticks, PausesPerMeasuring * _took.Ticks)), clock);
            _measuring = MeasureAsync(status.TimeMs);
        }
    }

    private static Measured? FindKind(GroupPlan group, IWorkflowHost workflows) =>
        group.Definition.IsEntity ? Measured.Messages
        : workflows.Workflows?.Groups.Contains(group.Id) == true ? Measured.Workflows
        : group.Definition.IsPartOfPlatform && group.Shards[0].Machine.Create(group.Shards[0].Settings) is IMeasuredStateMachine machine
            ? (machine.HasSchedules ? Measured.Schedules : Measured.Jobs)
            : null;

    private async Task MeasureAsync(long nowMs)
    {
        try
        {
            // TB9: the copies may have rows on disk.
            using var scope = storage.GetStore(plan).Views.Enter("the figures for the metrics");
            var replica = grains.GetGrain<IReplicaGrain>(ReplicaKey.Of(reports.Silo, _group));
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
            reports.ReportFailedDuty(_group, DutyRunner.Figures, cause);
        }
    }

    private Task<T> RunAsync<T>(Func<T> measure) => Task.Run(() =>
    {
        var begun = clock.GetTimestamp();
        var measured = measure();
        _took = clock.GetElapsedTime(begun);
        return measured;
    });

    private async Task MeasureQueuesAsync(IReplicaGrain replica, long nowMs)
    {
        var captured = await replica.CaptureFiguresAsync(nowMs);
        if (kind == Measured.Jobs)
        {
            var inspection = _inspection ??= new QueueInspection(_group, clock);
            reports.Queues[_group] = await RunAsync(() => inspection.Inspect(captured.Queues));
            ServiceGauges.Note(reports.Silo, _group.Name, kind, inspection.Total);
        }
        else
        {
            var total = await RunAsync(() => captured.Queues.Aggregate(default(QueueFigures), static (all, one) => all.Add(one)));
            ServiceGauges.Note(reports.Silo, _group.Name, kind, total);
        }
    }

    private async Task MeasureOutboxesAsync(IReplicaGrain replica, long nowMs)
    {
        var captured = await replica.CaptureOutboxesAsync();
        var measured = await RunAsync(() => captured.Outboxes.MeasureServices(nowMs));

        // A shared group has an empty machine of its own name, and may have those of removed services.
        var services = Array.FindAll(measured, one => !one.IsEmpty || plan.Shards.Any(shard => shard.Service == one.Service));
        ServiceGauges.Note(reports.Silo, _group.Name, kind, services);
        reports.Outboxes[_group] = new OutboxReport(
            _group.Name, nowMs, measured.Sum(static one => one.Messages.Failed), measured.Max(static one => one.Messages.WaitMs));
    }

    private async Task MeasureWorkflowsAsync(IReplicaGrain replica, long nowMs)
    {
        await MeasureOutboxesAsync(replica, nowMs);
        var counts = await WorkflowCounts.ReadAsync(
            (operation, arguments) => workflows.CallAsync(operation, arguments, waits: false, CancellationToken.None), _group);
        WorkflowGauges.Note(reports.Silo, _group.Name, counts, nowMs);
        reports.Workflows[_group] = WorkflowReport.Of(_group.Name, counts, nowMs);
    }

    private void Forget()
    {
        _inspection = null;
        ServiceGauges.Forget(reports.Silo, _group.Name);
        reports.Queues.TryRemove(_group, out _);
        reports.Outboxes.TryRemove(_group, out _);
        WorkflowGauges.Forget(reports.Silo, _group.Name);
        reports.Workflows.TryRemove(_group, out _);
    }
}
