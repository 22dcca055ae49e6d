using Csmr.Grains.Replicas;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Administration.Removing;

/// <summary>J5: parks the groups that have left the manifest, as soon as no older program can need this data directory.</summary>
internal sealed class ParkingLoop(LocalReplicas local, ISiloLevel level, LoopContext context)
    : BackgroundLoop("parking", OnFailure.Retry(Pause), context)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        if (local.Removed is not { } removed || removed.ListStored() is [])
        {
            return null;
        }

        if (level.Current.Level < Levels.DropsServices)
        {
            return Pause;
        }

        await LongWork.RunAsync(removed.Park);
        return null;
    }
}
