using Csmr.Replication.Ports;

namespace Csmr.Grains.Checkpoints;

/// <summary>The backups of the cluster, at whichever silo makes them. Each method may throw <see cref="JobRefusedException"/>.</summary>
public interface IClusterBackups
{
    /// <summary>Lists the good backups.</summary>
    Task<BackupList> ListAsync();

    /// <summary>Begins a backup outside of the schedule.</summary>
    Task<JobStatus> CreateAsync();
}

/// <summary>The good backups in a folder.</summary>
/// <param name="Place">The folder.</param>
/// <param name="Identity">The cluster's identity; null if it has none yet, or if its groups have not told it.</param>
/// <param name="Backups">The backups, the newest first. Those with another identity are from other clusters of the same name.</param>
/// <param name="NextAt">The next due time; null if there is none.</param>
/// <param name="Failure">The reason why the last try has failed; null if it has not.</param>
[Alias("csmr.BackupList")]
public sealed record BackupList(
    string Place, string? Identity, IReadOnlyList<StoredBackup> Backups, DateTimeOffset? NextAt, string? Failure)
{
    /// <summary>The time of the list, if the folder was too slow for a new one.</summary>
    public DateTimeOffset? ListedAt { get; init; }
}
