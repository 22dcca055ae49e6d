using Csmr.Replication.Ports;

namespace Csmr.Grains.Checkpoints;

/// <summary>
/// The checkpoints of this silo. A checkpoint is made at one point of the composite order (R1), kept, verified, and restored in all services or in none (R2). Safe for concurrent use.
/// See <c>docs/operate/checkpoints.md</c>.
/// </summary>
public interface ICheckpoints
{
    /// <summary>The store; null if this silo keeps no checkpoints.</summary>
    ICheckpointStore? Store { get; }

    /// <summary>The jobs of this silo, the newest first: all running ones, and the last ones that have ended.</summary>
    IReadOnlyList<JobStatus> Jobs { get; }

    /// <summary>Begins to make a checkpoint.</summary>
    /// <param name="id">Its name; null for a new one.</param>
    /// <param name="services">The services; null for all.</param>
    /// <returns>The job.</returns>
    /// <exception cref="JobRefusedException">It cannot be made.</exception>
    JobStatus Create(string? id, IReadOnlyList<string>? services);

    /// <summary>Begins to read a checkpoint from its beginning to its end.</summary>
    /// <param name="id">The checkpoint.</param>
    /// <returns>The job.</returns>
    /// <exception cref="JobRefusedException">There is no such checkpoint.</exception>
    JobStatus Verify(string id);

    /// <summary>Begins to replace the states of services by those of a checkpoint.</summary>
    /// <param name="id">The checkpoint.</param>
    /// <param name="services">The services to restore: by their names in the checkpoint, the services that get their states. Null for all, each into the service of its name.</param>
    /// <param name="key">An idempotency key. The same key again does not restore again, and tells the end of the first job; null for none.</param>
    /// <returns>The job.</returns>
    /// <exception cref="JobRefusedException">There is no such checkpoint, or it does not fit the services. Nothing is changed.</exception>
    JobStatus Restore(string id, IReadOnlyDictionary<string, string>? services, string? key);
}

/// <summary>A job cannot be begun. Nothing is changed.</summary>
/// <param name="reason">The kind of the reason.</param>
/// <param name="message">The reason, and what to do.</param>
[GenerateSerializer, Alias("csmr.JobRefusedException")]
public sealed class JobRefusedException(JobRefusal reason, string message) : Exception(message)
{
    /// <summary>The kind of the reason.</summary>
    [Id(0)]
    public JobRefusal Reason { get; } = reason;
}

/// <summary>Why a job cannot be begun.</summary>
public enum JobRefusal
{
    /// <summary>There is no such checkpoint.</summary>
    Unknown,

    /// <summary>The request names something that does not exist, or an impossible name.</summary>
    Invalid,

    /// <summary>The request does not fit the present state: another checkpoint has the name, or a service has another machine or number of partitions.</summary>
    Conflict,

    /// <summary>This silo keeps no checkpoints, or runs too many jobs already.</summary>
    NotHere,

    /// <summary>A silo that may have the checkpoint or job does not answer. No job is begun.</summary>
    Unreachable,

    /// <summary>The silo that was to begin the job has not said whether it has.</summary>
    Unclear,

    /// <summary>A disk has failed.</summary>
    Fault,
}

/// <summary>The state of a job.</summary>
public enum JobState
{
    /// <summary>It runs.</summary>
    Running,

    /// <summary>It has succeeded.</summary>
    Done,

    /// <summary>It has failed. Nothing is changed.</summary>
    Failed,

    /// <summary>Its end is not known. The same request with the same key tells it.</summary>
    Unknown,
}

/// <summary>A job with its progress.</summary>
[Alias("csmr.JobStatus")]
public sealed record JobStatus
{
    /// <summary>Its name.</summary>
    public string Id { get; init; } = "";

    /// <summary><c>create</c>, <c>verify</c>, <c>restore</c> or <c>move</c>.</summary>
    public required string Kind { get; init; }

    /// <summary>The checkpoint that it makes, reads or restores; null for none.</summary>
    public string? Checkpoint { get; init; }

    /// <summary>The checkpoint in which a restore saves the present state first; null for none.</summary>
    public string? SavedAs { get; init; }

    /// <summary>The services that a restore leaves out, because the manifest does not have them; null for none.</summary>
    public IReadOnlyList<string>? Skipped { get; init; }

    /// <summary>The keys that it moves, and their new group; null for none.</summary>
    public string? Keys { get; init; }

    /// <summary>Its state.</summary>
    public JobState State { get; init; }

    /// <summary>Its phase: <c>cut</c>, <c>read</c>, <c>write</c>, <c>verify</c>, <c>load</c>, <c>commit</c>, <c>move</c>.</summary>
    public string Phase { get; init; } = "";

    /// <summary>Bytes of states that it has processed in this phase.</summary>
    public long BytesDone { get; init; }

    /// <summary>Bytes to process in this phase; null if that is not known.</summary>
    public long? BytesTotal { get; init; }

    /// <summary>Of a restore that has succeeded: the slot at which each group got its state. Writes of earlier slots are there only if the checkpoint has them.</summary>
    public IReadOnlyDictionary<string, long>? Slots { get; init; }

    /// <summary>When it began, in milliseconds since 1970-01-01 UTC.</summary>
    public long StartedAtMs { get; init; }

    /// <summary>When it ended; null while it runs.</summary>
    public long? EndedAtMs { get; init; }

    /// <summary>Why it failed, or why its end is not known; else null.</summary>
    public string? Error { get; init; }
}
