using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Chaos.Audit;
using Csmr.Chaos.Network;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.EndToEnd.Tests;

/// <summary>The rules Y5 and Y6 with real servers, each in a network namespace.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "surroundings")]
public sealed class LivenessTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Replicas_ThatTwoGatewaysDoNotReach_Stay_AndAPausedOneIsDeclaredDeadAndEnds()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        await using var cluster = await StartAsync(usesSeeds: false, gateways: 2);
        foreach (var gateway in cluster.Gateways)
        {
            LabOf(cluster).SetBoth(gateway.Name, "n2", LinkQuality.Cut);
            LabOf(cluster).SetBoth(gateway.Name, "n3", LinkQuality.Cut);
        }

        await UntilAsync(cluster, () => Task.FromResult(cluster.Gateways.All(static gateway =>
            gateway.Process!.Output.Contains("no answer from these running servers: n2, n3.", StringComparison.Ordinal))));
        var paused = cluster["n3"].Process!;
        await RequireAllStayAsync(cluster);
        await paused.StopAsync();
        await UntilAsync(cluster, async () => (await ReadStatusesAsync(cluster))["n3"] == "Dead");
        Assert.Equal(
            ["n3"], (await ReadStatusesAsync(cluster)).Where(static silo => silo.Value != "Active").Select(static silo => silo.Key));
        await cluster["n1"].Process!.Http.CallAsync("put", new { key = "a", value = 1 });

        cluster["n3"].Continue();
        await UntilAsync(cluster, () => Task.FromResult(cluster["n3"].UnaskedExits == 1));
        Assert.Contains("n3 has stopped unexpectedly: the other servers have declared it dead", paused.Tail, StringComparison.Ordinal);
    }

    /// <summary>Each seed is an end of a cut link, so their leader is too.</summary>
    [Fact]
    public async Task Servers_StayOnFullLinks_AndRestartWhileLinksAreCut()
    {
        Assert.SkipWhen(Tool.WhyNot("tc") is not null, Tool.WhyNot("tc") ?? "");
        await using var cluster = await StartAsync(usesSeeds: true, gateways: 1);
        var lab = LabOf(cluster);
        await ShapeAsync("replace dev eth0 root tbf rate 3mbit burst 16k latency 100ms");
        using (var end = new CancellationTokenSource(TimeSpan.FromSeconds(25)))
        {
            await Task.WhenAll(Enumerable.Range(0, 150).Select(client => PutAsync(cluster["gw1"].Process!.Http, $"k{client}", end.Token)));
        }

        await ShapeAsync("delete dev eth0 root");
        await RequireAllStayAsync(cluster);

        lab.SetBoth("gw1", "n1", LinkQuality.Cut);
        lab.SetBoth("n2", "n3", LinkQuality.Cut);
        ClusterServer[] restarted = [cluster["gw1"], cluster["n3"]];
        await Task.WhenAll(restarted.Select(static server => server.KillAsync()));
        await Task.WhenAll(restarted.Select(static server => server.StartAsync()));
        await UntilAsync(cluster, async () => (await Task.WhenAll(restarted.Select(IsLiveAsync))).All(static isLive => isLive)
            && (await ReadStatusesAsync(cluster)).Values.All(static status => status == "Active"));
        await RequireAllStayAsync(cluster);

        Task ShapeAsync(string rule) => Task.WhenAll(cluster.Members.Select(
            server => Tool.RunAsync([.. lab.PlaceOf(server.Name).Wrapper, "tc", "qdisc", .. rule.Split(' ')])));
    }

    private static NetworkLab LabOf(ServerCluster cluster) => cluster.Options.Belongings.OfType<NetworkLab>().Single();

    // A server opens its HTTP port after it has joined.
    private static async Task<bool> IsLiveAsync(ClusterServer server)
    {
        using var answer = await server.Process!.Http.GetAsync(new Uri("/health/live", UriKind.Relative), Cancellation);
        return answer.IsSuccessStatusCode;
    }

    private static async Task PutAsync(HttpClient http, string key, CancellationToken end)
    {
        try
        {
            while (true)
            {
                using var answer = await http.PostAsJsonAsync("/v1/put", new { key, value = new string('x', 8_000) }, end);
                await Task.Delay(answer.IsSuccessStatusCode ? 0 : 500, end); // pause: a refused client waits before it retries
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The load is over.
        }
    }

    private static async Task<Dictionary<string, string>> ReadStatusesAsync(ServerCluster cluster) =>
        (await cluster["n1"].Process!.Http.GetFromJsonAsync<JsonElement>("/v1/cluster", Cancellation)).GetProperty("silos").EnumerateArray()
        .ToDictionary(static silo => silo.GetProperty("name").GetString()!, static silo => silo.GetProperty("status").GetString()!);

    private static async Task RequireAllStayAsync(ServerCluster cluster)
    {
        Assert.All(await ReadStatusesAsync(cluster), static silo => Assert.Equal("Active", silo.Value));
        Assert.All(cluster.Members, static server => Assert.Equal(0, server.UnaskedExits));
    }

    private static async Task UntilAsync(ServerCluster cluster, Func<Task<bool>> condition) =>
        Assert.True(await Wait.SparinglyAsync(Limit, condition, Cancellation), cluster.Tails());

    private async Task<ServerCluster> StartAsync(bool usesSeeds, int gateways)
    {
        Assert.SkipWhen(NetworkLab.WhyNot is not null, NetworkLab.WhyNot ?? "");
        var options = new ServerClusterOptions
        {
            Manifest = StoreManifest.Text,
            UsesSeeds = usesSeeds,
            Gateways = gateways,
            ReplicasServeHttp = true,
            IsArchived = false,
            Log = output.WriteLine,
        };
        await new CutPartially().PrepareAsync(options);
        return await ServerCluster.StartAsync(options, Cancellation);
    }
}
