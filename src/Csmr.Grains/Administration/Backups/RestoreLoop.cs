using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Administration.Upgrades;
using Csmr.Grains.Calls;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Hosting;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Administration.Backups;

/// <summary>
/// Restores a backup into a new cluster, and opens the gate when the cluster has data. The groups refuse a second restore (R4), so any silo
/// may try again at any time.
/// </summary>
internal sealed partial class RestoreLoop(
    Plan plan,
    BackupOptions options,
    RestoreGate gate,
    ClusterIdentity identity,
    ClusterBackups cluster,
    CheckpointService checkpoints,
    ClusterUpgrade upgrade,
    JobList jobs,
    LoopContext context,
    ILogger<RestoreLoop> logger)
    : BackgroundLoop("restore", OnFailure.Retry(2 * options.Pause, PausesMax * options.Pause), context)
{
    /// <summary>The kind of its job.</summary>
    public const string Kind = "restore-backup";

    private const int StartPausesInOne = 10;
    private const int PausesMax = 16;

    private bool _wasNew;

    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        if (await IsUsedAsync().WaitAsync(stopping) is not { } isUsed)
        {
            // While the groups elect their leaders, a cluster with data waits here too.
            return options.Pause / StartPausesInOne;
        }

        if (isUsed)
        {
            gate.Open();
            LogOpen(_wasNew ? "The cluster is restored" : "The cluster has data, so --restore-from has no effect");
            return null;
        }

        if (!_wasNew)
        {
            _wasNew = true;
            LogWaiting(options.Source?.Place ?? "a backup");
        }

        var isRestored = options.Source is { } source && await TryAsync(source, stopping).WaitAsync(stopping);
        return isRestored ? TimeSpan.Zero : options.Pause;
    }

    protected override bool TryReport(Exception cause)
    {
        gate.NoteFailure();
        LogFailed(cause.Message);
        return true;
    }

    private async Task<bool?> IsUsedAsync()
    {
        try
        {
            return await identity.IsUsedAsync();
        }
        catch (NotDoneException)
        {
            return null;
        }
    }

    /// <summary>Restores the backup, if it is this silo's turn.</summary>
    private async Task<bool> TryAsync(IBackupStore source, CancellationToken cancellationToken)
    {
        if (!await cluster.HasTurnAsync(static duty => duty.Restores))
        {
            return false;
        }

        // After a restart in its first moments, a cluster does not raise its level at once. It has no data to go back with, and the
        // backup may be of the newest level.
        if (!identity.HasLevel(Levels.Newest))
        {
            var status = await upgrade.FinishAsync(cancellationToken);
            if (!status.IsFinished)
            {
                throw new NotDoneException(string.Join("; ", status.Obstacles));
            }
        }

        string[] ids = options.SourceId is { } named ? [named] : await ListTriesAsync(source, cancellationToken);
        foreach (var (position, id) in ids.Index())
        {
            try
            {
                await jobs.RunAsync(new JobStatus { Kind = Kind, Checkpoint = id }, async job =>
                {
                    var content = await source.OpenAsync(id, cancellationToken);
                    var targets = RestorePlan.Make(plan, content.Head, services: null);
                    await checkpoints.Restorer.RestoreFirstAsync(job, content, targets, ClusterIdentity.MakeNew());
                    foreach (var service in targets.Skipped)
                    {
                        LogLeftOut(id, SkippedServices.Describe(service));
                    }
                });
                LogRestored(id, source.Place);
                return true;
            }
            catch (CheckpointException cause) when (position < ids.Length - 1)
            {
                // Only damage leads to an older backup. After any other failure, the next try may restore this one.
                LogSkipped(cause.Message);
            }
            catch (JobRefusedException cause) when (cause.Reason == JobRefusal.Invalid)
            {
                throw new NotDoneException($"backup {id} does not fit the manifest: {cause.Message}. Start with the backup's manifest");
            }
        }

        throw new NotDoneException(
            $"{source.Place} has no backup: no pair of files NAME.checkpoint and NAME.verified. Backups are in a folder with the "
            + "cluster's name. Correct --restore-from, or remove it to start without data");
    }

    // If two incremental backups fail, their base is probably damaged, and each further one would load it again.
    private static string[] ListTries(IReadOnlyList<StoredBackup> backups) =>
    [
        .. backups.Where((backup, at) => backup.Base is null || backups.Take(at).Count(newer => newer.Base == backup.Base) < 2)
            .Select(static backup => backup.Id),
    ];

    private async Task<string[]> ListTriesAsync(IBackupStore source, CancellationToken cancellationToken)
    {
        var broken = await source.ListBrokenAsync(cancellationToken);
        var good = await source.ListAsync(cancellationToken);
        if (good.Count == 0 && broken.Count > 0)
        {
            throw new NotDoneException(
                $"no backup in {source.Place} can be restored: the newest one, {broken[0].Id}, {broken[0].Flaw}. "
                + "Bring a good copy of that file, or remove --restore-from to start without data");
        }

        foreach (var backup in broken)
        {
            LogSkipped($"backup {backup.Id} in {source.Place} {backup.Flaw}");
        }

        return ListTries(good);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The cluster is new. It takes no calls until it is restored from {Place}")]
    private partial void LogWaiting(string place);

    [LoggerMessage(Level = LogLevel.Information, Message = "Restored backup {Backup} from {Place}")]
    private partial void LogRestored(string backup, string place);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The restore of backup {Backup} has {Omission}")]
    private partial void LogLeftOut(string backup, string omission);

    [LoggerMessage(Level = LogLevel.Information, Message = "{State}. This server takes calls")]
    private partial void LogOpen(string state);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Trying the next older backup, because {Reason}")]
    private partial void LogSkipped(string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The backup is not restored yet, and the server tries again: {Reason}")]
    private partial void LogFailed(string reason);
}
