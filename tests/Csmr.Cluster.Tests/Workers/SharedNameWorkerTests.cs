using Csmr.Client;
using Csmr.Client.InMemory;

namespace Csmr.Cluster.Tests.Workers;

/// <summary>Workers and own interfaces with two exposed services that have the same operations.</summary>
public sealed class SharedNameWorkerTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: twice, version: 1}
        services:
          urgent: {machine: queue}
          slow: {machine: queue}
          stock: {machine: kv}
          money: {machine: kv}
        expose: [urgent, slow, stock, money]
        """;

    private interface INumbers
    {
        Task<long?> GetAsync(string key);
    }

    [Fact]
    public async Task Transaction_OfAHandler_CompletesTheJobInItsService()
    {
        var cluster = InMemoryCluster.FromText(Manifest);
        var (urgent, slow) = (cluster.Service<IJobQueue>("urgent"), cluster.Service<IJobQueue>("slow"));
        await Task.WhenAll(urgent.EnqueueAsync("mail", 1), slow.EnqueueAsync("mail", 2));
        await using var application = await HandlerApplication.WorkAsync<int>(
            cluster,
            static (job, token) => job.CompleteAsync(steps => steps.Call("sum", "money.add", new { key = "a", amount = job.Body }), token),
            static options => options.Service = "slow");
        await Until.TrueAsync(() => !application.Lines.IsEmpty, "the attempt ends");
        Assert.Equal(["Debug mail: 1 is done."], application.Lines);
        Assert.Equal((1, 0), ((await urgent.GetStatsAsync("mail")).Ready, await slow.PeekAsync("mail").CountAsync()));
        Assert.Equal(2, await cluster.Service<INumbers>("money").GetAsync("a"));
        Assert.Null(await cluster.Service<INumbers>("stock").GetAsync("a"));
    }
}
