using Csmr.Replication.Ports;

namespace Csmr.Grains.Hosting;

/// <summary>Says how long a silo keeps checkpoints. A rule never deletes a checkpoint that is unfinished, damaged, or in use by a job.</summary>
public sealed class CheckpointOptions
{
    /// <summary>How many of the newest checkpoints are kept; 0 for all.</summary>
    public int KeptMax { get; set; }

    /// <summary>For how many days they are kept; 0 for ever.</summary>
    public int KeptDays { get; set; }

    /// <summary>For how long a deleted value may stay in the files of replicas; null for no limit.</summary>
    public TimeSpan? EraseWithin { get; set; }

    /// <summary>Lists the checkpoints that are not kept. The newest one is always kept.</summary>
    /// <param name="store">The store.</param>
    /// <param name="now">The time.</param>
    /// <returns>Their names.</returns>
    internal IEnumerable<string> ListOutdated(ICheckpointStore store, DateTimeOffset now)
    {
        var oldestMs = now.AddDays(-KeptDays).ToUnixTimeMilliseconds();
        return KeptMax == 0 && KeptDays == 0 ? [] : store.List()
            .Where(static checkpoint => checkpoint.Head is not null)
            .Where((checkpoint, newer) => newer > 0 && ((KeptMax > 0 && newer >= KeptMax) || (KeptDays > 0 && checkpoint.Head!.CreatedAtMs < oldestMs)))
            .Select(static checkpoint => checkpoint.Id);
    }
}
