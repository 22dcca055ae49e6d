using Csmr.Client;
using Csmr.Grains.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Callers;

/// <summary>Each gateway lists the workers of all gateways.</summary>
[Collection(nameof(ServedCluster))]
public sealed class ListedWorkerTests(ServedCluster shared)
{
    [Theory]
    [InlineData("rest")]
    [InlineData("orleans")]
    public async Task Process_ThatCallsTwoGateways_IsOneWorker(string transport)
    {
        var queue = $"listed-{transport}";
        var node = shared.Cluster.Plan.Nodes[0];
        var jobs = (transport == "rest" ? (ICsmrCaller)shared.Rest : shared.Orleans).Service<IJobQueue>("api");
        await jobs.EnqueueAsync(queue, 1);

        // So many calls at once share messages.
        var taken = await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => jobs.TakeAsync(queue, leaseSeconds: 600)));
        var first = Assert.Single(await ListAsync(node, queue));
        Assert.EndsWith($", process {Environment.ProcessId}", first.Name, StringComparison.Ordinal);
        Assert.Equal("gateway", first.Gateway);

        await using var other = new CsmrClient(shared.Cluster.ServicesOf(node).GetRequiredService<IClusterClient>());
        await Until.TrueAsync(
            async () =>
            {
                await other.Service<IJobQueue>("api").ExtendAsync(queue, taken.OfType<TakenJob>().Single());
                return await ListAsync("gateway", queue) is [var only] && only.Gateway == node && only.AskedAgeMs > only.SeenAgeMs;
            },
            "the worker has its request at one gateway, and its renewal at the other");
    }

    private async Task<IReadOnlyList<SeenWorker>> ListAsync(string silo, string queue)
    {
        var history = shared.Cluster.ServicesOf(silo).GetRequiredService<IClusterHistory>();
        SeenWorkers seen = null!;
        await Until.TrueAsync(async () => (seen = await history.GetWorkersAsync(new GroupId("jobs"), queue)).Silent is [], "all answer");
        return seen.Workers;
    }
}
