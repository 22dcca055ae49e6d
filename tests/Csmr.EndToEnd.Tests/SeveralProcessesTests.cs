using Csmr.Chaos.Audit;
using Csmr.Client;

namespace Csmr.EndToEnd.Tests;

/// <summary>Three replica processes and two gateways on real PostgreSQL membership.</summary>
[Collection(SharedCluster.Name)]
[Trait("Long", "chaos")]
public sealed class SeveralProcessesTests(SharedCluster shared)
{
    [Fact]
    public async Task OrleansClient_ThatLooksInTheDatabase_FindsTheCluster()
    {
        var cluster = await shared.GetWholeAsync();
        await using var client = await CsmrClient.ConnectAsync(
            new CsmrClientOptions
            {
                ClusterId = SharedCluster.Name,
                Configure = builder => builder.UseAdoNetClustering(options =>
                {
                    options.Invariant = "Npgsql";
                    options.ConnectionString = cluster.Postgres.ConnectionString + ";Search Path=csmr";
                }),
            },
            TestContext.Current.CancellationToken);
        await client.NewSession().InvokeAsync("acquire", new { key = "from-orleans" }, cancellationToken: TestContext.Current.CancellationToken);
        foreach (var gateway in cluster.Gateways)
        {
            Assert.False((await gateway.Process!.Http.CallAsync("acquire", new { key = "from-orleans" })).GetProperty("result").GetBoolean());
        }
    }
}
