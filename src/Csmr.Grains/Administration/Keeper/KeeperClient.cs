using System.Globalization;
using Csmr.Grains.Administration.Backups;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Administration.Erasing;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Administration.Keeper;

/// <summary>Forwards the methods of the features to the <see cref="IKeeperGrain"/> of another silo.</summary>
internal sealed class KeeperClient(IKeeperGrain keeper) : ICheckpointGrain, IBackupGrain, IErasureGrain, IHistoryGrain
{
    /// <summary>
    /// Makes a client, or returns null if each silo has the grains of the features. A silo agrees to a level only if all silos know it. The
    /// version of the asked silo would not be enough, because the call may pass a relay.
    /// </summary>
    public static KeeperClient? Find(ISiloLevel level, IGrainFactory grains, string silo) =>
        level.Current.Level > Levels.Floor ? null : new KeeperClient(grains.GetGrain<IKeeperGrain>(ReplicaKey.OfSilo(silo)));

    public Task<CheckpointList> ListAsync() => ListCheckpointsAsync(id: null);

    public Task<CheckpointList> FindAsync(string id) => ListCheckpointsAsync(id);

    public Task DeleteAsync(string id) => AskAsync(new(KeeperSubject.Delete, id));

    public async Task<byte[]> ReadAsync(string id, string sha256, long offset) =>
        (await AskAsync(new(KeeperSubject.Read, id, Sha256: sha256, Offset: offset))).Content;

    public Task<JobStatus> CreateAsync(string? id, string[]? services) => AskOneAsync<JobStatus>(new(KeeperSubject.Create, id, services));

    public Task<JobStatus> VerifyAsync(string id) => AskOneAsync<JobStatus>(new(KeeperSubject.Verify, id));

    public Task<JobStatus> RestoreAsync(string id, Dictionary<string, string>? services, string? key, bool savesFirst) =>
        AskOneAsync<JobStatus>(new(savesFirst ? KeeperSubject.SaveAndRestore : KeeperSubject.Restore, id, Into: services, Key: key));

    public Task<JobStatus[]> ListJobsAsync() => AskManyAsync<JobStatus>(new(KeeperSubject.Jobs));

    public async Task<JobStatus?> FindJobAsync(string id) => (await AskManyAsync<JobStatus>(new(KeeperSubject.Jobs, id))).FirstOrDefault();

    public Task<BackupDuty> GetDutyAsync() => AskOneAsync<BackupDuty>(new(KeeperSubject.BackupDuty));

    public Task<BackupList> ListBackupsAsync() => AskOneAsync<BackupList>(new(KeeperSubject.Backups));

    public Task<JobStatus> CreateBackupAsync() => AskOneAsync<JobStatus>(new(KeeperSubject.CreateBackup));

    public Task<ErasureState> EraseAsync(Dictionary<string, long> slots, long segment)
    {
        var texts = slots.ToDictionary(static one => one.Key, static one => one.Value.ToString(CultureInfo.InvariantCulture));
        return AskOneAsync<ErasureState>(new(KeeperSubject.Erase, Into: texts, Offset: segment));
    }

    public Task<bool> HasScheduleAsync() => AskOneAsync<bool>(new(KeeperSubject.EraseDuty));

    public async Task<byte[]> PackCallsAsync() => (await AskAsync(new(KeeperSubject.Calls))).Content;

    public Task<SiloReport> ReportAsync() => AskOneAsync<SiloReport>(new(KeeperSubject.Report));

    public Task<WaitingClient[]> ListWaitersAsync(string group, string key) =>
        AskManyAsync<WaitingClient>(new(KeeperSubject.Waiters, group, Key: key));

    public Task<QueueLength[]> ListLengthsAsync(string group, string queue) =>
        AskManyAsync<QueueLength>(new(KeeperSubject.QueueLengths, group, Key: queue));

    public Task<SeenWorker[]> ListWorkersAsync(string group, string queue) =>
        AskManyAsync<SeenWorker>(new(KeeperSubject.QueueWorkers, group, Key: queue));

    public Task<bool> KeepProjectionAsync(string name) => Task.FromResult(false);

    private async Task<CheckpointList> ListCheckpointsAsync(string? id)
    {
        var answer = await AskAsync(new(KeeperSubject.Checkpoints, id));
        return new CheckpointList(answer.KeepsCheckpoints, new SiloJson(answer.Content).Read<StoredCheckpoint[]>());
    }

    private async Task<T> AskOneAsync<T>(KeeperQuestion question) => (await AskManyAsync<T>(question))[0];

    private async Task<T[]> AskManyAsync<T>(KeeperQuestion question) => new SiloJson((await AskAsync(question)).Content).Read<T[]>();

    private async Task<KeeperAnswer> AskAsync(KeeperQuestion question)
    {
        var answer = await keeper.AskAsync(question);
        return answer.Refusal is { } reason ? throw new JobRefusedException(reason, answer.Message) : answer;
    }
}
