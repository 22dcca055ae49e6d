using Csmr.Replication.Ports;

namespace Csmr.Grains.Checkpoints;

/// <summary>
/// The checkpoints and jobs of all silos. A caller may reach another gateway with each request, so each gateway answers for all. Safe for concurrent use.
/// </summary>
public interface IClusterCheckpoints
{
    /// <summary>Lists the checkpoints of all silos, the newest first.</summary>
    /// <returns>The checkpoints.</returns>
    /// <exception cref="JobRefusedException">No silo keeps checkpoints.</exception>
    Task<ClusterList<KeptCheckpoint>> ListAsync();

    /// <summary>Finds a checkpoint. If several silos have one of the name, this silo's counts.</summary>
    /// <param name="id">Its name.</param>
    /// <returns>The checkpoint.</returns>
    /// <exception cref="JobRefusedException">There is no such checkpoint, or a silo that may have it does not answer.</exception>
    Task<KeptCheckpoint> FindAsync(string id);

    /// <summary>Deletes a checkpoint.</summary>
    /// <param name="checkpoint">The checkpoint.</param>
    /// <returns>Completes when it is deleted.</returns>
    /// <exception cref="JobRefusedException">It cannot be deleted.</exception>
    Task DeleteAsync(KeptCheckpoint checkpoint);

    /// <summary>Reads a piece of a checkpoint's file.</summary>
    /// <param name="checkpoint">The checkpoint.</param>
    /// <param name="offset">The first byte of the piece.</param>
    /// <returns>The bytes; none at the end.</returns>
    /// <exception cref="JobRefusedException">It cannot be read.</exception>
    Task<byte[]> ReadAsync(KeptCheckpoint checkpoint, long offset);

    /// <summary>Lists the jobs of all silos, the newest first.</summary>
    /// <returns>The jobs.</returns>
    Task<ClusterList<JobStatus>> ListJobsAsync();

    /// <summary>Finds a job.</summary>
    /// <param name="id">Its name.</param>
    /// <returns>The job; null if no silo knows it.</returns>
    /// <exception cref="JobRefusedException">A silo that may know it does not answer.</exception>
    Task<JobStatus?> FindJobAsync(string id);

    /// <summary>Begins to make a checkpoint: here, or at another silo if this one keeps none.</summary>
    /// <param name="id">Its name; null for a new one.</param>
    /// <param name="services">The services; null for all.</param>
    /// <returns>The job.</returns>
    /// <exception cref="JobRefusedException">It cannot be made.</exception>
    Task<JobStatus> CreateAsync(string? id, IReadOnlyList<string>? services);

    /// <summary>Begins to read a checkpoint from its beginning to its end, at the silo that has it.</summary>
    /// <param name="id">The checkpoint.</param>
    /// <returns>The job.</returns>
    /// <exception cref="JobRefusedException">There is no such checkpoint, or a silo that may have it does not answer.</exception>
    Task<JobStatus> VerifyAsync(string id);

    /// <summary>Begins to replace the states of services, at the silo that has the checkpoint; see <see cref="ICheckpoints.Restore"/>.</summary>
    /// <param name="id">The checkpoint.</param>
    /// <param name="services">The services to restore: by their names in the checkpoint, the services that get their states. Null for all, each into the service of its name.</param>
    /// <param name="key">An idempotency key. The same key again does not restore again, and tells the end of the first job; null for none.</param>
    /// <returns>The job.</returns>
    /// <exception cref="JobRefusedException">There is no such checkpoint, it does not fit the services, or a silo that may have it does not answer.</exception>
    Task<JobStatus> RestoreAsync(string id, IReadOnlyDictionary<string, string>? services, string? key);

    /// <summary>
    /// Begins a restore that first saves the present state of its services in a new checkpoint (<see cref="JobStatus.SavedAs"/>). It deletes no old checkpoint.
    /// </summary>
    /// <param name="id">The checkpoint.</param>
    /// <param name="services">See <see cref="RestoreAsync"/>.</param>
    /// <param name="key">An idempotency key; null for none.</param>
    /// <returns>The job.</returns>
    /// <exception cref="JobRefusedException">The restore cannot begin.</exception>
    Task<JobStatus> SaveAndRestoreAsync(string id, IReadOnlyDictionary<string, string>? services, string? key) =>
        throw new JobRefusedException(JobRefusal.NotHere, "this host cannot save the present state before a restore");
}

/// <summary>A checkpoint and the silo that keeps it.</summary>
/// <param name="Silo">The silo's name.</param>
/// <param name="Checkpoint">The checkpoint.</param>
public sealed record KeptCheckpoint(string Silo, StoredCheckpoint Checkpoint);

/// <summary>The checkpoints, or the jobs, of all silos of a cluster.</summary>
/// <typeparam name="T">Their type.</typeparam>
/// <param name="Items">Those of the silos that answer.</param>
/// <param name="Silent">The silos that do not answer.</param>
public sealed record ClusterList<T>(IReadOnlyList<T> Items, IReadOnlyList<string> Silent);
