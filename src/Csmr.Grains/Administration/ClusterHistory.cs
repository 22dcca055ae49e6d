using Csmr.Grains.Routing;
using Orleans.Runtime;

namespace Csmr.Grains.Administration;

/// <summary>See <see cref="IClusterHistory"/>. However many people ask, the silos are asked once in two seconds.</summary>
/// <param name="events">The events that this silo has noticed.</param>
/// <param name="self">This silo.</param>
/// <param name="silos">Asks all silos.</param>
/// <param name="clock">The time.</param>
internal sealed class ClusterHistory(ClusterEvents events, ILocalSiloDetails self, ClusterSilos silos, TimeProvider clock) : IClusterHistory
{
    private static readonly TimeSpan Freshness = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private Task<CallFigures>? _last;
    private long _askedAt;
    private Task<IReadOnlyList<SiloReport>>? _reports;
    private long _reportsAskedAt;

    /// <inheritdoc/>
    public string Cluster => self.ClusterId;

    /// <inheritdoc/>
    public Task<CallFigures> GetCallsAsync()
    {
        lock (_lock)
        {
            if (_last is null || clock.GetElapsedTime(_askedAt) > Freshness)
            {
                (_last, _askedAt) = (AskForCallsAsync(), clock.GetTimestamp());
            }

            return _last;
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<ClusterEvent> GetEvents(int countMax) => events.GetLatest(countMax);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<WaitingClient>> GetWaitersAsync(GroupId group, string key)
    {
        var (answers, _) = await silos.AskAllAsync((IHistoryGrain grain) => grain.ListWaitersAsync(group.Name, key));
        return [.. answers.SelectMany(static one => one.Answer).OrderByDescending(static waiter => waiter.WaitedMs)];
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<SiloReport>> GetReportsAsync()
    {
        lock (_lock)
        {
            if (_reports is null || clock.GetElapsedTime(_reportsAskedAt) > Freshness)
            {
                _reports = AskForReportsAsync();
                _reportsAskedAt = clock.GetTimestamp();
            }

            return _reports;
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<QueueLength>> GetLengthsAsync(GroupId group, string queue)
    {
        var (answers, _) = await silos.AskAllAsync((IHistoryGrain grain) => grain.ListLengthsAsync(group.Name, queue));
        return [.. answers.SelectMany(static one => one.Answer).OrderBy(static length => length.AtMs)];
    }

    /// <inheritdoc/>
    public async Task<SeenWorkers> GetWorkersAsync(GroupId group, string queue)
    {
        var (answers, silent) = await silos.AskAllAsync((IHistoryGrain grain) => grain.ListWorkersAsync(group.Name, queue));
        var workers = answers.SelectMany(static one => one.Answer)
            .OrderBy(static worker => worker.SeenAgeMs)
            .GroupBy(static worker => worker.Name, StringComparer.Ordinal)
            .Select(static same => same.First() with { AskedAgeMs = same.Min(static worker => worker.AskedAgeMs) });
        return new SeenWorkers([.. workers], silent);
    }

    private async Task<IReadOnlyList<SiloReport>> AskForReportsAsync()
    {
        var (answers, _) = await silos.AskAllAsync(static (IHistoryGrain grain) => grain.ReportAsync());
        return [.. answers.Select(static one => one.Answer)];
    }

    private async Task<CallFigures> AskForCallsAsync()
    {
        var (answers, silent) = await silos.AskAllAsync(static (IHistoryGrain grain) => grain.PackCallsAsync());
        var nowMs = clock.GetUtcNow().ToUnixTimeMilliseconds();
        return new CallFigures(CallHistory.StepMs, nowMs, CallHistory.Merge(answers.Select(static one => one.Answer), nowMs), silent);
    }
}
