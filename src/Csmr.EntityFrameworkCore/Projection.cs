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
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(30);

    private readonly string _self = $"{Environment.MachineName} {Stamps.Draw():x16}";
    private string _shape = "";
    private volatile ProjectionState? _known;
    private volatile string? _problem;
    private bool _isWriter;
    private long _knownSince;
    private long? _retriedAt;
    private long? _copiedAt;

    private long NowMs => clock.GetUtcNow().ToUnixTimeMilliseconds();

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        _shape = string.Create(CultureInfo.InvariantCulture, $"{options.Version} {source.Format.LastMigration} {table.DescribeColumns()}");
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
        var problem = cause.GetBaseException().Message;
        if (failures > QuietFailures && problem != _problem)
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

    private async Task WriteNextAsync(CancellationToken stopping)
    {
        var changes = new RowChanges(_known!);
        var askedAtMs = NowMs;
        var position = _known!.Shape != _shape || IsCopyDue(_known) ? null : _known.Position;
        var page = await source.ReadChangesAsync(position, stopping).ConfigureAwait(false);
        Array.ForEach(page.Changes, change => changes.Add(change, source.Format));
        await RetryFailuresAsync(changes, stopping).ConfigureAwait(false);
        changes.After = changes.After with
        {
            Owner = _self,
            Shape = _shape,
            Position = page.Next,
            CurrentAtMs = changes.After.IsSynced && !page.HasMore ? askedAtMs : changes.After.CurrentAtMs,
        };
        var written = await table.WriteAsync(changes, stopping).ConfigureAwait(false);
        _isWriter = written is not null;
        if (written is not null)
        {
            LogNewFailures(changes.Before, written);
            _known = written;
            _knownSince = clock.GetTimestamp();
        }
    }

    // Without the pause, each entity that is mended would begin a copy.
    private bool IsCopyDue(ProjectionState state)
    {
        var isDue = RowChanges.NeedsCopy(state) && (_copiedAt is not { } last || clock.GetElapsedTime(last) > RetryPause);
        _copiedAt = isDue ? clock.GetTimestamp() : _copiedAt;
        return isDue;
    }

    // A person may have mended the table or the code. The state may be newer than the next events, which then lead to it again.
    private async Task RetryFailuresAsync(RowChanges changes, CancellationToken stopping)
    {
        if (_retriedAt is { } last && clock.GetElapsedTime(last) < RetryPause)
        {
            return;
        }

        _retriedAt = clock.GetTimestamp();
        foreach (var key in changes.Failures.Keys.Except([RowChanges.FurtherKeys]))
        {
            changes.Entities[key] = await source.ReadEntityAsync(key, stopping).ConfigureAwait(false);
        }
    }

    private void LogNewFailures(ProjectionState before, ProjectionState after)
    {
        foreach (var (key, reason) in RowChanges.ReadFailures(after).Except(RowChanges.ReadFailures(before)))
        {
            LogFailedRow(options.Name, key, reason);
        }
    }

    private async Task ReportAsync(CancellationToken stopping)
    {
        await WaitAsync(Pause, stopping).ConfigureAwait(false);
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var state = _known;
                var failedRows = state is null ? 0 : RowChanges.ReadFailures(state).Count;
                var lagMs = state?.CurrentAtMs is { } atMs ? Math.Max(0, NowMs - atMs) : default(long?);
                await source.ReportAsync(lagMs, failedRows, _problem, stopping).ConfigureAwait(false);
            }
            catch (Exception cause) when (cause is CsmrException or OperationCanceledException or InvalidOperationException)
            {
                // The gateway's lag grows without reports.
                LogUnreported(cause, options.Name);
            }

            await WaitAsync(ReportPause, stopping).ConfigureAwait(false);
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
