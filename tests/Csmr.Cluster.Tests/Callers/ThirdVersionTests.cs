using Csmr.Client;
using Csmr.Client.InMemory;

namespace Csmr.Cluster.Tests.Callers;

/// <summary>The typed clients with a composition of <c>csmr/v3</c>, in memory.</summary>
public sealed class ThirdVersionTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: third, version: 1}
        services:
          store: {machine: kv}
          jobs: {machine: queue, settings: {attemptsMax: 1, jobsMax: 2}, partitions: {hash: {buckets: 16, groups: 2}}}
        expose: [store, jobs]
        """;

    private static readonly CallOptions Patient = new() { WaitWhile = AnswerTag.None, Timeout = TimeSpan.FromMinutes(10) };

    private readonly InMemoryCluster _cluster = InMemoryCluster.FromText(Manifest);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Long", "silos")]
    public async Task LargeRange_IsRefusedAsOneCall_AndDoneInPartsByTheClient()
    {
        var store = _cluster.Service<IKeyValueStore>("store");
        foreach (var keys in Enumerable.Range(0, 100_001).Chunk(256))
        {
            await store.PutManyAsync(keys.ToDictionary(static key => $"t/{key}"), cancellationToken: Stop);
        }

        var wipe = _cluster.NewTransaction().Call("note", "put", new { key = "erased", value = true }).Call("wipe", "delete-all", new { prefix = "t/" });
        Assert.Equal("kv.too-many-keys", (await Assert.ThrowsAsync<CsmrRefusedException>(() => wipe.RunAsync(cancellationToken: Stop))).Code);
        Assert.Null(await store.GetAsync("erased", cancellationToken: Stop));
        Assert.Equal(100_001, await store.CountAsync("t/", cancellationToken: Stop));
        Assert.Equal(100_001, await store.DeleteAllAsync("t/", new CallOptions { IdempotencyKey = "wipe" }, Stop));
    }

    [Fact]
    public async Task DeadJobs_AreAllListed_AndEndTheWaitForTheirResults()
    {
        var jobs = _cluster.Service<IJobQueue>("jobs");
        for (var i = 0; i < 130; i++)
        {
            await jobs.EnqueueAsync("q", i, $"order-{i}", cancellationToken: Stop);
            await jobs.FailAsync("q", (await jobs.TakeAsync("q", cancellationToken: Stop))!, $"reason {i}", cancellationToken: Stop);
        }

        var dead = await jobs.ListDeadAsync("q", cancellationToken: Stop);
        Assert.Equal((130, "order-129", "reason 129"), (dead.Count, dead[^1].Id, dead[^1].Reason));
        Assert.Equal("dead", (await jobs.GetResultAsync("q", dead[0].Job, Patient, Stop))!.State);
        Assert.Equal(2, await jobs.RedriveAllAsync("q", cancellationToken: Stop));
    }
}
