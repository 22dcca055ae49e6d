using Csmr.Composition.Findings;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Silos;
using Csmr.Replication.Ports;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>See <see cref="IClusterCheckpoints"/>.</summary>
/// <param name="own">Answers for this silo.</param>
/// <param name="self">This silo.</param>
/// <param name="membership">The members of the cluster.</param>
/// <param name="grains">Makes references.</param>
internal sealed class ClusterCheckpoints(CheckpointKeeper own, ILocalSiloDetails self, IClusterMembershipService membership, IGrainFactory grains) : IClusterCheckpoints
{
    /// <inheritdoc/>
    public async Task<ClusterList<KeptCheckpoint>> ListAsync()
    {
        var (answers, silent) = await AskAllAsync(new KeeperQuestion(KeeperSubject.Checkpoints));
        return answers.Any(static answer => answer.Answer.KeepsCheckpoints)
            ? new ClusterList<KeptCheckpoint>([.. answers.SelectMany(ReadCheckpoints).OrderByDescending(static kept => kept.Checkpoint.Head?.CreatedAtMs ?? -1)], silent)
            : throw NobodyKeepsAny(silent);
    }

    /// <inheritdoc/>
    public async Task<KeptCheckpoint> FindAsync(string id)
    {
        var (found, keepsAny, silent) = await FindFirstAsync(new KeeperQuestion(KeeperSubject.Checkpoints, id), ReadCheckpoints);
        return found ?? throw (silent.Count > 0 ? Silent($"checkpoint '{Suggestion.Shown(id)}'", silent)
            : keepsAny ? new JobRefusedException(JobRefusal.Unknown, $"there is no checkpoint '{Suggestion.Shown(id)}' here")
            : NobodyKeepsAny(silent));
    }

    /// <inheritdoc/>
    public Task DeleteAsync(KeptCheckpoint checkpoint) => AskAsync(checkpoint.Silo, new KeeperQuestion(KeeperSubject.Delete, checkpoint.Checkpoint.Id));

    /// <inheritdoc/>
    public async Task<byte[]> ReadAsync(KeptCheckpoint checkpoint, long offset) =>
        (await AskAsync(checkpoint.Silo, new KeeperQuestion(KeeperSubject.Read, checkpoint.Checkpoint.Id, Sha256: checkpoint.Checkpoint.Sha256, Offset: offset))).Content;

    /// <inheritdoc/>
    public async Task<ClusterList<JobStatus>> ListJobsAsync()
    {
        var (answers, silent) = await AskAllAsync(new KeeperQuestion(KeeperSubject.Jobs));
        return new ClusterList<JobStatus>([.. answers.SelectMany(static answer => answer.Answer.Read<JobStatus>()).OrderByDescending(static job => job.StartedAtMs)], silent);
    }

    /// <inheritdoc/>
    public async Task<JobStatus?> FindJobAsync(string id)
    {
        var (found, _, silent) = await FindFirstAsync(new KeeperQuestion(KeeperSubject.Jobs, id), static answer => answer.Answer.Read<JobStatus>());
        return found ?? (silent.Count == 0 ? null : throw Silent($"job '{Suggestion.Shown(id)}'", silent));
    }

    /// <inheritdoc/>
    public async Task<JobStatus> CreateAsync(string? id, IReadOnlyList<string>? services)
    {
        // A silo that does not answer may have a checkpoint of this name. Then the list shows both.
        var (answers, silent) = await AskAllAsync(new KeeperQuestion(KeeperSubject.Checkpoints, id ?? ""));
        if (answers.SelectMany(ReadCheckpoints).FirstOrDefault() is { } there)
        {
            throw new JobRefusedException(JobRefusal.Conflict, $"checkpoint '{id}' is there already, at server {there.Silo}: delete it first, or take another name");
        }

        var keepers = answers.Where(static answer => answer.Answer.KeepsCheckpoints).Select(static answer => answer.Silo).Order(StringComparer.Ordinal).ToArray();
        var keeper = Array.Find(keepers, IsSelf) ?? keepers.FirstOrDefault() ?? throw NobodyKeepsAny(silent);
        return await BeginAsync(keeper, new KeeperQuestion(KeeperSubject.Create, id, services?.ToArray()));
    }

    /// <inheritdoc/>
    public async Task<JobStatus> VerifyAsync(string id) => await BeginAsync((await FindAsync(id)).Silo, new KeeperQuestion(KeeperSubject.Verify, id));

    /// <inheritdoc/>
    public Task<JobStatus> RestoreAsync(string id, IReadOnlyDictionary<string, string>? services, string? key) =>
        BeginRestoreAsync(KeeperSubject.Restore, id, services, key);

    /// <inheritdoc/>
    public Task<JobStatus> SaveAndRestoreAsync(string id, IReadOnlyDictionary<string, string>? services, string? key) =>
        BeginRestoreAsync(KeeperSubject.SaveAndRestore, id, services, key);

    private static IEnumerable<KeptCheckpoint> ReadCheckpoints((string Silo, KeeperAnswer Answer) answer) =>
        answer.Answer.Read<StoredCheckpoint>().Select(checkpoint => new KeptCheckpoint(answer.Silo, checkpoint));

    private static JobRefusedException Silent(string what, IReadOnlyList<string> silent) =>
        new(JobRefusal.Unreachable, $"{what} may be at server {string.Join(", ", silent)}, which cannot be asked now (it is down, or of an older release): try again, or ask there");

    private static JobRefusedException NobodyKeepsAny(IReadOnlyList<string> silent) => silent.Count > 0
        ? Silent("the checkpoints", silent)
        : new JobRefusedException(JobRefusal.NotHere, "no server keeps checkpoints: start one with --checkpoints DIR");

    private bool IsSelf(string silo) => string.Equals(silo, self.Name, StringComparison.Ordinal);

    /// <summary>Asks this silo, then all others at once. The first silo that has the answer ends the search.</summary>
    private async Task<(T? Found, bool KeepsAny, IReadOnlyList<string> Silent)> FindFirstAsync<T>(KeeperQuestion question, Func<(string Silo, KeeperAnswer Answer), IEnumerable<T>> read)
        where T : class
    {
        var here = await AskAsync(self.Name, question);
        var (found, keepsAny, silent) = (read((self.Name, here)).FirstOrDefault(), here.KeepsCheckpoints, new List<string>());
        if (found is not null)
        {
            return (found, keepsAny, silent);
        }

        await foreach (var asked in Task.WhenEach(Silos().Where(silo => !IsSelf(silo)).Select(silo => TryAskAsync(silo, question))))
        {
            var (silo, answer) = await asked;
            if (answer is null)
            {
                silent.Add(silo);
            }
            else if (read((silo, answer)).FirstOrDefault() is { } there)
            {
                return (there, KeepsAny: true, []);
            }

            keepsAny |= answer?.KeepsCheckpoints == true;
        }

        return (null, keepsAny, silent);
    }

    private async Task<JobStatus> BeginRestoreAsync(KeeperSubject about, string id, IReadOnlyDictionary<string, string>? services, string? key) =>
        await BeginAsync((await FindAsync(id)).Silo, new KeeperQuestion(about, id, Into: services?.ToDictionary(StringComparer.Ordinal), Key: key));

    /// <summary>Has a silo begin a job.</summary>
    public async Task<JobStatus> BeginAsync(string silo, KeeperQuestion question)
    {
        try
        {
            return (await AskAsync(silo, question)).Read<JobStatus>()[0];
        }
        catch (Exception cause) when (cause is not JobRefusedException)
        {
            throw new JobRefusedException(JobRefusal.Unclear, $"server {silo} has not said whether it has begun: GET /v1/jobs tells");
        }
    }

    /// <summary>Asks all silos, and names those that do not answer.</summary>
    public async Task<(IReadOnlyList<(string Silo, KeeperAnswer Answer)> Answers, IReadOnlyList<string> Silent)> AskAllAsync(
        KeeperQuestion question)
    {
        var answers = await Task.WhenAll(Silos().Select(silo => TryAskAsync(silo, question)));
        return (
            [.. answers.Where(static answer => answer.Answer is not null).Select(static answer => (answer.Silo, answer.Answer!))],
            [.. answers.Where(static answer => answer.Answer is null).Select(static answer => answer.Silo)]);
    }

    private IEnumerable<string> Silos() => membership.CurrentSnapshot.Members.Values
        .Where(static member => member.Status == SiloStatus.Active)
        .Select(static member => member.Name)
        .Append(self.Name)
        .Distinct(StringComparer.Ordinal);

    public async Task<(string Silo, KeeperAnswer? Answer)> TryAskAsync(string silo, KeeperQuestion question)
    {
        try
        {
            return (silo, await AskAsync(silo, question));
        }
        catch (Exception) when (!IsSelf(silo))
        {
            // The silo is not reached, or its release does not know the question.
            return (silo, null);
        }
    }

    /// <summary>Asks one silo.</summary>
    public async Task<KeeperAnswer> AskAsync(string silo, KeeperQuestion question) => Require(await (IsSelf(silo)
        ? Task.Run(() => own.AnswerAsync(question))
        : grains.GetGrain<IKeeperGrain>(ReplicaKey.OfSilo(silo)).AskAsync(question)));

    private static KeeperAnswer Require(KeeperAnswer answer) => answer.Refusal is { } reason ? throw new JobRefusedException(reason, answer.Message) : answer;
}
