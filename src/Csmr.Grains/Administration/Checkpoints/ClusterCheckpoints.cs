using Csmr.Composition.Findings;
using Csmr.Grains.Checkpoints;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>See <see cref="IClusterCheckpoints"/>.</summary>
internal sealed class ClusterCheckpoints(ClusterSilos silos) : IClusterCheckpoints
{
    /// <inheritdoc/>
    public async Task<ClusterList<KeptCheckpoint>> ListAsync()
    {
        var (answers, silent) = await silos.AskAllAsync(static (ICheckpointGrain grain) => grain.ListAsync());
        var all = answers.SelectMany(ListKept).OrderByDescending(static kept => kept.Checkpoint.Head?.CreatedAtMs ?? -1);
        return answers.Any(static one => one.Answer.HasStore) ? new([.. all], silent) : throw NobodyKeepsAny(silent);
    }

    /// <inheritdoc/>
    public async Task<KeptCheckpoint> FindAsync(string id)
    {
        var (answers, silent) = await AskUntilAsync(grain => grain.FindAsync(id), static list => list.Found.Count > 0);
        if (answers.SelectMany(ListKept).FirstOrDefault() is { } found)
        {
            return found;
        }

        if (silent.Length > 0)
        {
            throw Silent($"checkpoint '{Suggestion.Shown(id)}'", silent);
        }

        throw answers.Exists(static one => one.Answer.HasStore)
            ? new JobRefusedException(JobRefusal.Unknown, $"there is no checkpoint '{Suggestion.Shown(id)}' here")
            : NobodyKeepsAny(silent);
    }

    /// <inheritdoc/>
    public Task DeleteAsync(KeptCheckpoint checkpoint) => At(checkpoint.Silo).DeleteAsync(checkpoint.Checkpoint.Id);

    /// <inheritdoc/>
    public Task<byte[]> ReadAsync(KeptCheckpoint checkpoint, long offset) =>
        At(checkpoint.Silo).ReadAsync(checkpoint.Checkpoint.Id, checkpoint.Checkpoint.Sha256, offset);

    /// <inheritdoc/>
    public async Task<ClusterList<JobStatus>> ListJobsAsync()
    {
        var (answers, silent) = await silos.AskAllAsync(static (ICheckpointGrain grain) => grain.ListJobsAsync());
        return new([.. answers.SelectMany(static one => one.Answer).OrderByDescending(static job => job.StartedAtMs)], silent);
    }

    /// <inheritdoc/>
    public async Task<JobStatus?> FindJobAsync(string id)
    {
        var (answers, silent) = await AskUntilAsync(grain => grain.FindJobAsync(id), static job => job is not null);
        return silent.Length == 0 ? answers[^1].Answer : throw Silent($"job '{Suggestion.Shown(id)}'", silent);
    }

    /// <inheritdoc/>
    public async Task<JobStatus> CreateAsync(string? id, IReadOnlyList<string>? services)
    {
        // A silo that does not answer may have a checkpoint of this name. Then the list shows both.
        var (answers, silent) = await silos.AskAllAsync((ICheckpointGrain grain) => grain.FindAsync(id ?? ""));
        if (answers.SelectMany(ListKept).FirstOrDefault() is { } there)
        {
            throw new JobRefusedException(JobRefusal.Conflict, $"checkpoint '{id}' is there already, at server {there.Silo}: delete it first, or take another name");
        }

        string[] withStore = [.. answers.Where(static one => one.Answer.HasStore).Select(static one => one.Silo)];
        var silo = withStore.Contains(silos.Self) ? silos.Self : withStore.FirstOrDefault() ?? throw NobodyKeepsAny(silent);
        return await ClusterSilos.BeginAsync(silo, () => At(silo).CreateAsync(id, services?.ToArray()));
    }

    /// <inheritdoc/>
    public async Task<JobStatus> VerifyAsync(string id)
    {
        var silo = (await FindAsync(id)).Silo;
        return await ClusterSilos.BeginAsync(silo, () => At(silo).VerifyAsync(id));
    }

    /// <inheritdoc/>
    public Task<JobStatus> RestoreAsync(string id, IReadOnlyDictionary<string, string>? services, string? key) =>
        BeginRestoreAsync(id, services, key, savesFirst: false);

    /// <inheritdoc/>
    public Task<JobStatus> SaveAndRestoreAsync(string id, IReadOnlyDictionary<string, string>? services, string? key) =>
        BeginRestoreAsync(id, services, key, savesFirst: true);

    private static IEnumerable<KeptCheckpoint> ListKept(SiloAnswer<CheckpointList> one) =>
        one.Answer.Found.Select(checkpoint => new KeptCheckpoint(one.Silo, checkpoint));

    private static JobRefusedException Silent(string what, string[] silent) => new(
        JobRefusal.Unreachable, $"{what} may be at server {string.Join(", ", silent)}, which cannot be asked now: try again, or ask there");

    private static JobRefusedException NobodyKeepsAny(string[] silent) => silent.Length > 0
        ? Silent("the checkpoints", silent)
        : new JobRefusedException(JobRefusal.NotHere, "no server keeps checkpoints: start one with --checkpoints DIR");

    private ICheckpointGrain At(string silo) => silos.Get<ICheckpointGrain>(silo);

    /// <summary>Asks this silo, then all others at once. The wanted answer is the last one, and then no silo counts as silent.</summary>
    private async Task<(List<SiloAnswer<T>> Answers, string[] Silent)> AskUntilAsync<T>(
        Func<ICheckpointGrain, Task<T>> ask, Func<T, bool> isWanted)
    {
        List<SiloAnswer<T>> answers = [new(silos.Self, await ask(At(silos.Self)))];
        if (isWanted(answers[0].Answer))
        {
            return (answers, []);
        }

        string[] others = [.. silos.List().Where(silo => silo != silos.Self)];
        await foreach (var asked in Task.WhenEach(others.Select(silo => silos.TryAskAsync(silo, ask))))
        {
            if (await asked is not { } one)
            {
                continue;
            }

            answers.Add(one);
            if (isWanted(one.Answer))
            {
                return (answers, []);
            }
        }

        return (answers, [.. others.Except(answers.Select(static one => one.Silo))]);
    }

    private async Task<JobStatus> BeginRestoreAsync(string id, IReadOnlyDictionary<string, string>? services, string? key, bool savesFirst)
    {
        var silo = (await FindAsync(id)).Silo;
        return await ClusterSilos.BeginAsync(silo, () => At(silo).RestoreAsync(id, services?.ToDictionary(), key, savesFirst));
    }
}
