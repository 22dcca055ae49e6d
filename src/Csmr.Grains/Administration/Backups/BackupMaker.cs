using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Hosting;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Backups;

/// <summary>
/// What a silo does for backups. Silos tell it each other, so that only one works at a time. No invariant depends on that.
/// </summary>
/// <param name="Makes">Whether it makes backups.</param>
/// <param name="Restores">Whether it would restore a new cluster.</param>
/// <param name="IsBusy">Whether it makes or restores a backup at this moment.</param>
[Alias("csmr.BackupDuty")]
internal sealed record BackupDuty(bool Makes, bool Restores, bool IsBusy);

/// <summary>Makes the backups of this silo, one at a time. Thread-safe.</summary>
internal sealed partial class BackupMaker(
    BackupOptions options,
    CheckpointService checkpoints,
    ClusterIdentity identity,
    JobList jobs,
    ILocalSiloDetails self,
    IHostApplicationLifetime lifetime,
    TimeProvider clock,
    ILogger<BackupMaker> logger) : IDisposable
{
    private const string Kind = "backup";

    private readonly BackupListing _listing = new(clock);
    private readonly SemaphoreSlim _turn = new(1);
    private volatile string? _failure;
    private bool _hasTriedFolder;

    public BackupDuty Duty => new(
        options.Target is not null,
        options.Source is not null,
        jobs.All.Any(static job => job is { State: JobState.Running, Kind: Kind or RestoreLoop.Kind }));

    /// <summary>The numbers of this silo for the metrics.</summary>
    public BackupGauges Gauges { get; } = new(self.Name, clock);

    /// <summary>The latest plausible time of a backup. Later ones were made by a wrong clock, and must not stop the schedule.</summary>
    private DateTimeOffset Horizon => clock.GetUtcNow().AddHours(1);

    private IBackupStore Target => options.Target ?? throw new JobRefusedException(JobRefusal.NotHere, "this server makes no backups");

    private BackupRules Rules => new()
    {
        BaseBytesMin = options.BaseBytesMin,
        WholeMin = BackupRules.CountWholeMin(options.KeptMax),
        MayDivide = identity.HasLevel(Levels.DividesBackups),
    };

    public async Task<BackupList> ListAsync()
    {
        var askedAt = clock.GetUtcNow();
        try
        {
            var listed = await _listing.ReadSoonAsync(Target, lifetime.ApplicationStopping)
                ?? throw new IOException(_failure ?? $"{Target.Place} does not answer, or its list is long: try again");
            return new BackupList(Target.Place, identity.Known, listed.Backups, options.FindNext(clock.GetUtcNow()), _failure)
            {
                ListedAt = listed.At < askedAt ? listed.At : null,
            };
        }
        catch (IOException cause)
        {
            throw new JobRefusedException(JobRefusal.Fault, cause.Message);
        }
    }

    /// <summary>Finds the newest good backup of a cluster; null if it has none.</summary>
    public async Task<StoredBackup?> FindNewestAsync(string cluster, CancellationToken cancellationToken)
    {
        var newest = (await _listing.ReadAsync(Target, cancellationToken))
            .FirstOrDefault(backup => backup.Identity == cluster && backup.DueAt <= Horizon);
        Gauges.NoteNewest(newest, newest is null ? null : options.FindNext(newest.DueAt) ?? DateTimeOffset.MaxValue);
        return newest;
    }

    /// <summary>Tries the folder until that succeeds once. So a wrong one shows before the cluster has data to lose.</summary>
    public async Task TryFolderAsync(CancellationToken cancellationToken)
    {
        if (!_hasTriedFolder)
        {
            await Target.TryWritingAsync(self.Name, cancellationToken);
            (_hasTriedFolder, _failure) = (true, null);
        }
    }

    /// <summary>Begins a backup outside of the schedule.</summary>
    public JobStatus Create() => jobs.Start(new JobStatus { Kind = Kind }, async job =>
    {
        try
        {
            await MakeAsync(job, dueAt: null);
        }
        catch (Exception cause)
        {
            NoteFailure(cause);
            throw;
        }
    });

    /// <summary>Makes the backup for a due time.</summary>
    public Task MakeAsync(DateTimeOffset dueAt) => jobs.RunAsync(new JobStatus { Kind = Kind }, job => MakeAsync(job, dueAt));

    public void NoteFailure(Exception cause)
    {
        if (!lifetime.ApplicationStopping.IsCancellationRequested)
        {
            _failure = cause.Message;
            Gauges.NoteFailure();
            LogFailed(cause.Message);
        }
    }

    public void Dispose()
    {
        Gauges.Forget();
        _turn.Dispose();
    }

    private async Task MakeAsync(Job job, DateTimeOffset? dueAt)
    {
        var stopping = lifetime.ApplicationStopping;
        await _turn.WaitAsync(stopping);
        try
        {
            var cluster = await identity.FindAsync() ?? throw new NotDoneException("the cluster has no data yet, so it makes no backup");

            // If the folder is full, a lower number must make room. The pruning behind the backup reports failures.
            await Target.PruneAsync(cluster, options.KeptMax, Horizon, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var id = await Target.BeginAsync(cluster, self.Name, dueAt ?? clock.GetUtcNow(), stopping);
            job.Name(id);
            await checkpoints.Maker.MakeAsync(
                job, id, checkpoints.FindShards(services: null), content => Target.WriteAsync(content, Rules, stopping));
            _failure = null;
            LogMade(id, Target.Place);
            await PruneAsync(job, cluster, stopping);
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task PruneAsync(Job job, string cluster, CancellationToken cancellationToken)
    {
        job.Begin("prune");
        try
        {
            await FindNewestAsync(cluster, cancellationToken);
            await Target.PruneAsync(cluster, options.KeptMax, Horizon, cancellationToken);
        }
        catch (IOException cause)
        {
            NoteFailure(new IOException($"the new backup is good, but old ones are not deleted: {cause.Message}", cause));
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Backup {Backup} is in {Place}, and was verified")]
    private partial void LogMade(string backup, string place);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Backups have a problem: {Reason}")]
    private partial void LogFailed(string reason);
}
