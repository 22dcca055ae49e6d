using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Client;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>Two classes in one group on real servers. Both use the same keys, and each keeps its own data (SH1 to SH5).</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "chaos")]
public sealed class SharedGroupTests
{
    private const string Jars = "jars: {machine: jar}";

    private const string Purse = """
        [Creates, Entity, Index(nameof(Coins))] public sealed class Purse
        {
            public long Coins { get; private set; }
            public long Earn(long coins) => Coins += coins;
            // purse
        }
        """;

    private const string Source = Purse + """
        [Creates, Entity, Index(nameof(Coins))] public sealed class Jar
        {
            public long Coins { get; private set; }
            public long Fill(long coins) => Coins += coins;
            public void PayOutLater(EntityContext context) => context.CallLater(nameof(PayOut), TimeSpan.FromSeconds(1));
            private void PayOut(EntityContext context)
            {
                context.Send<Purse>(context.Key, nameof(Purse.Earn), Coins);
                Coins = 0;
            }
        }

        [Operations] public static class Home
        {
            public static long Save(Purse purse, [Creates] Jar jar, long coins)
            {
                jar.Fill(coins);
                return purse.Earn(-coins) >= 0 ? purse.Coins : throw new RefusedException("no-funds", "Too little money.");
            }
        }
        """;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task EachClass_KeepsItsIndexMessagesAndExport_ThroughKillsAndABuild()
    {
        await using var cluster = await StartAsync();
        await Assert.ThrowsAnyAsync<CsmrException>(() => SaveAsync(cluster, 71, "too-much"));
        Assert.Equal((70, 30), await ReadBothAsync(cluster));
        Assert.Equal(1, await CallAsync(cluster, "count-purse-by-coins", new { from = 50 }));
        Assert.Equal(0, await CallAsync(cluster, "count-jar-by-coins", new { from = 50 }));
        await cluster.CsmrAsync("export", "jars", cluster.Sub("jars.csv"));

        await cluster.Client.InvokeAsync("pay-out-later", new { key = "anna" }, new CallOptions(), Cancellation);
        await cluster.KillAndStartAsync("n1", "n2", "n3");
        Assert.True(await Wait.SparinglyAsync(DataCluster.Limit, async () => await ReadBothAsync(cluster) == (100, 0), Cancellation));
        Assert.Equal(70, await SaveAsync(cluster, 30, "first"));
        await cluster.CsmrAsync("import", "jars", cluster.Sub("jars.csv"), "--replace");
        Assert.Equal((100, 30), await ReadBothAsync(cluster));

        await cluster.RollOutAsync(Source.Replace("// purse", "[Migration(1)] void ToCents() => Coins *= 100;", StringComparison.Ordinal));
        await AwaitBuildAsync(cluster);
        Assert.Equal((10_000, 30), await ReadBothAsync(cluster));
        await cluster.CsmrAsync("erase", "--grace-seconds", "0");
        await cluster.KillAndStartAsync("n1", "n2", "n3");
        Assert.Equal((10_000, 30), await ReadBothAsync(cluster));
        await cluster.CsmrAsync("verify");
    }

    [Fact]
    public async Task RestoreOfOneService_LeavesTheEntitiesAnswersAndFollowersOfTheOther()
    {
        await using var cluster = await StartAsync();
        await cluster.CsmrAsync("checkpoint", "create", "early");
        var ofPurses = (await FollowAsync(cluster, "purses", "now")).Next;
        var ofJars = (await FollowAsync(cluster, "jars", "now")).Next;
        Assert.Equal(75, await CallAsync(cluster, "earn", new { key = "anna", coins = 5 }, "five"));
        await CallAsync(cluster, "fill", new { key = "anna", coins = 1 });

        await cluster.CsmrAsync("checkpoint", "restore", "early", "--service", "jars", "--yes");

        Assert.Equal(75, await CallAsync(cluster, "earn", new { key = "anna", coins = 5 }, "five"));
        Assert.Equal((75, 30), await ReadBothAsync(cluster));
        Assert.Equal(["put"], (await FollowAsync(cluster, "purses", ofPurses)).Types);
        Assert.Contains("reset", await ListTypesAsync(cluster, "jars", ofJars));

        await cluster.CsmrAsync("checkpoint", "restore", "early", "--yes");
        Assert.Equal((70, 30), await ReadBothAsync(cluster));
        await cluster.CsmrAsync("verify");
    }

    [Fact]
    public async Task RemovedClass_ComesBackWithItsEntities_UntilItIsDropped()
    {
        await using var cluster = await StartAsync();
        await ChangeAsync(cluster, Manifest(jars: null), Purse);
        Assert.Equal(71, await CallAsync(cluster, "earn", new { key = "anna", coins = 1 }));
        await cluster.CsmrAsync("erase", "--grace-seconds", "0");
        await ChangeAsync(cluster, Manifest(Jars), Source);
        Assert.Equal((71, 30), await ReadBothAsync(cluster));

        await ChangeAsync(cluster, Manifest(jars: null), Purse);
        await cluster.CsmrAsync("drop-service", "jars");
        await ChangeAsync(cluster, Manifest(Jars), Source);
        Assert.Equal(2, await CallAsync(cluster, "fill", new { key = "anna", coins = 2 }));
        Assert.Equal((71, 2), await ReadBothAsync(cluster));
        await cluster.CsmrAsync("verify");
    }

    [Fact]
    public async Task MovedKeys_SurviveAResetOfTheirFirstGroup()
    {
        await using var cluster = await StartAsync("jars: {machine: jar, f: 0, spares: 1}");
        await cluster.CsmrAsync("move-keys", "entities", "--into", "entities.spare0");
        var first = (await cluster.Servers.LeaderOfAsync("entities", Cancellation))!;
        await first.KillAsync();
        Directory.Delete(first.Directory, recursive: true);
        await first.StartAsync();
        Assert.True(await Wait.SparinglyAsync(DataCluster.Limit, IsLostAsync, Cancellation));

        await cluster.CsmrAsync("reset-group", "entities", "--yes");
        await cluster.KillAndStartAsync("gw1");
        Assert.Equal(71, await CallAsync(cluster, "earn", new { key = "anna", coins = 1 }));
        Assert.Equal((71, 30), await ReadBothAsync(cluster));

        async Task<bool> IsLostAsync()
        {
            await using var groups = cluster.StartCsmr("groups", "entities");
            await groups.WaitForExitAsync(DataCluster.Limit);
            return groups.Output.Contains("csmr reset-group entities", StringComparison.Ordinal);
        }
    }

    /// <summary>SH4. Anna's purse and Zoe's jar are in one group, then in two, and then in one again.</summary>
    [Fact]
    public async Task Retry_InTheOtherForm_GetsTheFirstAnswer()
    {
        await using var cluster = await StartAsync("jars: {machine: jar, spares: 1}");
        Assert.Equal((69, false), await GiveAsync("one-command"));
        Assert.Equal((69, true), await GiveAsync("one-command", isExplained: true));

        await cluster.CsmrAsync("move-keys", "jars", "--into", "jars.spare0", "--from", "m");
        Assert.Equal((69, true), await GiveAsync("one-command"));
        Assert.Equal((68, false), await GiveAsync("steps"));

        await cluster.CsmrAsync("move-keys", "jars", "--into", "jars");
        await cluster.KillAndStartAsync("n1", "n2", "n3", "gw1");
        Assert.Equal((68, true), await GiveAsync("steps"));
        Assert.Equal((69, true), await GiveAsync("one-command"));
        await Assert.ThrowsAnyAsync<CsmrException>(() => SaveAsync(cluster, 2, "steps"));
        Assert.Equal((68, 30), await ReadBothAsync(cluster));
        Assert.Equal(2, await CallAsync(cluster, "fill", new { key = "zoe", coins = 0 }));

        async Task<(long Left, bool IsReplayed)> GiveAsync(string key, bool isExplained = false)
        {
            var options = new CallOptions { IdempotencyKey = key, IsExplained = isExplained };
            var answer = await cluster.Client.InvokeAsync("save", new { purse = "anna", jar = "zoe", coins = 1 }, options, Cancellation);
            return (answer.Result.GetInt64(), answer.IsReplayed);
        }
    }

    /// <summary>R3: a retry asks the former group first, so that must know of the restore too.</summary>
    [Fact]
    public async Task Restore_AfterAMoveIntoTheGroup_SupersedesTheAnswersOfTheFormerOne()
    {
        await using var cluster = await StartAsync("jars: {machine: jar, movesTo: entities}");
        await cluster.CsmrAsync("checkpoint", "create", "early");
        Assert.Equal(31, await FillAsync());
        await cluster.CsmrAsync("move-keys", "jars", "--into", "entities", "--yes");
        await ChangeAsync(cluster, Manifest("jars: {machine: jar, movedTo: entities}"), Source);
        Assert.Equal(31, await FillAsync());

        await cluster.CsmrAsync("checkpoint", "restore", "early", "--yes");

        Assert.Equal("superseded", (await Assert.ThrowsAnyAsync<CsmrException>(FillAsync)).Code);
        Assert.Equal((70, 30), await ReadBothAsync(cluster));

        Task<long> FillAsync() => CallAsync(cluster, "fill", new { key = "anna", coins = 1 }, "undone");
    }

    private static string Manifest(string? jars) => $$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: home}
        nodes: [n1, n2, n3]
        defaults: {group: entities}
        services:
          purses: {machine: purse}
          {{jars}}
        expose: [purses{{(jars is null ? "" : ", jars, home")}}]
        changes: [purses{{(jars is null ? "" : ", jars")}}]
        """;

    // Anna has 70 in her purse, and 30 in her jar.
    private static async Task<DataCluster> StartAsync(string jars = Jars)
    {
        var cluster = await DataCluster.StartAsync(Manifest(jars), Source);
        try
        {
            await CallAsync(cluster, "earn", new { key = "anna", coins = 100 });
            await SaveAsync(cluster, 30, "first");
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static async Task ChangeAsync(DataCluster cluster, string manifest, string source)
    {
        await File.WriteAllTextAsync(cluster.Servers.ManifestFile, $"{manifest}\nassemblies: [Entities.dll]\n", Cancellation);
        await cluster.RollOutAsync(source);
        await AwaitBuildAsync(cluster);
    }

    private static Task AwaitBuildAsync(DataCluster cluster) =>
        cluster.AwaitStatusAsync(static (code, status) => code == 0 && !status.Contains("left", StringComparison.Ordinal));

    private static Task<long> SaveAsync(DataCluster cluster, long coins, string key) =>
        CallAsync(cluster, "save", new { purse = "anna", jar = "anna", coins }, key);

    private static async Task<long> CallAsync(DataCluster cluster, string operation, object arguments, string? key = null) =>
        (await cluster.Client.InvokeAsync(operation, arguments, new CallOptions { IdempotencyKey = key }, Cancellation)).Result.GetInt64();

    private static async Task<(long Purse, long Jar)> ReadBothAsync(DataCluster cluster) =>
        (await ReadAsync(cluster, "read-purse"), await ReadAsync(cluster, "read-jar"));

    private static async Task<long> ReadAsync(DataCluster cluster, string operation) =>
        (await cluster.Client.InvokeAsync(operation, new { key = "anna" }, new CallOptions(), Cancellation))
        .Result.GetProperty("coins").GetInt64();

    // A page can end in front of a reset.
    private static async Task<string[]> ListTypesAsync(DataCluster cluster, string store, string after)
    {
        var first = await FollowAsync(cluster, store, after);
        return [.. first.Types, .. (await FollowAsync(cluster, store, first.Next)).Types];
    }

    private static async Task<(string[] Types, string Next)> FollowAsync(DataCluster cluster, string store, string after)
    {
        using var answer = await cluster.Servers["gw1"].Process!.Http.PostAsJsonAsync(
            "/v1/changes", new { store, after, waitSeconds = 1 }, Cancellation);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync(Cancellation));
        var page = await answer.Content.ReadFromJsonAsync<JsonElement>(Cancellation);
        var types = page.GetProperty("result").EnumerateArray().Select(static change => change.GetProperty("type").GetString()!);
        return ([.. types.Where(static type => type != "synced")], page.GetProperty("next").GetString()!);
    }
}
