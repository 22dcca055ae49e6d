using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Checkpoints;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Backups;

/// <summary>See <see cref="IClusterBackups"/>. Of the silos with a duty, the one with the first name does the work.</summary>
internal sealed class ClusterBackups(ClusterCheckpoints silos, ILocalSiloDetails self) : IClusterBackups
{
    /// <inheritdoc/>
    public async Task<BackupList> ListAsync()
    {
        var maker = await FindMakerAsync();
        try
        {
            return (await silos.AskAsync(maker, new KeeperQuestion(KeeperSubject.Backups))).Read<BackupList>()[0];
        }
        catch (Exception cause) when (cause is not JobRefusedException)
        {
            throw new JobRefusedException(JobRefusal.Unreachable, $"server {maker} makes the backups, and does not answer: try again");
        }
    }

    /// <inheritdoc/>
    public async Task<JobStatus> CreateAsync() =>
        await silos.BeginAsync(await FindMakerAsync(), new KeeperQuestion(KeeperSubject.CreateBackup));

    /// <summary>Whether this silo is the first one with a duty, and no silo is at work.</summary>
    public async Task<bool> HasTurnAsync(Func<BackupDuty, bool> hasDuty)
    {
        var (duties, _) = await AskAsync();
        return !duties.Any(static silo => silo.Duty.IsBusy) && duties.FirstOrDefault(silo => hasDuty(silo.Duty)).Name == self.Name;
    }

    private async Task<string> FindMakerAsync()
    {
        var (duties, silent) = await AskAsync();
        return duties.FirstOrDefault(static silo => silo.Duty.Makes).Name ?? throw (silent.Count > 0
            ? new JobRefusedException(
                JobRefusal.Unreachable, $"server {string.Join(", ", silent)} cannot be asked, and no other one makes backups")
            : new JobRefusedException(JobRefusal.NotHere, "no server that runs makes backups: start one with --backup-to"));
    }

    private async Task<(IReadOnlyList<(string Name, BackupDuty Duty)> Duties, IReadOnlyList<string> Silent)> AskAsync()
    {
        var (answers, silent) = await silos.AskAllAsync(new KeeperQuestion(KeeperSubject.BackupDuty));
        var byName = answers.OrderBy(static answer => answer.Silo, StringComparer.Ordinal);
        return ([.. byName.Select(static answer => (answer.Silo, answer.Answer.Read<BackupDuty>()[0]))], silent);
    }
}
