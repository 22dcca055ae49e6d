using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.Load.Compare.Bulk;

/// <summary>A gateway and one or three replicas, which get their work from <c>csmr</c>.</summary>
internal sealed class CsmrBulk(ServerCluster cluster, OrderBuilds builds, string assembly) : IBulkWork
{
    private const int UsualJournalMib = 64;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(30);

    private HttpClient Http => cluster.Gateways[0].Process!.Http;

    public static async Task<CsmrBulk> StartAsync(int replicas, OrderBuilds builds, string folder, CancellationToken cancellation)
    {
        var assembly = Path.Combine(folder, OrderBuilds.FileName);
        File.Copy(builds.Find(OrderBuild.First), assembly, overwrite: true);
        var options = new ServerClusterOptions
        {
            Replicas = replicas,
            Gateways = 1,
            UsesSeeds = true,
            IsArchived = false,
            KeepsCheckpoints = true,
            SnapshotJournalMib = UsualJournalMib,
            Manifest = nodes => $$"""
                apiVersion: csmr/v3
                kind: Composition
                metadata: {name: bulk}
                assemblies: ['{{assembly}}']
                nodes: [{{string.Join(", ", nodes)}}]
                services:
                  orders: {machine: order, f: {{replicas / 2}} }
                changes: [orders]
                expose: [orders]
                """,
        };
        return new CsmrBulk(await ServerCluster.StartAsync(options, cancellation), builds, assembly);
    }

    public Task ImportAsync(string csv) => RunAsync("import", "orders", csv);

    public Task ReplaceAsync(string csv) => RunAsync("import", "orders", csv, "--replace");

    /// <summary>Returns false if the cluster is overloaded.</summary>
    public async Task<bool> TryPlaceAsync(string key)
    {
        using var response = await Http.PostAsJsonAsync("/v1/place", new { key, customer = "writer" });
        var isRefused = response.StatusCode == HttpStatusCode.TooManyRequests;
        HarnessException.Require(isRefused || response.IsSuccessStatusCode, () => $"a write gets status {response.StatusCode}");
        return !isRefused;
    }

    public Task ProjectAsync(string postgres, int rows) => OrderProjection.CopyAsync(cluster.Gateways[0].Url!, postgres, rows, Limit);

    public Task ExportAsync(string csv) => RunAsync("export", "orders", csv);

    public Task MakeCheckpointAsync() => RunAsync("checkpoint", "create", "all");

    public Task RestoreAsync() => RunAsync("checkpoint", "restore", "all", "--yes");

    public async Task RestartAsync()
    {
        await EndBuildAsync();
        await StartAsync(OrderBuild.First);
    }

    public Task EndBuildAsync() => Task.WhenAll(cluster.Members.Select(static server => server.TerminateAsync()));

    /// <summary>Starts all servers, and waits for their first answer.</summary>
    public async Task StartAsync(OrderBuild build)
    {
        File.Copy(builds.Find(build), assembly, overwrite: true);
        await Task.WhenAll(cluster.Members.Select(static server => server.StartAsync()));
        await AwaitAnswerAsync("list-order", new { limit = 1 }, static _ => true);
    }

    public async Task<long> AddIndexAsync(string customer)
    {
        await StartAsync(OrderBuild.Indexed);
        return (await AwaitAnswerAsync("count-order-by-customer", new { customer }, static _ => true)).GetProperty("result").GetInt64();
    }

    public async Task MigrateAsync()
    {
        await StartAsync(OrderBuild.Migrated);
        await AwaitMigrationAsync();
    }

    public async Task AwaitMigrationAsync()
    {
        await AwaitAnswerAsync("list-order", new { limit = 1 }, static page => $"{page}".Contains("cents", StringComparison.Ordinal));
        var isDone = await Wait.UntilAsync(Limit, async () =>
            !(await Http.GetStringAsync(new Uri("/v1/upgrade", UriKind.Relative))).Contains(" left", StringComparison.Ordinal));
        HarnessException.Require(isDone, static () => "the migration does not end");
    }

    public async Task CopyReplicaAsync()
    {
        var group = await cluster.GroupAsync("orders");
        var follower = group.Replicas.First(replica => replica.Node != group.Leader);
        await RunAsync("remove-replica", "orders", follower.Id);
        await RunAsync("add-replica", "orders", "--node", follower.Node);
        await cluster.WaitWholeAsync(Limit);
    }

    /// <summary>Compares the replicas.</summary>
    public async Task VerifyAsync()
    {
        var answer = await cluster.AdministerAsync(HttpMethod.Post, "/v1/groups/orders/verify", body: null);
        HarnessException.Require(answer.Contains("\"equal\"", StringComparison.Ordinal), () => $"the verification answers {answer}");
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    private async Task<JsonElement> AwaitAnswerAsync(string operation, object arguments, Func<JsonElement, bool> isWanted)
    {
        JsonElement answer = default;
        var isThere = await Wait.UntilAsync(Limit, async () =>
        {
            if (!await cluster.Gateways[0].Process!.IsReadyAsync())
            {
                return false;
            }

            using var response = await Http.PostAsJsonAsync($"/v1/{operation}", arguments);
            answer = await response.Content.ReadFromJsonAsync<JsonElement>();
            return response.IsSuccessStatusCode && isWanted(answer);
        });
        HarnessException.Require(isThere, () => $"{operation} answers {answer}");
        return answer;
    }

    private async Task RunAsync(params string[] arguments)
    {
        await using var csmr = ServerProcess.StartCli([.. arguments, "--url", $"{cluster.Gateways[0].Url}"]);
        HarnessException.Require(await csmr.WaitForExitAsync(Limit) == 0, () => $"csmr {arguments[0]} has failed: {csmr.Tail}");
    }
}
