using System.Net.Http.Json;
using Csmr.Client;
using Csmr.Harness;
using Csmr.TestKit;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>An operator removes a service, or deletes one entity, on real servers.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "chaos")]
public sealed class RemovalTests
{
    private const string Coupons = "coupons: {machine: coupon, partitions: {hash: {buckets: 16, groups: 2}}}";

    private const string Source = """
        [Entity] [Index(nameof(Text))] public sealed class Coupon
        {
            public string Text { get; private set; } = "";
            [Creates] public void Issue(string text, EntityContext context)
            {
                Text = text;
                context.CallLater(nameof(Expire), TimeSpan.FromDays(1));
            }
            private void Expire(EntityContext context) => context.Delete();
            // more
        }
        """;

    private const string Migration = """
        [Migration(1)] private void Check(string key) { if (key.StartsWith("bad", StringComparison.Ordinal)) throw new FormatException(); }
        """;

    // Tables are compressed. A text that shares no bytes with its neighbours stays whole there, so the search can find it.
    private const string OfCoupon = "Qx7Zr2Vk9Wm4Jp";
    private const string OfNote = "Hb3Ny8Lc5Tf1Gd";

    private static readonly string Whole = Manifest($", {Coupons}", ", coupons");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task RemovedService_BlocksNothing_ComesBack_AndIsDropped()
    {
        await using var cluster = await DataCluster.StartAsync(Whole, Source);
        await CallAsync(cluster, "issue", new { key = "a", text = OfCoupon });
        await cluster.CsmrAsync("erase", "--grace-seconds", "0");
        await CallAsync(cluster, "issue", new { key = "b", text = OfCoupon });
        await cluster.CsmrAsync("checkpoint", "create", "early");
        await CallAsync(cluster, "put", new { key = "a", value = OfNote });
        await CallAsync(cluster, "delete", new { key = "a" });

        await ChangeManifestAsync(cluster, Manifest(), "gw1", "n1");
        await RequireRefusalAsync(cluster, "is in the manifest of n2, n3", "drop-service", "coupons");
        await ChangeManifestAsync(cluster, Manifest(), "n2", "n3");
        var erased = await cluster.CsmrAsync("erase", "--grace-seconds", "0");
        Assert.Contains("the removed service coupons on n1, n2, n3: csmr drop-service coupons", erased);
        Assert.Empty(FindFiles(cluster, OfNote));
        Assert.Contains("skipped 'coupons'", await cluster.CsmrAsync("checkpoint", "restore", "early"));

        await ChangeManifestAsync(cluster, Whole, "n1", "n2", "n3", "gw1");
        Assert.Contains(OfCoupon, await ReadAsync(cluster, "a"));
        Assert.Contains(OfCoupon, await ReadAsync(cluster, "b"));

        await ChangeManifestAsync(cluster, Manifest(), "gw1", "n1", "n2", "n3");
        await cluster.Servers["n3"].KillAsync();
        await RequireRefusalAsync(cluster, "do not answer: n3", "drop-service", "coupons");
        await cluster.KillAndStartAsync("n3");
        Assert.Contains("dropped: coupons.0, coupons.1", await cluster.CsmrAsync("drop-service", "coupons"));
        Assert.DoesNotContain("removed service", await cluster.CsmrAsync("erase", "--grace-seconds", "0"));
        Assert.Empty(FindFiles(cluster, OfCoupon));

        await ChangeManifestAsync(cluster, Whole, "n1", "n2", "n3", "gw1");
        Assert.Equal("null", await ReadAsync(cluster, "a"));
        await cluster.CsmrAsync("checkpoint", "create", "late");
        await cluster.CsmrAsync("verify");
    }

    [Fact]
    public async Task NewCluster_SkipsARemovedServiceOfItsBackup()
    {
        using var folder = new TemporaryDirectory();
        await using (var first = await DataCluster.StartAsync(Whole, Source, options => options.Change("gw1", place => place
            .With("CSMR_BACKUP_TO", folder.Path).With("CSMR_BACKUP_SCHEDULE", "0 0 29 2 *"))))
        {
            await CallAsync(first, "issue", new { key = "a", text = OfCoupon });
            await CallAsync(first, "put", new { key = "a", value = OfNote });
            await first.CsmrAsync("backups", "create");
        }

        await using var cluster = await DataCluster.StartAsync(
            Manifest(), Source, options => options.Change("gw1", place => place.With("CSMR_RESTORE_FROM", folder.Sub("shop"))));

        Assert.Equal(OfNote, (await CallAsync(cluster, "get", new { key = "a" })).Result.GetString());
        Assert.Contains("has skipped 'coupons'", cluster.Servers["gw1"].Process!.Output);
    }

    [Fact]
    public async Task DeleteKey_RemovesAnEntityWhoseMigrationThrows_AlsoAMovedOne()
    {
        string[] keys = ["bad1", "bad2", "bad3", "bad4"];
        await using var cluster = await DataCluster.StartAsync(Whole, Source);
        foreach (var key in keys.Append("good"))
        {
            await CallAsync(cluster, "issue", new { key, text = key == "good" ? "fine" : OfCoupon });
        }

        await cluster.CsmrAsync("move-keys", "coupons.0", "--into", "coupons.1");
        await cluster.RollOutAsync(Source.Replace("// more", Migration));
        await cluster.AwaitStatusAsync(static (_, status) => status.Contains("migration 1") && !status.Contains("runs build"));
        await Assert.ThrowsAnyAsync<CsmrException>(() => CallAsync(cluster, "issue", new { key = "bad1", text = "new" }));

        foreach (var key in keys)
        {
            Assert.Contains($"deleted '{key}' of coupons", await cluster.CsmrAsync("delete-key", "coupons", key));
        }

        await RequireRefusalAsync(cluster, "coupons has no entity 'bad1'", "delete-key", "coupons", "bad1");
        Assert.Equal("1", (await CallAsync(cluster, "count-coupon-by-text", new { })).Result.GetRawText());
        await cluster.CsmrAsync("erase", "--grace-seconds", "0");
        Assert.Empty(FindFiles(cluster, OfCoupon));
        await DeleteTwiceAsync(cluster);
        await cluster.KillAndStartAsync("n1", "n2", "n3");
        Assert.Equal("null", await ReadAsync(cluster, "bad2"));
        await cluster.CsmrAsync("verify");
    }

    private static string Manifest(string services = "", string exposed = "") => $$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        services: { notes: {machine: kv}{{services}} }
        expose: [notes{{exposed}}]
        """;

    private static async Task ChangeManifestAsync(DataCluster cluster, string manifest, params string[] servers)
    {
        await File.WriteAllTextAsync(cluster.Servers.ManifestFile, $"{manifest}\nassemblies: [Entities.dll]\n", Cancellation);
        await cluster.KillAndStartAsync(servers);
    }

    // The retry of a deletion leaves a new entity alone.
    private static async Task DeleteTwiceAsync(DataCluster cluster)
    {
        using var http = new HttpClient { BaseAddress = cluster.Servers["gw1"].Url };
        http.DefaultRequestHeaders.Add("Idempotency-Key", "once");
        foreach (var text in (string[])["first", "second"])
        {
            await CallAsync(cluster, "issue", new { key = "again", text });
            using var answer = await http.PostAsJsonAsync("/v1/cluster/services/coupons/delete-key", new { key = "again" });
            answer.EnsureSuccessStatusCode();
        }

        Assert.Contains("second", await ReadAsync(cluster, "again"), StringComparison.Ordinal);
    }

    private static async Task RequireRefusalAsync(DataCluster cluster, string reason, params string[] arguments)
    {
        await using var csmr = cluster.StartCsmr(arguments);
        Assert.True(await csmr.WaitForExitAsync(DataCluster.Limit) == 1, csmr.Output);
        Assert.Contains(reason, csmr.Output);
    }

    private static async Task<CallResult> CallAsync(DataCluster cluster, string operation, object arguments) =>
        await cluster.Client.InvokeAsync(operation, arguments, new CallOptions(), Cancellation);

    private static async Task<string> ReadAsync(DataCluster cluster, string key) =>
        (await CallAsync(cluster, "read-coupon", new { key })).Result.GetRawText();

    private static string[] FindFiles(DataCluster cluster, string text) =>
        [.. cluster.Servers.Replicas.SelectMany(server => FileSearch.Find(server.Directory, text))];
}
