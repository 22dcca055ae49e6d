using Csmr.Calls;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Options;

namespace Csmr.Grains.Administration.Erasing;

/// <summary>
/// Keeps <see cref="CheckpointOptions.EraseWithin"/>. Of the servers that have it, the first by name erases twice in that time. It does not
/// know when another one has done so, so it begins with a run.
/// </summary>
internal sealed class EraseLoop(
    ClusterErasure erasure, ClusterSilos silos, IClusterView view, IOptions<CheckpointOptions> options, LoopContext context)
    : BackgroundLoop("erase", OnFailure.Retry(TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(2)), context)
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(1);

    // Then the answers of idempotency keys have ended by themselves.
    private static readonly TimeSpan GraceMax = TimeSpan.FromHours(1);

    private Deadline _next;
    private Deadline _nextRetry;
    private Exception? _failure;

    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        if (options.Value.EraseWithin is not { } age)
        {
            return null;
        }

        var pause = age / 20 < PauseMax ? age / 20 : PauseMax;
        if (!view.TakesCalls || (!_next.IsOver && _failure is null) || !await HasTurnAsync())
        {
            return pause;
        }

        // Each run has all replicas take snapshots. Meanwhile the failure stays known.
        if (_failure is not null && !_nextRetry.IsOver)
        {
            throw new InvalidOperationException($"Deleted data may be older than --erase-hours: {_failure.Message}", _failure);
        }

        await EraseAsync(age).WaitAsync(stopping);
        return pause;
    }

    private async Task EraseAsync(TimeSpan age)
    {
        _next = Deadline.After(age / 2, Clock);
        _failure = null;
        try
        {
            await erasure.RunAsync(age / 4 < GraceMax ? age / 4 : GraceMax);
        }
        catch (Exception cause)
        {
            _nextRetry = Deadline.After(age / 8, Clock);
            _failure = cause;
            throw;
        }
    }

    private async Task<bool> HasTurnAsync()
    {
        var (answers, _) = await silos.AskAllAsync(static (IErasureGrain grain) => grain.HasScheduleAsync());
        return answers.FirstOrDefault(static one => one.Answer)?.Silo == silos.Self;
    }
}
