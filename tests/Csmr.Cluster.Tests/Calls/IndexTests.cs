using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Entities;
using Csmr.Entities.Indexes;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Hosting;
using Csmr.Grains.Moves;
using Csmr.Grains.Routing;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Indexes;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>An index in silos: after a move and a restore, and while restarted replicas build it (IX3).</summary>
public sealed class IndexTests
{
    [Theory]
    [InlineData("threads: 2")]
    [InlineData("lanes: 3", Traits = ["Long", "silos"])]
    public async Task Queries_FindAllEntities_AndWaitAtTheGatewayWhileTheIndexIsBuilt(string option)
    {
        var type = new EntityType(typeof(Runner));
        var manifest = $$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: race}
            nodes: [n1, n2, n3]
            services:
              runners: {machine: runner, partitions: {hash: {groups: 2} }, spares: 1, {{option}} }
            expose: [runners]
            """;
        await using var cluster = await SiloCluster.StartAsync(
            SamplePlan.OfText(manifest, type),
            static silo => silo.Services.Configure<ReplicaOptions>(static options => options.SnapshotJournalBytes = 64 << 10));
        await MoveAndRestoreAsync(cluster);

        // This scheduler runs no task before its first one has ended.
        var scheduler = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        using var mayBuild = new ManualResetEventSlim();
        var holding = Task.Factory.StartNew(() => mayBuild.Wait(Until.Limit), CancellationToken.None, TaskCreationOptions.None, scheduler);
        type.BuildIndexesOn(scheduler);
        await RestartFromSnapshotsAsync(cluster);

        var waiting = KeysAsync(cluster, "find-runner-by-seconds");
        await Until.TrueAsync(
            async () => await cluster.CallAsync("count-runner-by-seconds", "{}", timeoutMs: 300) is { Status: CallStatus.Unavailable } reply
                && reply.Message.Contains("still builds the index", StringComparison.Ordinal),
            "a query with little time is refused");
        await FinishAsync(cluster, "cdabef");
        Assert.False(waiting.IsCompleted);

        mayBuild.Set();
        Assert.Equal("cdabef", await waiting);
        Assert.True(await holding);
        await Task.WhenAll(cluster.Plan.Groups.Select(group => cluster.UntilEqualAsync(group.Id.Name, 3)));
    }

    /// <summary>IX5.</summary>
    [Fact]
    public async Task Queries_OfPartitions_WriteNothingToTheLogs_AndFailIfAGroupIsDown()
    {
        const string Manifest = """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: race}
            nodes: [n1, n2, n3]
            services:
              runners: {machine: runner, partitions: {hash: {groups: 2} } }
            expose: [runners]
            """;
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest, new EntityType(typeof(Runner))));
        await FinishAsync(cluster, "fedcba");
        Assert.Equal("fedcba", await KeysAsync(cluster, "find-runner-by-seconds"));
        var before = await CountEntriesAsync();

        for (var query = 0; query < 50; query++)
        {
            Assert.Equal("fedcba", await KeysAsync(cluster, "find-runner-by-seconds"));
        }

        // A new leader would write an entry, too.
        Assert.InRange(await CountEntriesAsync() - before, 0, 10);
        await FinishAsync(cluster, "abcdef");
        Assert.Equal("abcdef", await KeysAsync(cluster, "find-runner-by-seconds"));

        await Task.WhenAll(cluster.Plan.Nodes.Take(2).Select(cluster.KillSiloAsync));
        Assert.Equal(CallStatus.Unavailable, (await cluster.CallAsync("find-runner-by-seconds", "{}", timeoutMs: 300)).Status);

        async Task<long> CountEntriesAsync()
        {
            var groups = await Task.WhenAll(cluster.Plan.Groups.Select(group => cluster.View.GetGroupAsync(group.Id)));
            return groups.Sum(static group => group!.Replicas.Max(static replica => replica.Status!.LastSlot));
        }
    }

    private static async Task MoveAndRestoreAsync(SiloCluster cluster)
    {
        var checkpoints = cluster.ServicesOf("gateway").GetRequiredService<IClusterCheckpoints>();
        var moves = cluster.ServicesOf("gateway").GetRequiredService<IKeyMoves>();
        await FinishAsync(cluster, "fedcba");
        await WaitAsync(moves.Move(new GroupId("runners.0"), "", null, new GroupId("runners.spare0")));
        await WaitAsync(await checkpoints.CreateAsync("first", services: null));
        await FinishAsync(cluster, "gbadcfe");
        Assert.Equal("gbadcfe", await KeysAsync(cluster, "find-runner-by-seconds"));
        Assert.Equal("abcdefg", await KeysAsync(cluster, "list-runner"));

        await WaitAsync(moves.Move(new GroupId("runners.0"), "", null, new GroupId("runners.0")));
        await WaitAsync(await checkpoints.RestoreAsync("first", services: null, key: null));
        Assert.Equal("fedcba", await KeysAsync(cluster, "find-runner-by-seconds"));

        Task WaitAsync(JobStatus job) =>
            Until.TrueAsync(async () => (await checkpoints.FindJobAsync(job.Id))?.State == JobState.Done, $"the {job.Kind} is done");
    }

    // A replica that replays a query from its log waits for the index. So the snapshots must be newer than all queries.
    private static async Task RestartFromSnapshotsAsync(SiloCluster cluster)
    {
        var before = await ListReplicasAsync();
        await Until.TrueAsync(
            async () =>
            {
                await FinishAsync(cluster, "fedcba", note: new string('x', 20_000));
                return (await ListReplicasAsync()).Zip(before).All(static pair => pair.First.SnapshotSlot > pair.Second.LastSlot);
            },
            "each replica has a new snapshot");
        await Task.WhenAll(cluster.Plan.Nodes.Select(cluster.KillSiloAsync));
        Assert.Equal(CallStatus.Unavailable, (await cluster.CallAsync("count-runner-by-seconds", "{}", timeoutMs: 300)).Status);
        await Task.WhenAll(cluster.Plan.Nodes.Select(cluster.StartSiloAsync));
        await cluster.UntilReadyAsync();

        async Task<ReplicaStatus[]> ListReplicasAsync()
        {
            var groups = await Task.WhenAll(cluster.Plan.Groups.Take(2).Select(group => cluster.View.GetGroupAsync(group.Id)));
            return [.. groups.SelectMany(static group => group!.Replicas).Select(static replica => replica.Status!)];
        }
    }

    private static async Task FinishAsync(SiloCluster cluster, string order, string note = "")
    {
        foreach (var (seconds, key) in order.Index())
        {
            Assert.Equal(CallStatus.Done, (await cluster.CallAsync("finish", JsonSerializer.Serialize(new { key, seconds, note }))).Status);
        }
    }

    private static async Task<string> KeysAsync(SiloCluster cluster, string operation)
    {
        var reply = await cluster.CallAsync(operation, "{}");
        Assert.True(reply.Status == CallStatus.Done, reply.Message);
        var items = JsonElement.Parse(reply.Body).GetProperty("result").EnumerateArray();
        return string.Concat(items.Select(static one => one.GetProperty("key")));
    }

    [Entity]
    [Creates]
    [Index(nameof(Seconds))]
    public sealed class Runner
    {
        public int Seconds { get; private set; }

        public string Note { get; private set; } = "";

        public void Finish(int seconds, string note) => (Seconds, Note) = (seconds, note);
    }
}
