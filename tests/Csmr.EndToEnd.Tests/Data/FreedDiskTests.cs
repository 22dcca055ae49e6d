using System.Security.Cryptography;
using Csmr.Client;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>Deleted rows leave the tables, although no further write comes.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "system")]
public sealed class FreedDiskTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: club}
        nodes: [n1, n2, n3]
        services: {notes: {machine: kv, f: 0}}
        expose: [notes]
        """;

    private const string Source = "[Entity] public sealed class Unused { [Creates] public void Make() { } }";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task DeleteAll_InAGroupThatIsIdleAfterwards_FreesItsTables()
    {
        await using var cluster = await DataCluster.StartAsync(Manifest, Source);
        for (var number = 0; number < 80; number++)
        {
            var value = Convert.ToBase64String(RandomNumberGenerator.GetBytes(300_000));
            await cluster.Client.InvokeAsync("put", new { key = $"old/{number}", value }, new CallOptions(), Cancellation);
        }

        await cluster.Client.InvokeAsync("put", new { key = "new", value = "kept" }, new CallOptions(), Cancellation);

        // An erasure brings all rows into the tables.
        await cluster.CsmrAsync("erase", "--grace-seconds", "0");
        Assert.InRange(MeasureTables(), 24_000_000, long.MaxValue);

        await cluster.Client.InvokeAsync("delete-all", new { prefix = "old/" }, new CallOptions(), Cancellation);

        var isFreed = await Wait.SparinglyAsync(DataCluster.Limit, () => Task.FromResult(MeasureTables() < 1_000_000), Cancellation);
        Assert.True(isFreed, cluster.Servers.Tails());
        var read = await cluster.Client.InvokeAsync("get", new { key = "new" }, new CallOptions(), Cancellation);
        Assert.Equal("kept", read.Result.GetString());

        // A compaction may delete a file meanwhile.
        long MeasureTables() => Directory.GetFiles(cluster.Servers["n1"].Directory, "*.sst", SearchOption.AllDirectories)
            .Sum(static path => new FileInfo(path) is { Exists: true } file ? file.Length : 0);
    }
}
