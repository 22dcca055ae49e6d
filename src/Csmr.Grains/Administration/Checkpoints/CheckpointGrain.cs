using Csmr.Grains.Checkpoints;
using Csmr.Grains.Silos;
using Csmr.Replication.Ports;
using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>The checkpoints and jobs of one silo. Each method may throw <see cref="JobRefusedException"/>.</summary>
[Alias("csmr.ICheckpointGrain"), GrainInterfaceType("csmr.ICheckpointGrain")]
internal interface ICheckpointGrain : IAddressable
{
    [Alias("List"), ResponseTimeout("00:00:05")]
    Task<CheckpointList> ListAsync();

    /// <summary>Lists the checkpoint of this name, if the silo has it.</summary>
    [Alias("Find"), ResponseTimeout("00:00:05")]
    Task<CheckpointList> FindAsync(string id);

    [Alias("Delete"), ResponseTimeout("00:00:05")]
    Task DeleteAsync(string id);

    /// <summary>Reads a piece of a checkpoint's file. The piece is empty at the end.</summary>
    /// <param name="sha256">The checkpoint's hash. Another checkpoint may have got its name since the first piece was read.</param>
    [Alias("Read"), ResponseTimeout("00:00:05")]
    Task<byte[]> ReadAsync(string id, string sha256, long offset);

    /// <inheritdoc cref="ICheckpoints.Create"/>
    [Alias("Create"), ResponseTimeout("00:00:05")]
    Task<JobStatus> CreateAsync(string? id, string[]? services);

    /// <inheritdoc cref="ICheckpoints.Verify"/>
    [Alias("Verify"), ResponseTimeout("00:00:05")]
    Task<JobStatus> VerifyAsync(string id);

    /// <summary>See <see cref="ICheckpoints.Restore"/> and <see cref="IClusterCheckpoints.SaveAndRestoreAsync"/>.</summary>
    [Alias("Restore"), ResponseTimeout("00:00:05")]
    Task<JobStatus> RestoreAsync(string id, Dictionary<string, string>? services, string? key, bool savesFirst);

    [Alias("ListJobs"), ResponseTimeout("00:00:05")]
    Task<JobStatus[]> ListJobsAsync();

    [Alias("FindJob"), ResponseTimeout("00:00:05")]
    Task<JobStatus?> FindJobAsync(string id);
}

/// <summary>Checkpoints of one silo.</summary>
/// <param name="HasStore">Whether the silo keeps checkpoints at all.</param>
[Alias("csmr.CheckpointList")]
internal sealed record CheckpointList(bool HasStore, IReadOnlyList<StoredCheckpoint> Found);

/// <summary>See <see cref="ICheckpointGrain"/>.</summary>
[GrainType(ReplicaKey.AdministrationPrefix + "checkpoints"), Pinned, GrainDirectory(PinnedDirectory.Name), Reentrant]
internal sealed class CheckpointGrain(CheckpointService own) : SiloOnlyGrain, IGrainWithStringKey, ICheckpointGrain
{
    private const int PieceBytes = 1 << 20;

    public Task<CheckpointList> ListAsync() => RunAsync(() => new CheckpointList(own.Store is not null, own.Store?.List() ?? []));

    public Task<CheckpointList> FindAsync(string id) =>
        RunAsync(() => new CheckpointList(own.Store is not null, own.Store?.Find(id) is { } found ? [found] : []));

    public async Task DeleteAsync(string id)
    {
        if (!await RunAsync(() => own.Delete(id)))
        {
            throw NotThere(id);
        }
    }

    public Task<byte[]> ReadAsync(string id, string sha256, long offset) => RunAsync(() => Read(id, sha256, offset));

    public Task<JobStatus> CreateAsync(string? id, string[]? services) => RunAsync(() => own.Create(id, services));

    public Task<JobStatus> VerifyAsync(string id) => RunAsync(() => own.Verify(id));

    public Task<JobStatus> RestoreAsync(string id, Dictionary<string, string>? services, string? key, bool savesFirst) =>
        RunAsync(() => own.Restore(id, services, key, savesFirst));

    public Task<JobStatus[]> ListJobsAsync() => Task.FromResult(own.Jobs.ToArray());

    public Task<JobStatus?> FindJobAsync(string id) => Task.FromResult(own.Jobs.FirstOrDefault(job => job.Id == id));

    // The work uses files, so it must not be a turn of the grain.
    private static async Task<T> RunAsync<T>(Func<T> work)
    {
        try
        {
            return await Task.Run(work);
        }
        catch (CheckpointException cause)
        {
            // Either a disk failed, or the request was wrong.
            var reason = cause.InnerException is IOException or UnauthorizedAccessException ? JobRefusal.Fault : JobRefusal.Invalid;
            throw new JobRefusedException(reason, cause.Message);
        }
    }

    private static JobRefusedException NotThere(string id) => new(JobRefusal.Unknown, $"checkpoint '{id}' is not there any more");

    private byte[] Read(string id, string sha256, long offset)
    {
        if (own.Store is not { } store || store.Find(id) is not { } found || found.Sha256 != sha256)
        {
            throw NotThere(id);
        }

        using var file = store.OpenRead(id);
        file.Position = offset;
        var piece = new byte[Math.Clamp(found.FileBytes - offset, 0, PieceBytes)];
        file.ReadExactly(piece);
        return piece;
    }
}
