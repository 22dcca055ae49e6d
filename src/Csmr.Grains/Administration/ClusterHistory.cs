using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Orleans.Runtime;

namespace Csmr.Grains.Administration;

/// <summary>See <see cref="IClusterHistory"/>. However many people ask, the silos are asked once in two seconds.</summary>
/// <param name="events">The events that this silo has noticed.</param>
/// <param name="self">This silo.</param>
/// <param name="membership">The members of the cluster.</param>
/// <param name="grains">Makes references.</param>
/// <param name="clock">The time.</param>
internal sealed class ClusterHistory(ClusterEvents events, ILocalSiloDetails self, IClusterMembershipService membership, IGrainFactory grains, TimeProvider clock) : IClusterHistory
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
                (_last, _askedAt) = (AskAsync(), clock.GetTimestamp());
            }

            return _last;
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<ClusterEvent> GetEvents(int countMax) => events.GetLatest(countMax);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<WaitingClient>> GetWaitersAsync(GroupId group, string key)
    {
        var waiters = await AskAllAsync<WaitingClient>(new KeeperQuestion(KeeperSubject.Waiters, group.Name, Key: key));
        return [.. waiters.OrderByDescending(static waiter => waiter.WaitedMs)];
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<SiloReport>> GetReportsAsync()
    {
        lock (_lock)
        {
            if (_reports is null || clock.GetElapsedTime(_reportsAskedAt) > Freshness)
            {
                (_reports, _reportsAskedAt) = (AskAllAsync<SiloReport>(new KeeperQuestion(KeeperSubject.Report)), clock.GetTimestamp());
            }

            return _reports;
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<QueueLength>> GetLengthsAsync(GroupId group, string queue)
    {
        var lengths = await AskAllAsync<QueueLength>(new KeeperQuestion(KeeperSubject.QueueLengths, group.Name, Key: queue));
        return [.. lengths.OrderBy(static length => length.AtMs)];
    }

    /// <inheritdoc/>
    public async Task<SeenWorkers> GetWorkersAsync(GroupId group, string queue)
    {
        var question = new KeeperQuestion(KeeperSubject.QueueWorkers, group.Name, Key: queue);
        string[] silos = [.. ListSilos().Order(StringComparer.Ordinal)];
        var answers = await Task.WhenAll(silos.Select(silo => AskAsync(silo, question)));
        var workers = answers.SelectMany(static answer => answer?.Read<SeenWorker>() ?? [])
            .OrderBy(static worker => worker.SeenAgeMs)
            .GroupBy(static worker => worker.Name, StringComparer.Ordinal)
            .Select(static same => same.First() with { AskedAgeMs = same.Min(static worker => worker.AskedAgeMs) });
        return new SeenWorkers([.. workers], [.. silos.Where((_, i) => answers[i] is null)]);
    }

    private async Task<IReadOnlyList<T>> AskAllAsync<T>(KeeperQuestion question)
    {
        var answers = await Task.WhenAll(ListSilos().Order(StringComparer.Ordinal).Select(silo => AskAsync(silo, question)));
        return [.. answers.SelectMany(static answer => answer?.Read<T>() ?? [])];
    }

    private IEnumerable<string> ListSilos() =>
        membership.CurrentSnapshot.Members.Values.Where(static member => member.Status == SiloStatus.Active).Select(static member => member.Name).Distinct(StringComparer.Ordinal);

    private async Task<CallFigures> AskAsync()
    {
        var others = ListSilos().Where(silo => !string.Equals(silo, self.Name, StringComparison.Ordinal));
        var answers = await Task.WhenAll(others.Select(async silo => (Silo: silo, History: (await AskAsync(silo, new KeeperQuestion(KeeperSubject.Calls)))?.Content)));
        var nowMs = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var steps = CallHistory.Merge(answers.Select(static answer => answer.History).OfType<byte[]>().Prepend(CallHistory.OfProcess.Pack()), nowMs);
        return new CallFigures(CallHistory.StepMs, nowMs, steps, [.. answers.Where(static answer => answer.History is null).Select(static answer => answer.Silo).Order(StringComparer.Ordinal)]);
    }

    private async Task<KeeperAnswer?> AskAsync(string silo, KeeperQuestion question)
    {
        try
        {
            var answer = await grains.GetGrain<IKeeperGrain>(ReplicaKey.OfSilo(silo)).AskAsync(question);
            return answer.Refusal is null ? answer : null;
        }
        catch (Exception)
        {
            // The silo is not reached, or its release does not know the question.
            return null;
        }
    }
}
