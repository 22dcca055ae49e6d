using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Moves;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Checkpoints;

/// <summary>R11: another cluster gets a checkpoint, and the clients of the lost one retry their calls.</summary>
public sealed class RetryAfterRestoreTests
{
    private static readonly string[] Keys = [.. "abcdefghijklmnopqrstuvwxyz".Select(static letter => $"{letter}")];

    /// <summary>The other buckets give as many groups with other keys.</summary>
    [Theory]
    [InlineData(2, 16)]
    [InlineData(2, 6, Traits = ["Long", "silos"])]
    [InlineData(3, 16, Traits = ["Long", "system"])]
    public async Task Retry_IsExecutedOnlyIfTheCheckpointLacksItsEffect(int groups, int buckets)
    {
        using var file = await MakeCheckpointAsync();
        await using var cluster = await SiloCluster.StartAsync(Shop(groups, buckets));
        await Checkpoints(cluster).Store!.ImportAsync("lost", file, TestContext.Current.CancellationToken);
        await DoneAsync(cluster, Checkpoints(cluster).Restore("lost", services: null, key: null));

        await Task.WhenAll(Keys.Select(async key =>
        {
            Assert.Equal("superseded", (await CallAsync(cluster, "add", key, "before")).Code);
            Assert.Equal("superseded", (await CallAsync(cluster, "count", key, "atomic")).Code);
            Assert.Equal("superseded", (await CallAsync(cluster, "add", key, "moved")).Code);
            var lost = await CallAsync(cluster, "add", key, "after");
            Assert.Equal(4, JsonElement.Parse(lost.Body).GetProperty("result").GetInt64());
        }));
    }

    private static Plan Shop(int groups, int buckets) => SamplePlan.OfText($$$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        nodes: [n1]
        defaults: {f: 0}
        services:
          store: {machine: kv, spares: 1, partitions: {by: {add: key}, hash: {buckets: {{{buckets}}}, groups: {{{groups}}} } } }
          hits: {machine: counter}
        compose:
          api:
            extend: store
            operations:
              count:
                in: {key: string, amount: long}
                steps:
                  - {id: added, call: store.add, with: {key: $in.key, amount: $in.amount}}
                  - {id: hit, call: hits.add}
                return: $added.value
        expose: [api]
        """);

    private static async Task<MemoryStream> MakeCheckpointAsync()
    {
        await using var cluster = await SiloCluster.StartAsync(Shop(groups: 2, buckets: 16));
        await CallAllAsync(cluster, "add", "before");
        await CallAllAsync(cluster, "count", "atomic");

        // The keys return before the checkpoint, and only the spare group knows the calls in between.
        var (home, spare) = (cluster.Plan.Groups.First(static group => group.Shards[0].Service == "store").Id, new GroupId("store.spare0"));
        var moves = cluster.ServicesOf("gateway").GetRequiredService<IKeyMoves>();
        await DoneAsync(cluster, moves.Move(home, "a", "t", spare));
        await CallAllAsync(cluster, "add", "moved");
        await DoneAsync(cluster, moves.Move(home, "a", "k", home));
        await DoneAsync(cluster, Checkpoints(cluster).Create("lost", services: null));
        await CallAllAsync(cluster, "add", "after");

        var file = new MemoryStream();
        await using var content = Checkpoints(cluster).Store!.OpenRead("lost");
        await content.CopyToAsync(file, TestContext.Current.CancellationToken);
        file.Position = 0;
        return file;
    }

    private static async Task CallAllAsync(SiloCluster cluster, string operation, string time) => Assert.All(
        await Task.WhenAll(Keys.Select(key => CallAsync(cluster, operation, key, time))),
        static reply => Assert.Equal(CallStatus.Done, reply.Status));

    private static Task<InvocationReply> CallAsync(SiloCluster cluster, string operation, string key, string time) =>
        cluster.CallAsync(operation, $$"""{"key": "{{key}}", "amount": 1}""", $"{key}-{time}");

    private static ICheckpoints Checkpoints(SiloCluster cluster) => cluster.ServicesOf("gateway").GetRequiredService<ICheckpoints>();

    private static async Task DoneAsync(SiloCluster cluster, JobStatus job)
    {
        var jobs = cluster.ServicesOf("gateway").GetRequiredService<IClusterCheckpoints>();
        await Until.TrueAsync(async () => (job = (await jobs.FindJobAsync(job.Id))!).State != JobState.Running, $"{job} ends");
        Assert.True(job.State == JobState.Done, $"{job}");
    }
}
