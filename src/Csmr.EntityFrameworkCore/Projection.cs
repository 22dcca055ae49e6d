using System.Globalization;
using Csmr.Client;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.EntityFrameworkCore;

/// <summary>Runs a projection in one program: it writes while it has the lease, and else waits for it. No failure ends it.</summary>
internal sealed partial class Projection(
    ProjectionSource source, IProjectionTable table, ProjectionOptions options, TimeProvider clock, ILogger<Projection> log) : BackgroundService
{
    // A cluster that starts with this program fails the first calls.
    private const int QuietFailures = 2;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReportPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryPauseMax = TimeSpan.FromSeconds(30);

    // A driver waits for a lock or a lost server for half a minute, before it gives a reason.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly string _self = $"{Environment.MachineName} {Stamps.Draw():x16}";
    private string _shape = "";
    private volatile ProjectionState? _known;
    private volatile string? _problem;
    private bool _isWriter;
    private long _knownSince;
    private long? _retriedAt;
    private TimeSpan _retryPause = Pause;
    private long? _copiedAt;

    private long NowMs => clock.GetUtcNow().ToUnixTimeMilliseconds();

    private string? Problem => _problem ?? (table.Waited > Patience ? "The database does not answer, or a table is locked." : null);

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        _shape = string.Create(CultureInfo.InvariantCulture, $"{options.Version} {source.Format.LastMigration} {table.DescribeShape()}");
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Task.WhenAll(RunAsync(stoppingToken), ReportAsync(stoppingToken)).ConfigureAwait(false);
        await ReleaseAsync().ConfigureAwait(false);
    }

    private async Task WaitAsync(TimeSpan time, CancellationToken stopping) =>
        await Task.Delay(time, clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task RunAsync(CancellationToken stopping)
    {
        for (var failures = 0; !stopping.IsCancellationRequested;)
        {
            try
            {
                var wasWriter = _isWriter;
                await (wasWriter ? WriteNextAsync(stopping) : AwaitLeaseAsync(stopping)).ConfigureAwait(false);
                if (wasWriter || !_isWriter)
                {
                    failures = 0;
                    _problem = null;
                }
            }
            catch (Exception cause)
            {
                _isWriter = false;
                Note(cause, stopping.IsCancellationRequested ? 0 : ++failures);
                await WaitAsync(Pause * Math.Min(failures, 5), stopping).ConfigureAwait(false);
            }
        }
    }

    private void Note(Exception cause, int failures)
    {
        var problem = RowRefusal.Describe(cause);
        var quietFailures = cause is CsmrException ? QuietFailures : 0;
        if (failures > quietFailures && problem != _problem)
        {
            _problem = problem;
            LogFailure(cause, options.Name, problem);
        }
    }

    // The lease is over if the state has stayed the same for its time, by this program's clock.
    private async Task AwaitLeaseAsync(CancellationToken stopping)
    {
        var state = await table.ReadStateAsync(stopping).ConfigureAwait(false);
        _knownSince = state.Stamp == _known?.Stamp ? _knownSince : clock.GetTimestamp();
        _known = state;
        _isWriter = state.Owner is null || state.Owner == _self || clock.GetElapsedTime(_knownSince) > options.Lease;
        if (!_isWriter)
        {
            await WaitAsync(Pause, stopping).ConfigureAwait(false);
        }
    }

    // Failed rows are tried apart from the new changes, which can then be written in one transaction.
    private async Task WriteNextAsync(CancellationToken stopping)
    {
        var state = _known!;
        var isRetry = IsRetryDue(state);
        var changes = await (isRetry ? ReadFailedAsync(state, stopping) : ReadPageAsync(state, stopping)).ConfigureAwait(false);
        var written = await table.WriteAsync(changes, stopping).ConfigureAwait(false);
        if (isRetry)
        {
            // The pause counts from the end, so slow retries leave time for new changes.
            _retriedAt = clock.GetTimestamp();
        }

        _isWriter = written is not null;
        if (written is not null)
        {
            LogNewFailures(changes.Before, written);
            _known = written;
            _knownSince = clock.GetTimestamp();
        }
    }

    private async Task<RowChanges> ReadPageAsync(ProjectionState state, CancellationToken stopping)
    {
        var changes = new RowChanges(state);
        var askedAtMs = NowMs;
        var position = state.Shape != _shape || IsCopyDue(state) ? null : state.Position;
        var page = await source.ReadChangesAsync(position, stopping).ConfigureAwait(false);
        Array.ForEach(page.Changes, change => changes.Add(change, source.Format));
        changes.After = changes.After with
        {
            Owner = _self,
            Shape = _shape,
            Position = page.Next,
            CurrentAtMs = changes.After.IsSynced && !page.HasMore ? askedAtMs : changes.After.CurrentAtMs,
        };
        return changes;
    }

    // Without the pause, each entity that is mended would begin a copy.
    private bool IsCopyDue(ProjectionState state)
    {
        var isDue = RowChanges.NeedsCopy(state) && (_copiedAt is not { } last || clock.GetElapsedTime(last) > RetryPauseMax);
        _copiedAt = isDue ? clock.GetTimestamp() : _copiedAt;
        return isDue;
    }

    // The first retries come soon, because a row often waits only for its parent in another projection.
    private bool IsRetryDue(ProjectionState state)
    {
        if (state.Shape != _shape || state.Position is null || RowChanges.ReadFailures(state).Count == 0)
        {
            _retriedAt = clock.GetTimestamp();
            _retryPause = Pause;
            return false;
        }

        return _retriedAt is not { } last || clock.GetElapsedTime(last) >= _retryPause;
    }

    // A person may have mended the table or the code. The state may be newer than the next events, which then lead to it again.
    private async Task<RowChanges> ReadFailedAsync(ProjectionState state, CancellationToken stopping)
    {
        _retriedAt = clock.GetTimestamp();
        _retryPause = TimeSpan.FromTicks(Math.Min(2 * _retryPause.Ticks, RetryPauseMax.Ticks));
        var changes = new RowChanges(state) { After = state with { Owner = _self } };
        foreach (var key in changes.Failures.Keys.Except([RowChanges.FurtherKeys]))
        {
            changes.Entities[key] = await source.ReadEntityAsync(key, stopping).ConfigureAwait(false);
        }

        return changes;
    }

    private void LogNewFailures(ProjectionState before, ProjectionState after)
    {
        foreach (var (key, reason) in RowChanges.ReadFailures(after).Except(RowChanges.ReadFailures(before)))
        {
            LogFailedRow(options.Name, key, reason);
        }
    }

    // A new problem, and its end, are told within a second.
    private async Task ReportAsync(CancellationToken stopping)
    {
        long? toldAt = null;
        string? told = null;
        await WaitAsync(Pause, stopping).ConfigureAwait(false);
        while (!stopping.IsCancellationRequested)
        {
            var problem = Problem;
            if (toldAt is not { } last || problem != told || clock.GetElapsedTime(last) >= ReportPause)
            {
                toldAt = clock.GetTimestamp();
                told = problem;
                await ReportOnceAsync(problem, stopping).ConfigureAwait(false);
            }

            await WaitAsync(Pause, stopping).ConfigureAwait(false);
        }
    }

    private async Task ReportOnceAsync(string? problem, CancellationToken stopping)
    {
        try
        {
            var state = _known;
            var failedRows = state is null ? 0 : RowChanges.ReadFailures(state).Count;
            var lagMs = state?.CurrentAtMs is { } atMs ? Math.Max(0, NowMs - atMs) : default(long?);
            await source.ReportAsync(lagMs, failedRows, problem, stopping).ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is CsmrException or OperationCanceledException or InvalidOperationException)
        {
            // The gateway's lag grows without reports.
            LogUnreported(cause, options.Name);
        }
    }

    // The next program need not wait for the end of the lease.
    private async Task ReleaseAsync()
    {
        try
        {
            using var limit = new CancellationTokenSource(2 * Pause);
            if (_known?.Owner == _self)
            {
                await table.WriteAsync(new RowChanges(_known) { After = _known with { Owner = null } }, limit.Token).ConfigureAwait(false);
            }
        }
        catch (Exception cause)
        {
            LogUnreleased(cause, options.Name);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Projection {Name} cannot go on, and keeps trying: {Problem}")]
    private partial void LogFailure(Exception cause, string? name, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Projection {Name} cannot write the row of '{Key}', and keeps trying: {Reason}")]
    private partial void LogFailedRow(string? name, string key, string reason);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Projection {Name} could not tell the cluster its lag")]
    private partial void LogUnreported(Exception cause, string? name);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Projection {Name} could not give its lease back")]
    private partial void LogUnreleased(Exception cause, string? name);
}
