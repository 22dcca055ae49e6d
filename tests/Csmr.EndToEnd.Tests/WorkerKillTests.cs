using System.Collections.Concurrent;
using Csmr.Client;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.EndToEnd.Tests;

/// <summary>An application over Orleans and one over REST work, while the servers that they use are killed.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "chaos")]
public sealed class WorkerKillTests
{
    private const int JobsInARound = 40;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Handlers_WhoseServersAreKilled_GoOn_AndEachJobWritesOnce()
    {
        var options = new ServerClusterOptions
        {
            UsesSeeds = true,
            Gateways = 1,
            ReplicasServeHttp = true,
            IsArchived = false,
            Manifest = WriteManifest,
        };
        await using var cluster = await ServerCluster.StartAsync(options, Stop);
        await cluster.WaitWholeAsync(Limit, Stop);
        ClusterServer[] victims = [(await cluster.LeaderOfAsync("jobs", Stop))!, cluster.Gateways[0]];
        ClusterServer[] servers = [.. victims, .. cluster.Replicas.Except(victims)];
        var seen = new Seen();
        using var orleans = await StartAsync("orleans", seen, services => services.AddCsmrClient(settings =>
            (settings.ClusterId, settings.Gateways) = ("work", [.. servers.Select(static server => $"{server.OrleansGateway}")])));
        using var rest = await StartAsync("rest", seen, services => services.AddCsmrRestClient(settings =>
            settings.Address = string.Join(',', servers.Select(static server => server.Url))));

        // A server that is short of processor time refuses plain calls. A session waits for it.
        var jobs = rest.Services.GetRequiredService<ICsmrCaller>().NewSession().Service<IJobQueue>();
        var store = rest.Services.GetRequiredService<IKeyValueStore>();
        string[] queues = ["orleans", "rest"];
        foreach (var (round, victim) in victims.Index())
        {
            var (before, numbers) = (seen.Jobs, Enumerable.Range(round * JobsInARound, JobsInARound));
            await Task.WhenAll(queues.SelectMany(queue => numbers.Select(number => jobs.EnqueueAsync(queue, number))));
            await UntilAsync("handlers run", () => Task.FromResult(seen.Jobs > before + 4));
            await victim.KillAsync();
            var killedAt = DateTimeOffset.UtcNow;
            await UntilAsync("all jobs are done", async () => await store.CountAsync("job/") == (round + 1) * JobsInARound * queues.Length);
            await UntilAsync("both schedules run", () => Task.FromResult(queues.All(name => seen.Runs.GetValueOrDefault(name) > killedAt)));
        }

        await UntilAsync("one application leads", () => Task.FromResult(seen.Leaders == 1));
        var counts = await store.ListAsync("").ToArrayAsync(Stop);
        Assert.All(counts, static count => Assert.Equal((count.Key, 1), (count.Key, count.As<int>())));
        Assert.False(seen.HadTwoLeaders);
        foreach (var host in new[] { orleans, rest })
        {
            Assert.False(host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
            await host.StopAsync(Stop);
        }

        async Task UntilAsync(string what, Func<Task<bool>> condition) =>
            Assert.True(await Wait.UntilAsync(Limit, () => LookAsync(condition), Stop), $"Did not happen: {what}.\n{cluster.Tails()}");
    }

    private static async Task<bool> LookAsync(Func<Task<bool>> condition)
    {
        try
        {
            return await condition();
        }
        catch (CsmrUnavailableException)
        {
            return false;
        }
    }

    private static async Task<IHost> StartAsync(string name, Seen seen, Action<IServiceCollection> addClient)
    {
        var (builder, lease) = (Host.CreateEmptyApplicationBuilder(settings: null), TimeSpan.FromSeconds(4));
        addClient(builder.Services);
        builder.Services.AddSingleton(seen)
            .AddCsmrWorker<int, Handler>(
                name, options => (options.Parallelism, options.Lease, options.RetryDelay) = (4, lease, TimeSpan.Zero))
            .AddCsmrSchedule<Handler>(
                "* * * * * *", options => (options.Name, options.Lease, options.RetryDelay) = (name, lease, TimeSpan.Zero))
            .AddCsmrLeader<Handler>("boss", options => options.Lease = lease);
        var host = builder.Build();
        await host.StartAsync(Stop);
        return host;
    }

    private static string WriteManifest(IReadOnlyList<string> nodes) => $$$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: work, version: 1}
        nodes: [{{{string.Join(", ", nodes)}}}]
        services:
          store: {machine: kv}
          jobs: {machine: queue, settings: {attemptsMax: 100}}
          plans: {machine: schedule}
          locks: {machine: lock}
        expose: [store, jobs, plans, locks]
        """;

    private sealed class Seen
    {
        private int _jobs;
        private int _leaders;

        public ConcurrentDictionary<string, DateTimeOffset> Runs { get; } = new();

        public int Jobs => _jobs;

        public int Leaders => _leaders;

        public bool HadTwoLeaders { get; private set; }

        public void CountJob() => Interlocked.Increment(ref _jobs);

        public void CountLeader(int change) => HadTwoLeaders |= Interlocked.Add(ref _leaders, change) > 1;
    }

    private sealed class Handler(Seen seen) : IJobHandler<int>, IScheduleHandler, ILeaderHandler
    {
        public async Task HandleAsync(CsmrJob<int> job, CancellationToken cancellationToken)
        {
            seen.CountJob();
            await Task.Delay(100, cancellationToken); // pause: the work of a job, which a kill interrupts
            await CountAsync(job, $"job/{job.Queue}/{job.Body}", cancellationToken);
        }

        public async Task HandleAsync(CsmrRun run, CancellationToken cancellationToken)
        {
            await CountAsync(run, $"run/{run.Name}/{run.DueAt:O}", cancellationToken);
            seen.Runs[run.Name] = run.DueAt;
        }

        public async Task LeadAsync(CsmrTerm term, CancellationToken cancellationToken)
        {
            seen.CountLeader(1);
            await new TaskCompletionSource().Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            seen.CountLeader(-1);
        }

        private static Task CountAsync(CsmrWork work, string key, CancellationToken cancellationToken) =>
            work.CompleteAsync(steps => steps.Call("count", "add", new { key, amount = 1 }), cancellationToken);
    }
}
