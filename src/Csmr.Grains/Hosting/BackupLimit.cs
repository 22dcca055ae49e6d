using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Replication.Multicast;

namespace Csmr.Grains.Hosting;

/// <summary>A backup is one atomic call, so it has the same limit of groups.</summary>
public static class BackupLimit
{
    /// <summary>Says why a plan can have no backups; null if it can.</summary>
    public static string? FindObstacle(Plan plan) =>
        CheckpointService.ListLasting(plan.Groups).Length is > MulticastCall.DestinationsMax and var count
            ? $"a backup can have {MulticastCall.DestinationsMax} groups, and the manifest has {count}, spare groups included. "
                + "Lower 'spares' or 'partitions', or turn backups off and make checkpoints of some services at a time"
            : null;
}
