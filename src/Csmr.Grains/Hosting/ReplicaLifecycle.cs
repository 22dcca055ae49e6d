using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas;
using Csmr.Grains.Silos;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting;

/// <summary>Starts the replicas of this silo when it has joined the cluster, and hands over their leaderships before it stops.</summary>
internal sealed partial class ReplicaLifecycle(
    LocalReplicas local, LocalStorage storage, IGrainFactory grains, TimeProvider clock, ILogger<ReplicaLifecycle> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan AttemptPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ActivationLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan HandOverTimeout = TimeSpan.FromSeconds(4);

    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(VerifySnapshotsAsync), ServiceLifecycleStage.ApplicationServices, VerifySnapshotsAsync);
        lifecycle.Subscribe(nameof(ReplicaLifecycle), ServiceLifecycleStage.Active + 1, StartAsync, StopAsync);
    }

    // The first search for a snapshot reads its whole file. That may take longer than the activation of a grain may.
    private Task VerifySnapshotsAsync(CancellationToken cancellationToken) => LongWork.RunAsync(() =>
    {
        foreach (var group in local.Groups.TakeWhile(_ => !cancellationToken.IsCancellationRequested))
        {
            try
            {
                storage.GetStore(group).FindNewest();
            }
            catch (TablesException)
            {
                // The replica tries again, and stops with the reason.
            }
        }
    });

    // The handshake comes first, so the other silos have accepted this one.
    private async Task StartAsync(CancellationToken cancellationToken)
    {
        local.Admit();
        await Task.WhenAll(local.Groups.Select(group => ActivateAsync(group, cancellationToken)));
    }

    /// <summary>Hands over all leaderships. The silo still takes calls at this stage, so the groups go on without an election timeout.</summary>
    private async Task StopAsync(CancellationToken cancellationToken)
    {
        local.IsStopping = true;
        try
        {
            await Task.WhenAll(local.Groups.Select(group => GetGrain(group).HandOverAsync(to: null)))
                .WaitAsync(HandOverTimeout, clock, cancellationToken);
        }
        catch (Exception cause)
        {
            LogNoHandOver(local.Silo, cause.Message);
        }
    }

    private async Task ActivateAsync(GroupPlan group, CancellationToken cancellationToken)
    {
        var limit = Deadline.After(ActivationLimit, clock);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                await GetGrain(group).StatusAsync(withDigest: false);
                return;
            }
            catch (Exception cause) when (cause is ReplicaUnavailableException or TimeoutException && !limit.IsOver)
            {
                // The membership snapshot does not contain this silo yet, or the machine was paused.
                await Task.Delay(AttemptPause, clock, cancellationToken);
            }
        }
    }

    private IPaxosLogGrain GetGrain(GroupPlan group) => grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(local.Silo, group.Id));

    [LoggerMessage(Level = LogLevel.Warning, Message = "Server {Silo} stops without having handed over all leaderships: {Reason}")]
    private partial void LogNoHandOver(string silo, string reason);
}
