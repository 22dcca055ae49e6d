using System.Text;
using Csmr.Client;
using Csmr.Cluster.Tests.Clusters;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Entities;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Hosting;
using Csmr.Grains.Moves;
using Csmr.Grains.Routing;
using Csmr.UserCode;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>The settings, workers and dead jobs of a queue, and later calls, after a restore and after a move.</summary>
public sealed class MovedApplicationTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: office}
        nodes: [n1, n2, n3]
        services:
          jobs: {machine: queue, spares: 1}
          alarms: {machine: alarm, spares: 1}
        compose:
          work:
            add: [{from: jobs, except: [queues]}]
        expose: [work, alarms]
        """;

    [Fact]
    [Trait("Long", "silos")]
    public async Task QueueAndEntity_AreShown_AfterARestoreAndAMove()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest, MachineAssemblies.GetEntity(typeof(Alarm))));
        var gateway = cluster.ServicesOf("gateway");
        await using var client = new CsmrClient(gateway.GetRequiredService<IClusterClient>());
        var jobs = client.Service<IJobQueue>("work");
        var checkpoints = gateway.GetRequiredService<IClusterCheckpoints>();
        var history = gateway.GetRequiredService<IClusterHistory>();
        await client.InvokeAsync("later-calls", new { key = "noon" });
        var saved = await jobs.ConfigureAsync("mail", new() { AttemptsMax = 1 });
        await WaitAsync(await checkpoints.CreateAsync("first", services: null));
        await jobs.ConfigureAsync("mail", new() { AttemptsMax = 9, JobsMax = 9 });
        await WaitAsync(await checkpoints.RestoreAsync("first", services: null, key: null));
        foreach (var group in (string[])["jobs", "alarms"])
        {
            await WaitAsync(gateway.GetRequiredService<IKeyMoves>().Move(new GroupId(group), "k", null, new GroupId($"{group}.spare0")));
        }

        Assert.Equal(saved, await jobs.GetSettingsAsync("mail"));
        await jobs.EnqueueAsync("mail", 1);
        await jobs.AbandonAsync("mail", (await jobs.TakeAsync("mail"))!);
        Assert.Single((await history.GetWorkersAsync(new GroupId("jobs"), "mail")).Workers);
        await Until.TrueAsync(
            async () => (await history.GetReportsAsync()).SelectMany(static silo => silo.Queues).SelectMany(static group => group.Worst)
                .Contains(new TroubledQueue("jobs", "mail", Dead: 1, Untaken: 0, IsPaused: false)),
            "the leader of the spare group reports the dead job");
        var calls = await ReadLaterCallsAsync(gateway.GetRequiredService<IServiceReader>());
        Assert.Contains("\"method\":\"LaterCalls\"", Encoding.UTF8.GetString(calls.Body), StringComparison.Ordinal);
        await cluster.UntilEqualAsync("jobs.spare0", 3);

        Task WaitAsync(JobStatus job) =>
            Until.TrueAsync(async () => (await checkpoints.FindJobAsync(job.Id))?.State == JobState.Done, $"the {job.Kind} is done");
    }

    private static ValueTask<InvocationReply> ReadLaterCallsAsync(IServiceReader reader) =>
        reader.ReadAsync(new GroupId("alarms"), "entity--later-calls", """{"key": "noon"}"""u8.ToArray(), at: null);

    [Entity]
    [Creates]
    private sealed class Alarm
    {
        private int _count;

        // The console's operation must not take this name from a user.
        public void LaterCalls(EntityContext context) => context.CallLater(nameof(LaterCalls), TimeSpan.FromDays(++_count));
    }
}
