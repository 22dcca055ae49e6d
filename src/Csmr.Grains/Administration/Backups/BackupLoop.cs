using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Administration.Backups;

/// <summary>
/// Makes a backup if the last due time has none. Only the folder says what was done, so any silo can go on after another one, and a
/// missed backup is made up.
/// </summary>
internal sealed class BackupLoop(
    BackupOptions options, BackupMaker maker, ClusterBackups cluster, ClusterIdentity identity, IClusterView view, LoopContext context)
    : BackgroundLoop("backup", OnFailure.Retry(2 * options.Pause, PausesMax * options.Pause), context)
{
    /// <summary>The longest pause, in the pauses of the options.</summary>
    private const int PausesMax = 64;

    // A request to a bucket costs money.
    private const int IdlePauses = 30;
    private const int NewClusterPauses = 5;

    /// <summary>Finds the last due time up to a time; null if there is none.</summary>
    public static DateTimeOffset? FindLast(Func<DateTimeOffset, DateTimeOffset?> findNext, DateTimeOffset now)
    {
        // The latest second whose next due time has come.
        var (low, high) = (0L, now.ToUnixTimeSeconds());
        while (high - low > 1)
        {
            var middle = (low + high) / 2;
            (low, high) = findNext(DateTimeOffset.FromUnixTimeSeconds(middle)) <= now ? (middle, high) : (low, middle);
        }

        return findNext(DateTimeOffset.FromUnixTimeSeconds(low)) is { } last && last <= now ? last : null;
    }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        maker.Gauges.Show();
        return base.StartAsync(cancellationToken);
    }

    // A cluster that takes no calls starts, or waits for its restore.
    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping) =>
        view.TakesCalls ? await LookAsync(stopping).WaitAsync(stopping) : options.Pause;

    protected override bool TryReport(Exception cause)
    {
        maker.NoteFailure(cause);
        return true;
    }

    /// <summary>Makes a backup if one is due and it is this silo's turn. Returns the pause until the next look.</summary>
    private async Task<TimeSpan> LookAsync(CancellationToken cancellationToken)
    {
        if ((identity.Known ?? await identity.FindAsync()) is not { } known)
        {
            maker.Gauges.NoteNewCluster();
            await maker.TryFolderAsync(cancellationToken);
            return NewClusterPauses * options.Pause;
        }

        var now = Clock.GetUtcNow();
        var dueAt = FindLast(options.FindNext, now);
        StoredBackup? newest = null;
        if (await IsOwedAsync())
        {
            // Another silo may have finished between the two questions.
            if (!await cluster.HasTurnAsync(static duty => duty.Makes) || !await IsOwedAsync())
            {
                return options.Pause;
            }

            // The first backup of a restored cluster must come behind all those of the cluster before it.
            await maker.MakeAsync(newest is null ? now : dueAt ?? now);
        }

        var untilNext = (options.FindNext(now) ?? DateTimeOffset.MaxValue) - Clock.GetUtcNow();
        return TimeSpan.FromTicks(Math.Clamp(untilNext.Ticks, TimeSpan.TicksPerMillisecond, IdlePauses * options.Pause.Ticks));

        async Task<bool> IsOwedAsync() => (newest = await maker.FindNewestAsync(known, cancellationToken)) is null || newest.DueAt < dueAt;
    }
}
