using Csmr.Client;
using Csmr.Client.InMemory;

namespace Csmr.Unit.Tests.Services;

public sealed class PurgedResultTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    // A queue that has only results disappears with them.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Purge_InACallThatIsRefused_IsRolledBack(bool hasLivingJob)
    {
        var cluster = InMemoryCluster.FromText("""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: test}
            services:
              store: {machine: kv}
              jobs: {machine: queue}
            expose: [store, jobs]
            """);
        var jobs = cluster.Service<IJobQueue>("jobs");
        var done = new List<long>();
        foreach (var ttlSeconds in (long[])[0, 600, 60])
        {
            done.Add((await jobs.EnqueueAsync("q", 1, cancellationToken: Stop)).Job);
            var taken = await jobs.TakeAsync("q", cancellationToken: Stop);
            await jobs.CompleteWithResultAsync("q", taken!, ttlSeconds, ttlSeconds, null, Stop);
        }

        if (hasLivingJob)
        {
            await jobs.EnqueueAsync("q", 2, cancellationToken: Stop);
        }

        var before = await DescribeAsync();
        var refused = cluster.NewTransaction()
            .Call("purged", "purge-results", new { queue = "q" })
            .Call("again", "enqueue", new { queue = "q", body = 3 })
            .Call("paid", "add", new { key = "a", amount = -1, minimum = 0 });

        Assert.Equal("kv.out-of-bounds", (await Assert.ThrowsAsync<CsmrRefusedException>(() => refused.RunAsync(null, Stop))).Code);
        Assert.Equal(before, await DescribeAsync());
        Assert.Equal(3, await jobs.PurgeResultsAsync("q", cancellationToken: Stop));
        Assert.Null(await jobs.GetResultAsync("q", done[0], cancellationToken: Stop));

        async Task<List<string>> DescribeAsync()
        {
            List<string> lines = [$"{await cluster.InvokeAsync("queues", null, null, Stop)}"];
            foreach (var job in done)
            {
                lines.Add($"{await cluster.InvokeAsync("find-job", new { queue = "q", job }, null, Stop)}");
            }

            return lines;
        }
    }
}
