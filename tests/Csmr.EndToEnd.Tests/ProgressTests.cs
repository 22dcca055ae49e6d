using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Chaos.Network;
using Csmr.Chaos.Upgrades;
using Csmr.EndToEnd.Tests.Builds;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.Mutation;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests;

/// <summary>Real servers under faults that last. Each call whose groups and keys are well must be done, while the fault goes on.</summary>
[Collection(AloneCollection.Name)]
public sealed class ProgressTests(ITestOutputHelper output)
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        services:
          orders: {machine: kv}
          store: {machine: kv, spares: 1}
          cache: {machine: kv, f: 0, placement: {nodes: [n3]}}
        compose:
          shop:
            extend: orders
            operations:
              sell:
                in: {key: string}
                steps:
                  - {id: ordered, call: orders.add, with: {key: $in.key, amount: 1}}
                  - {id: stored, call: store.add, with: {key: $in.key, amount: 1}}
                return: $stored.value
              show:
                in: {key: string}
                steps:
                  - {id: ordered, call: orders.add, with: {key: $in.key, amount: 1}}
                  - {id: cached, call: cache.add, with: {key: $in.key, amount: 1}}
                return: $ordered.value
        expose: [shop, store]
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private ServerCluster _cluster = null!;
    private int _sold;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private HttpClient Http => _cluster["gw1"].Process!.Http;

    [Fact]
    [Trait("Long", "surroundings")]
    public async Task Calls_GoOn_WithEachCutLink_AndWithALostGroup()
    {
        Assert.SkipWhen(NetworkLab.WhyNot is not null, NetworkLab.WhyNot ?? "");
        var options = MakeOptions();
        await new CutPartially().PrepareAsync(options);
        await using var cluster = _cluster = await ServerCluster.StartAsync(options, Cancellation);
        await UntilAsync(async () => (await PostAsync("/v1/groups/store/leader", new { node = "n2" })).Status == HttpStatusCode.OK);
        var lab = options.Belongings.OfType<NetworkLab>().Single();
        string[] servers = [.. cluster.Members.Select(static server => server.Name)];
        foreach (var (one, other) in servers.SelectMany((one, index) => servers.Skip(index + 1).Select(other => (one, other))))
        {
            output.WriteLine($"{DateTime.UtcNow:T} {one} is cut from {other}");
            lab.SetBoth(one, other, LinkQuality.Cut);
            var checkpoint = RunJobAsync("/v1/checkpoints", new { });
            await UseHealthyGroupsAsync();
            await DoAsync("shop/show", new { key = "shown" });
            Assert.Null(await checkpoint);
            lab.Heal();
        }

        // The gateway has not noticed the pause yet, so the write is in doubt, and the checkpoint blocks all groups.
        await cluster["n3"].PauseAsync();
        var (open, failed) = (PostAsync("/v1/show", new { key = "open" }), RunJobAsync("/v1/checkpoints", new { }));
        await UseHealthyGroupsAsync();
        await WipeAsync(cluster["n3"]);
        await UseHealthyGroupsAsync();
        Assert.Contains("'cache'", (await open).Body.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Contains("group cache", await failed, StringComparison.Ordinal);
        await UntilAsync(async () => (await RunCsmrAsync("groups")).Contains("csmr reset-group cache", StringComparison.Ordinal));

        await ResetCacheAsync("--in-doubt", "undo");
        Assert.Equal(1, await DoAsync("shop/show", new { key = "open" }));
        Assert.All(cluster.Members, static server => Assert.Equal(0, server.UnaskedExits));
    }

    [Fact]
    [Trait("Long", "surroundings")]
    public async Task Calls_GoOn_WithAWrongReplica_AndBesideAnUndecidedGroup()
    {
        const string Pair = "pair: {machine: total, witnesses: 1, placement: {nodes: [n1, n2, n3]}}";

        // This cache adds the number in a variable of its server, so its replicas differ as the test wishes.
        using var folder = new TemporaryDirectory();
        var library = folder.Sub("Ledger.dll");
        SourceAssembly.Write(library, LedgerSource.With(1, summand: """long.Parse(Environment.GetEnvironmentVariable("ADDS") ?? "1")"""));
        var options = MakeOptions();
        options.Manifest = _ => $"assemblies: ['{library}']\n" + Manifest
            .Replace("kv, f: 0, placement: {nodes: [n3]}", "total", StringComparison.Ordinal)
            .Replace("cache.add, with: {key: $in.key, amount: 1}", "cache.add", StringComparison.Ordinal)
            .Replace("[shop, store]", "[shop, store, cache, pair]", StringComparison.Ordinal)
            .Replace("compose:", $"  {Pair}\ncompose:", StringComparison.Ordinal);
        options.Change("n1", static place => place with { Environment = new Dictionary<string, string> { ["ADDS"] = "1000" } });
        await using var cluster = _cluster = await ServerCluster.StartAsync(options, Cancellation);
        await UntilAsync(async () => (await PostAsync("/v1/groups/cache/leader", new { node = "n1" })).Status == HttpStatusCode.OK);
        Assert.Equal(1000, await DoAsync("cache/add", new { }));

        Assert.Contains("@n1 differs from", await RunCsmrAsync("verify", "cache", "--no-repair"), StringComparison.Ordinal);
        var checkpoint = RunJobAsync("/v1/checkpoints", new { });
        await UseHealthyGroupsAsync();
        await DoAsync("shop/show", new { key = "shown" });
        Assert.Equal(3, await DoAsync("cache/add", new { }));
        Assert.Null(await checkpoint);

        await DoAsync("pair/add", new { });
        Assert.Contains("--trust", await RunCsmrAsync("verify", "pair"), StringComparison.Ordinal);
        checkpoint = RunJobAsync("/v1/checkpoints", new { });
        await UseHealthyGroupsAsync();
        await DoAsync("pair/add", new { });
        Assert.Contains("group pair", await checkpoint, StringComparison.Ordinal);

        await RunCsmrAsync("verify", "pair", "--trust", "n2", "--no-repair");
        Assert.Equal(3, await DoAsync("pair/add", new { }));
        Assert.Null(await RunJobAsync("/v1/checkpoints", new { }));
    }

    /// <summary>With release 1.1.0 the group begins empty by itself, and then stops. The next checkpoint holds all keys.</summary>
    [Fact]
    [Trait("Long", "upgrade")]
    public async Task Reset_RepairsACluster_ThatAnEarlierReleaseHasLeftStuck()
    {
        var options = MakeOptions();
        ReleasedServer.Prepare(options, ReleasedFiles.Of("fd464e0"));
        await using var cluster = _cluster = await ServerCluster.StartAsync(options, Cancellation);
        await UseHealthyGroupsAsync();
        Assert.Null(await RunJobAsync("/v1/checkpoints", new { }));

        // A job can end before the last messages of its groups arrive. If the kill lost one, this checkpoint would stay pending too.
        await UntilNothingIsPendingAsync();
        await WipeAsync(cluster["n3"]);

        // If n3 led a group, the next leader may send its last messages again. They stop the empty cache before the checkpoint does.
        await UntilAsync(async () =>
            await cluster.GroupAsync("cache", Cancellation) is { Leader: not null } or { Replicas: [{ Role: "stopped" }] });
        Assert.Equal(HttpStatusCode.Accepted, (await PostAsync("/v1/checkpoints", new { })).Status);
        await UntilAsync(IsStuckAsync);

        await Task.WhenAll(cluster.Members.Select(static server => server.KillAsync()));
        foreach (var server in cluster.Members)
        {
            server.Build = null;
            await server.StartAsync();
        }

        await UntilAsync(IsStuckAsync);
        await UntilAsync(async () => (await RunCsmrAsync("groups")).Contains("(checkpoint) has waited", StringComparison.Ordinal));
        await ResetCacheAsync();

        async Task<bool> IsStuckAsync() => (await cluster.GroupAsync("orders", Cancellation)).Pending is { Count: 1, OldestAgeMs: > 1000 }
            && (await cluster.GroupsAsync(Cancellation)).All(static group =>
                group.Group == "cache" ? group.Replicas[0].Role == "stopped" : group.Leader is not null);
    }

    /// <summary>V12. The call is pending in one of its groups when all servers are killed. One of them never comes back.</summary>
    [Fact]
    [Trait("Long", "upgrade")]
    public async Task ClusterBelowTheFloor_RefusesANewServer_AndGoesOnAfterAStopOfAll()
    {
        var options = MakeOptions();
        ReleasedServer.Prepare(options, ReleasedFiles.Of("fd464e0"));
        await using var cluster = _cluster = await ServerCluster.StartAsync(options, Cancellation);
        await UseHealthyGroupsAsync();
        await RequireRefusalAsync(cluster["n2"]);
        await UseHealthyGroupsAsync();

        await cluster["n3"].PauseAsync();
        var open = await PostAsync("/v1/services/shop/show", new { key = "open" }, key: "open");
        Assert.Equal(HttpStatusCode.GatewayTimeout, open.Status);
        await UntilAsync(async () => (await cluster.GroupAsync("orders", Cancellation)).Pending is { Count: 1, OldestAgeMs: > 500 });
        await Task.WhenAll(cluster.Members.Select(static server => server.KillAsync()));
        await Task.WhenAll(cluster.Members.Where(static server => server.Name != "n2").Select(StartTodaysAsync));

        await cluster["gw1"].Process!.WaitReadyAsync(Cancellation);
        await UntilNothingIsPendingAsync();
        Assert.Equal(1, await DoAsync("shop/get", new { key = "open" }));
        Assert.Equal(1, await DoAsync("shop/show", new { key = "open" }, key: "open"));
        Assert.Equal(2, await DoAsync("shop/show", new { key = "open" }));
        await UseHealthyGroupsAsync();
        await StartTodaysAsync(cluster["n2"]);
        await cluster.WaitWholeAsync(Limit, Cancellation);
        Assert.Contains("level 11", await RunCsmrAsync("upgrade", "finish"), StringComparison.Ordinal);
        await UseHealthyGroupsAsync();

        static Task StartTodaysAsync(ClusterServer server)
        {
            server.Build = null;
            return server.StartAsync();
        }
    }

    /// <summary>Today's build in the place of a released server ends, and the released one goes on with the directory.</summary>
    private async Task RequireRefusalAsync(ClusterServer server)
    {
        var released = server.Build;
        await server.TerminateAsync();
        server.Build = null;
        await using (var newer = server.StartDouble(null))
        {
            Assert.NotEqual(0, await newer.WaitForExitAsync(Limit));
            Assert.Contains("works at level 8, and this program joins only from level 10 on. Stop all servers", newer.Output);
        }

        server.Build = released;
        await server.StartAsync();
        await _cluster.WaitWholeAsync(Limit, Cancellation);
    }

    private static async Task WipeAsync(ClusterServer server)
    {
        await server.KillAsync();
        Directory.Delete(server.Directory, recursive: true);
        await server.StartAsync();
    }

    private ServerClusterOptions MakeOptions() => new()
    {
        Manifest = static _ => Manifest,
        UsesSeeds = true,
        Gateways = 1,
        KeepsCheckpoints = true,
        IsArchived = false,
        Log = output.WriteLine,
    };

    private async Task ResetCacheAsync(params string[] flags)
    {
        Assert.Contains("cache is empty", await RunCsmrAsync(["reset-group", "cache", "--yes", .. flags]), StringComparison.Ordinal);
        await UseHealthyGroupsAsync();
        await DoAsync("shop/show", new { key = "shown" });
        Assert.Null(await RunJobAsync("/v1/checkpoints", new { }));
    }

    /// <summary>An atomic write and a wide read beside a move of their key, and then a plain read.</summary>
    private async Task UseHealthyGroupsAsync()
    {
        var move = RunJobAsync("/v1/groups/store/moves", new { into = _sold % 2 == 0 ? "store.spare0" : "store", from = "m" });
        Assert.Equal(++_sold, await DoAsync("shop/sell", new { key = "sold" }));
        Assert.Equal(1, await DoAsync("store/count", new { }));
        Assert.Equal(_sold, await DoAsync("shop/get", new { key = "sold" }));
        Assert.Null(await move);
    }

    /// <summary>Makes a call as a client does: after 503 or 504 it retries with the same key.</summary>
    private async Task<int> DoAsync(string operation, object arguments, string? key = null)
    {
        key ??= Guid.NewGuid().ToString();
        var answer = default((HttpStatusCode Status, JsonElement Body));
        await UntilAsync(async () => (answer = await PostAsync($"/v1/services/{operation}", arguments, key)).Status
            is not (HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout));
        Assert.True(answer.Status == HttpStatusCode.OK, answer.Body.GetRawText());
        return answer.Body.EnumerateObject().First().Value.GetInt32();
    }

    /// <summary>Runs a job, and returns its error; null if it is done.</summary>
    private async Task<string?> RunJobAsync(string path, object body)
    {
        var (status, job) = await PostAsync(path, body);
        Assert.True(status == HttpStatusCode.Accepted, job.GetRawText());
        var address = $"/v1/jobs/{job.GetProperty("job").GetString()}";
        await UntilAsync(async () =>
            (job = await Http.GetFromJsonAsync<JsonElement>(address, Cancellation)).GetProperty("state").GetString() != "running");
        return job.TryGetProperty("error", out var error) ? error.GetString() : null;
    }

    private async Task<(HttpStatusCode Status, JsonElement Body)> PostAsync(string path, object body, string? key = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = JsonContent.Create(body) };
        request.Headers.Add("Idempotency-Key", key ?? Guid.NewGuid().ToString());
        using var answer = await Http.SendAsync(request, Cancellation);
        var json = await answer.Content.ReadFromJsonAsync<JsonElement>(Cancellation);
        if (!answer.IsSuccessStatusCode)
        {
            output.WriteLine($"{path}: {json}");
        }

        return (answer.StatusCode, json);
    }

    private async Task<string> RunCsmrAsync(params string[] arguments)
    {
        var command = ServerProcess.Command("Csmr.Cli", "csmr.dll", [.. arguments, "--url", $"{Http.BaseAddress}"]);
        await using var csmr = OwnedProcess.Start(command);
        await csmr.WaitForExitAsync(5 * Limit);
        output.WriteLine(csmr.Output);
        return csmr.Output;
    }

    private async Task UntilNothingIsPendingAsync()
    {
        foreach (var group in await _cluster.GroupsAsync(Cancellation))
        {
            await UntilAsync(async () => (await _cluster.GroupAsync(group.Group, Cancellation)).Pending is { Count: 0 });
        }
    }

    private async Task UntilAsync(Func<Task<bool>> condition)
    {
        if (!await Wait.SparinglyAsync(Limit, condition, Cancellation))
        {
            var orders = await _cluster.AdministerAsync(HttpMethod.Get, "/v1/groups/orders", body: null, Cancellation);
            var groups = await _cluster.AdministerAsync(HttpMethod.Get, "/v1/groups", body: null, Cancellation);
            Assert.Fail($"{orders}\n{groups}\n{_cluster.Tails()}");
        }
    }
}
