using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.Load.Upkeep;

/// <summary>Server processes with one store and a balancer. A call that fails ends the measurement.</summary>
internal sealed class BalancedCluster(ServerCluster servers) : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan Stretch = TimeSpan.FromSeconds(2);

    private readonly RestLoop _loop = new(servers.Gateways[0].Url!);
    private readonly HttpClient _http = new() { BaseAddress = servers.Gateways[0].Url, Timeout = Limit };

    public ServerCluster Servers => servers;

    /// <summary>Starts one.</summary>
    /// <param name="mbit">The limit of each node's link; null to run on loopback.</param>
    public static async Task<BalancedCluster> StartAsync(int nodes, string balance, string store, int? mbit = null)
    {
        var options = new ServerClusterOptions
        {
            Replicas = nodes,
            Gateways = 1,
            UsesSeeds = true,
            IsArchived = false,
            SnapshotJournalMib = 64,
            Manifest = names => $$"""
                apiVersion: csmr/v3
                kind: Composition
                metadata: {name: bench}
                nodes: [{{string.Join(", ", names)}}]
                balance: { {{balance}} }
                services:
                  store: {machine: kv, {{store}} }
                expose: [store]
                """,
        };
        if (mbit is not null)
        {
            var links = new LimitedLinks();
            options.Belongings.Add(links);
            foreach (var name in options.ReplicaNames.Concat(options.GatewayNames))
            {
                options.Places[name] = await links.AddAsync(options.ReplicaNames.Contains(name) ? mbit : null);
            }
        }

        return new BalancedCluster(await ServerCluster.StartAsync(options));
    }

    public Task<Measured> MeasureAsync(CallKind calls, int clients, TimeSpan time) => _loop.MeasureAsync(calls, clients, time);

    public async Task<JsonElement> SendAsync(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : JsonContent.Create(body) };
        using var answer = await _http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        HarnessException.Require(answer.IsSuccessStatusCode, () => $"{path}: {text}");
        return JsonElement.Parse(text);
    }

    /// <summary>Makes calls until the balancer has nothing to do and a condition holds for its answer.</summary>
    public async Task<(JsonElement Balance, TimeSpan Time)> SettleAsync(CallKind calls, int clients, Func<JsonElement, bool> isSo)
    {
        for (var watch = Stopwatch.StartNew(); ;)
        {
            await MeasureAsync(calls, clients, Stretch);

            // The balancer is unavailable while it moves from a killed node to another one.
            using var answer = await _http.GetAsync(new Uri("/v1/cluster/balance", UriKind.Relative));
            var balance = JsonElement.Parse(await answer.Content.ReadAsStringAsync());
            if (answer.IsSuccessStatusCode
                && balance.GetProperty("running").GetArrayLength() + balance.GetProperty("next").GetArrayLength() == 0 && isSo(balance))
            {
                return (balance, watch.Elapsed);
            }

            HarnessException.Require(watch.Elapsed < Limit, () => $"the balancer has not come to rest: {balance}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        _loop.Dispose();
        _http.Dispose();
        await servers.DisposeAsync();
    }
}
