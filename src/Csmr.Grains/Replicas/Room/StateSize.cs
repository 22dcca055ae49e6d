using Csmr.Grains.Routing;

namespace Csmr.Grains.Replicas.Room;

/// <summary>
/// FS2: keeps a state that is loaded as one array below the largest such snapshot. Only a snapshot tells the size, so they come closer
/// near the limit.
/// </summary>
/// <param name="Snapshot">The size of the newest snapshot.</param>
/// <param name="Growth">The most that the state may have grown since.</param>
internal readonly record struct StateSize(long Snapshot, long Growth)
{
    private const long SnapshotMax = 2048L << 20;
    private const long Full = 1792L << 20;
    private const long Severe = 1920L << 20;
    private const long GrowthMin = 32L << 20;

    /// <summary>Whether the state may have used up a quarter of the room that its last snapshot has left.</summary>
    public bool NeedsSnapshot => Growth >= Math.Max(GrowthMin, (SnapshotMax - Snapshot) / 4);

    /// <summary>Between two snapshots it counts the growth too, because writes go on while a large snapshot is written.</summary>
    public Shortage? FindShortage(GroupId group)
    {
        var isSevere = Snapshot + Growth >= Severe;
        return isSevere || Snapshot >= Full
            ? new Shortage(
                $"The state of group '{group}' is near {SnapshotMax >> 30} GiB, the most that a snapshot can have. "
                + "Delete data, or move keys to another group.",
                isSevere)
            : null;
    }
}
