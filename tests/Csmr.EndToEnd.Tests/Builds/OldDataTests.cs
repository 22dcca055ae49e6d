using Csmr.Client;
using Csmr.EndToEnd.Tests.Data;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests.Builds;

/// <summary>G14 on real servers: an old invoice of 119 stays one of 119, or the step is refused.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "chaos")]
public sealed class OldDataTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: billing}
        services:
          bills: {machine: bill, partitions: {hash: {buckets: 4, groups: 2}}}
        expose: [bills]
        """;

    private const string Removes = """[Entity, RemovedMembers("note", "gone")]""";
    private const string Lack = "It lacks 'rate' of Bill, whose initial value was 19 and is 21";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ChangedInitializer_IsRefusedOnEachWay_WhileAnEntityLacksTheMember()
    {
        await using var cluster = await DataCluster.StartAsync(Manifest, Write("string _note = \"12\"; int _gone;", "0"));
        var file = cluster.Sub("lacking.checkpoint");
        await CallAsync(cluster, "issue");
        await RollOutAsync(cluster, Write("long _rate = 19;", "_rate").Replace("[Entity]", Removes, StringComparison.Ordinal));
        await cluster.CsmrAsync("checkpoint", "create", "lacking");
        await cluster.CsmrAsync("checkpoint", "download", "lacking", file);
        await cluster.CsmrAsync("export", "bills", cluster.Sub("lacking.csv"));
        await cluster.CsmrAsync("export", "bills", cluster.Sub("lacking.jsonl"));

        await cluster.RollOutAsync(Write("long _rate = 21;", "_rate"));
        await cluster.AwaitStatusAsync(static (_, status) => status.Contains(Lack, StringComparison.Ordinal));
        Assert.Equal(119, await CallAsync(cluster, "total"));
        await RequireRefusalAsync(cluster, "Finish or undo the rollout first", "checkpoint", "restore", "lacking", "--yes");

        const string Stores = "[Migration(1)] void StoreRate() { }";
        await RollOutAsync(cluster, Write($"long _rate = 19; {Stores}", "_rate"));
        await cluster.CsmrAsync("checkpoint", "create", "stored");
        await RollOutAsync(cluster, Write($"long _rate = 21; {Stores}", "_rate"));
        await RequireRefusalAsync(cluster, Lack, "checkpoint", "restore", "lacking", "--yes");
        await cluster.CsmrAsync("checkpoint", "restore", "stored", "--yes");
        await RequireRefusalAsync(cluster, Lack, "import", "bills", cluster.Sub("lacking.csv"), "--replace");
        await RequireRefusalAsync(cluster, Lack, "import", "bills", cluster.Sub("lacking.jsonl"), "--replace");
        await cluster.CsmrAsync("export", "bills", cluster.Sub("stored.csv"));
        await cluster.CsmrAsync("import", "bills", cluster.Sub("stored.csv"), "--replace");

        Assert.Equal(119, await CallAsync(cluster, "total"));
        await cluster.CsmrAsync("export", "bills", cluster.Sub("again.csv"));
        Assert.Equal(File.ReadAllText(cluster.Sub("stored.csv")), File.ReadAllText(cluster.Sub("again.csv")));
        File.WriteAllText(cluster.Sub("check.yaml"), $"{Manifest}\nassemblies: [Entities.dll]\n");
        await using var check = ServerProcess.StartCli(["check", cluster.Sub("check.yaml"), "--against", file]);
        Assert.Equal(1, await check.WaitForExitAsync(DataCluster.Limit));
        Assert.Contains($"bills, key 'old': {Lack}", check.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ChangedInitializer_IsRefused_IfOnlyAMovedEntityLacksTheMember()
    {
        var withSpare = Manifest.Replace("partitions: {hash: {buckets: 4, groups: 2}}", "spares: 1", StringComparison.Ordinal);
        await using var cluster = await DataCluster.StartAsync(withSpare, Write("", "0"));
        await CallAsync(cluster, "issue");
        await RollOutAsync(cluster, Write("long _rate = 19;", "_rate"));
        await cluster.CsmrAsync("move-keys", "bills", "--into", "bills.spare0");

        await cluster.RollOutAsync(Write("long _rate = 21;", "_rate"));

        await cluster.AwaitStatusAsync(static (_, status) => status.Contains($"key 'old': {Lack}", StringComparison.Ordinal));
        Assert.Equal(119, await CallAsync(cluster, "total"));
        await RequireRefusalAsync(cluster, "Finish or undo the rollout first", "move-keys", "bills", "--into", "bills");
        Assert.Equal(119, await CallAsync(cluster, "total"));
        await RollOutAsync(cluster, Write("long _rate = 21; [Migration(1)] void Keep(long rate = 19) => _rate = rate;", "_rate"));
        await cluster.CsmrAsync("move-keys", "bills", "--into", "bills");
        Assert.Equal(119, await CallAsync(cluster, "total"));
    }

    private static string Write(string members, string rate) => $$"""
        [Entity] public sealed class Bill
        {
            long _net; {{members}}
            [Creates] public long Issue() => _net = 100;
            [Read] public long Total() => _net + {{rate}};
        }
        """;

    private static async Task<long> CallAsync(DataCluster cluster, string operation) =>
        (await cluster.Client.InvokeAsync(operation, new { key = "old" }, new CallOptions(), Cancellation)).Result.GetInt64();

    private static async Task RollOutAsync(DataCluster cluster, string source)
    {
        await cluster.RollOutAsync(source);
        await cluster.AwaitStatusAsync(static (code, status) => code == 0 && !status.Contains("left", StringComparison.Ordinal));
    }

    private static async Task RequireRefusalAsync(DataCluster cluster, string cure, params string[] arguments)
    {
        await using var csmr = cluster.StartCsmr(arguments);
        Assert.NotEqual(0, await csmr.WaitForExitAsync(DataCluster.Limit));
        Assert.Contains(cure, csmr.Output, StringComparison.Ordinal);
    }
}
