using Csmr.Grains.Checkpoints;

namespace Csmr.Grains.Administration.Backups;

/// <summary>See <see cref="IClusterBackups"/>. Of the silos with a duty, the one with the first name does the work.</summary>
internal sealed class ClusterBackups(ClusterSilos silos) : IClusterBackups
{
    /// <inheritdoc/>
    public async Task<BackupList> ListAsync()
    {
        var maker = await FindMakerAsync();
        try
        {
            return await silos.Get<IBackupGrain>(maker).ListBackupsAsync();
        }
        catch (Exception cause) when (cause is not JobRefusedException)
        {
            throw new JobRefusedException(JobRefusal.Unreachable, $"server {maker} makes the backups, and does not answer: try again");
        }
    }

    /// <inheritdoc/>
    public async Task<JobStatus> CreateAsync()
    {
        var maker = await FindMakerAsync();
        return await ClusterSilos.BeginAsync(maker, () => silos.Get<IBackupGrain>(maker).CreateBackupAsync());
    }

    /// <summary>Whether this silo is the first one with a duty, and no silo is at work.</summary>
    public async Task<bool> HasTurnAsync(Func<BackupDuty, bool> hasDuty)
    {
        var (duties, _) = await AskAsync();
        return !duties.Any(static one => one.Answer.IsBusy) && duties.FirstOrDefault(one => hasDuty(one.Answer))?.Silo == silos.Self;
    }

    private async Task<string> FindMakerAsync()
    {
        var (duties, silent) = await AskAsync();
        return duties.FirstOrDefault(static one => one.Answer.Makes)?.Silo ?? throw (silent.Length > 0
            ? new JobRefusedException(
                JobRefusal.Unreachable, $"server {string.Join(", ", silent)} cannot be asked, and no other one makes backups")
            : new JobRefusedException(JobRefusal.NotHere, "no server that runs makes backups: start one with --backup-to"));
    }

    private Task<(SiloAnswer<BackupDuty>[] Answers, string[] Silent)> AskAsync() =>
        silos.AskAllAsync(static (IBackupGrain grain) => grain.GetDutyAsync());
}
