using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;

namespace Csmr.Grains.Administration;

/// <summary>Measures the queues of one group while this silo leads it. This writes no log entry, and wakes no idle group.</summary>
internal sealed class ServiceWatch(LocalReplicas local, GroupId group, bool hasSchedules, IGrainFactory grains, TimeProvider clock)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    private volatile QueueInspection? _inspection;
    private Deadline _next;
    private Task _measuring = Task.CompletedTask;

    /// <summary>Returns the watch of a group; null if its machine has no figures.</summary>
    public static ServiceWatch? For(LocalReplicas local, GroupPlan group, IGrainFactory grains, TimeProvider clock) =>
        group.Machine.Definition.IsPartOfPlatform && group.Machine.Create(group.Settings) is IMeasuredStateMachine machine
            ? new ServiceWatch(local, group.Id, machine.HasSchedules, grains, clock)
            : null;

    /// <summary>Takes the status of this silo's replica; null if it does not answer.</summary>
    public void Note(ReplicaStatus? status)
    {
        if (status is not { IsServing: true })
        {
            _next = default;
            Forget();
        }
        else if (_next.IsOver && _measuring.IsCompleted)
        {
            _next = Deadline.After(Pause, clock);
            _measuring = MeasureAsync(status.TimeMs);
        }
    }

    private async Task MeasureAsync(long nowMs)
    {
        try
        {
            var captured = await grains.GetGrain<IReplicaGrain>(ReplicaKey.Of(local.Silo, group)).CaptureFiguresAsync(nowMs);
            await Task.Run(() => ServiceGauges.Note(local.Silo, group.Name, hasSchedules, captured.Queues));
            if (!hasSchedules)
            {
                var inspection = _inspection ??= new QueueInspection(group, clock);
                local.Queues[group] = await Task.Run(() => inspection.Inspect(captured.Queues));
            }
        }
        catch (Exception)
        {
            // The replica stops or restarts. Old figures would hide that.
            Forget();
        }
    }

    private void Forget()
    {
        _inspection = null;
        ServiceGauges.Forget(local.Silo, group.Name);
        local.Queues.TryRemove(group, out _);
    }
}
