using Csmr.Client;
using Csmr.Client.InMemory;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Workers;

/// <summary>Tests with a cluster in memory whose clock they move.</summary>
public abstract class ClockedCluster
{
    protected const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: work, version: 1}
        services:
          store: {machine: kv}
          jobs: {machine: queue, settings: {attemptsMax: 4}}
          plans: {machine: schedule}
          locks: {machine: lock}
        expose: [store, jobs, plans, locks]
        """;

    protected ClockedCluster() => Cluster = InMemoryCluster.FromText(Manifest, Time);

    protected FakeTimeProvider Time { get; } = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));

    protected InMemoryCluster Cluster { get; set; }

    protected IJobQueue Jobs => Cluster.Service<IJobQueue>();

    protected IKeyValueStore Store => Cluster.Service<IKeyValueStore>();

    /// <summary>Ends only when its token is cancelled.</summary>
    protected static Task WaitForEverAsync(CancellationToken token) => new TaskCompletionSource().Task.WaitAsync(token);

    /// <summary>Moves the clock in small steps, so that each timer fires at its time.</summary>
    protected void Pass(int seconds)
    {
        for (var i = 0; i < seconds * 10; i++)
        {
            Time.Advance(TimeSpan.FromMilliseconds(100));
        }
    }

    /// <summary>Moves the clock by a second after each look, until a condition holds.</summary>
    protected Task PassUntilAsync(Func<bool> condition, string what) => Until.TrueAsync(
        () =>
        {
            var holds = condition();
            Pass(holds ? 0 : 1);
            return holds;
        },
        what);

    protected Task UntilJobsAsync(long ready = 0, long taken = 0, long delayed = 0, long dead = 0) => Until.TrueAsync(
        async () => await Jobs.GetStatsAsync("mail") with { OldestAt = null } == new QueueStats(ready, taken, delayed, dead, 0),
        "the queue has the expected jobs",
        async () => $"{await Jobs.GetStatsAsync("mail")}");
}
