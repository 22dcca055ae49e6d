using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Chaos.Upgrades;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests;

/// <summary>During a rolling upgrade, a server of either release administers the servers of the other one.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "upgrade")]
public sealed class MixedAdministrationTests(ITestOutputHelper output)
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: mixed}
        services:
          store: {machine: kv}
          jobs: {machine: queue}
          locks: {machine: lock}
        expose: [store, jobs, locks]
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Only the gateway keeps checkpoints and makes backups. A replica of the other release asks it.</summary>
    [Fact]
    public async Task EachFeature_IsAskedAcrossTheReleases_InBothDirections()
    {
        using var backups = new TemporaryDirectory();
        var options = new ServerClusterOptions
        {
            Manifest = static _ => Manifest,
            UsesSeeds = true,
            Gateways = 1,
            KeepsCheckpoints = true,
            IsArchived = false,
            Log = output.WriteLine,
        };
        ReleasedServer.Prepare(options, ReleasedFiles.Latest);
        options.Change("gw1", place => place.With("CSMR_BACKUP_TO", backups.Path));
        await using var cluster = await ServerCluster.StartAsync(options, Token);

        await UpgradeAsync(cluster, "n3");
        await AdministerAsync(asker: cluster["n3"].Process!.Http, gateway: cluster["gw1"].Process!.Http, "first");

        await UpgradeAsync(cluster, "gw1");
        await AdministerAsync(asker: cluster["n1"].Process!.Http, gateway: cluster["gw1"].Process!.Http, "second");
    }

    private static async Task UpgradeAsync(ServerCluster cluster, string name)
    {
        await cluster[name].TerminateAsync();
        cluster[name].Build = null;
        await cluster[name].StartAsync();
        await cluster.WaitWholeAsync(Limit, Token);
    }

    private static async Task AdministerAsync(HttpClient asker, HttpClient gateway, string name)
    {
        await PostAsync(gateway, "/v1/services/store/put", new { key = name, value = 1 });
        await UseCheckpointsAsync(asker, gateway, name);

        var backup = (await DoJobAsync(asker, "/v1/cluster/backups", new { })).GetProperty("checkpoint").GetString();
        Assert.Contains(backup, Names(await GetAsync(asker, "/v1/cluster/backups"), "backups", "backup"));

        await DoJobAsync(asker, "/v1/cluster/erase", new { graceSeconds = 0 });
        await ReadHistoryAsync(asker, gateway, name);
    }

    private static async Task UseCheckpointsAsync(HttpClient asker, HttpClient gateway, string id)
    {
        var path = $"/v1/checkpoints/{id}";
        var made = await DoJobAsync(asker, "/v1/checkpoints", new { id, services = (string[])["store"] });
        Assert.Contains(made.GetProperty("job").GetString(), Names(await GetAsync(asker, "/v1/jobs"), "jobs", "job"));
        Assert.Contains(id, Names(await GetAsync(asker, "/v1/checkpoints"), "checkpoints", "checkpoint"));
        Assert.Equal(await gateway.GetByteArrayAsync($"{path}/content", Token), await asker.GetByteArrayAsync($"{path}/content", Token));
        await DoJobAsync(asker, $"{path}/verify", new { });
        await DoJobAsync(asker, $"{path}/restore", new { services = new { store = "store" } });
        Assert.NotNull((await DoJobAsync(asker, $"{path}/restore", new { saveFirst = true })).GetProperty("savedAs").GetString());

        using var refused = await asker.PostAsJsonAsync("/v1/checkpoints", new { id = "-" }, Token);
        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
        Assert.Contains("is no name of a checkpoint", await refused.Content.ReadAsStringAsync(Token), StringComparison.Ordinal);

        using var deleted = await asker.DeleteAsync(path, Token);
        Assert.Equal(HttpStatusCode.NoContent, deleted.StatusCode);
        using var missing = await asker.GetAsync(path, Token);
        Assert.Equal(HttpStatusCode.NotFound, missing.StatusCode);
    }

    private static async Task ReadHistoryAsync(HttpClient asker, HttpClient gateway, string name)
    {
        Assert.Equal(["gw1", "n1", "n2", "n3"], Names(await GetAsync(asker, "/v1/servers"), "servers", "server"));
        Assert.Empty((await GetAsync(asker, "/v1/history")).GetProperty("silent").EnumerateArray());

        await PostAsync(gateway, "/v1/services/jobs/enqueue", new { queue = name, body = 1 });
        await PostAsync(gateway, "/v1/services/jobs/take", new { queue = name });
        Assert.Equal(["gw1"], Names(await GetAsync(asker, $"/v1/groups/jobs/workers?queue={name}"), "workers", "gateway"));
        await UntilListedAsync(asker, $"/v1/groups/jobs/lengths?queue={name}", "lengths");

        await PostAsync(gateway, "/v1/services/locks/acquire", new { key = name, owner = "anna", leaseSeconds = 600 });
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/services/locks/acquire");
        request.Content = JsonContent.Create(new { key = name, owner = "ben", leaseSeconds = 600 });
        request.Headers.Add("Csmr-Wait-While", "none");
        var waiting = gateway.SendAsync(request, Token);
        await UntilListedAsync(asker, $"/v1/groups/locks/waiters?key={name}", "waiters");
        await PostAsync(gateway, "/v1/services/locks/release", new { key = name, owner = "anna" });
        (await waiting).Dispose();
    }

    private static async Task UntilListedAsync(HttpClient http, string path, string list) => Assert.True(
        await Wait.SparinglyAsync(Limit, async () => (await GetAsync(http, path)).GetProperty(list).GetArrayLength() > 0, Token), path);

    private static async Task<JsonElement> DoJobAsync(HttpClient http, string path, object body)
    {
        var job = await PostAsync(http, path, body);
        var address = $"/v1/jobs/{job.GetProperty("job").GetString()}";
        await Wait.UntilAsync(
            Limit, async () => (job = await GetAsync(http, address)).GetProperty("state").GetString() != "running", Token);
        Assert.True(job.GetProperty("state").GetString() == "done", job.ToString());
        return job;
    }

    private static IEnumerable<string?> Names(JsonElement answer, string list, string member) =>
        answer.GetProperty(list).EnumerateArray().Select(one => one.GetProperty(member).GetString());

    private static Task<JsonElement> GetAsync(HttpClient http, string path) => ReadAsync(http.GetAsync(path, Token));

    private static Task<JsonElement> PostAsync(HttpClient http, string path, object body) =>
        ReadAsync(http.PostAsJsonAsync(path, body, Token));

    private static async Task<JsonElement> ReadAsync(Task<HttpResponseMessage> sent)
    {
        using var answer = await sent;
        var text = await answer.Content.ReadAsStringAsync(Token);
        Assert.True(answer.IsSuccessStatusCode, $"{answer.RequestMessage?.RequestUri}: {text}");
        return JsonElement.Parse(text);
    }
}
