using System.Text.Json;
using Csmr.Chaos.Commands;
using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.EndToEnd.Tests;

/// <summary>Workflows on real servers, with workers that are processes of their own.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "chaos")]
public sealed class WorkflowRunTests(ITestOutputHelper output) : IAsyncDisposable
{
    private const int Starters = 8;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: relay}
        services:
          sums: {machine: kv, partitions: {hash: {groups: 2}}}
          workflows: {machine: workflow, calls: [sums.add], settings: {leaseSeconds: 3}, partitions: {hash: {groups: 2}}}
        expose: [sums, workflows]
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly string[] Waiting = [.. Enumerable.Range(0, 10).Select(static number => $"waits-{number}")];

    private readonly TemporaryDirectory _place = new();
    private readonly int[] _ports = [PortAllocator.Next(), PortAllocator.Next()];
    private readonly List<OwnedProcess> _workers = [];
    private ServerCluster _cluster = null!;
    private Task[] _starting = [];
    private int _ended;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_workers.Select(static worker => worker.DisposeAsync().AsTask()));
        _place.Dispose();
    }

    [Fact]
    public async Task Workflows_UnderKillsAndMoves_EndWithEachOperationOnce_AlsoFromABackup()
    {
        await RunUnderFaultsAsync();

        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        await File.WriteAllTextAsync(_place.Sub("restored.yaml"), Manifest, Cancellation);
        await using var restored = ServerProcess.Start(
            url, "--manifest", _place.Sub("restored.yaml"), "--data", _place.Sub("restored"), "--urls", url.OriginalString,
            "--workflow-port", $"{_ports[0]}", "--restore-from", Directory.GetDirectories(_place.Sub("backups")).Single());
        await restored.WaitReadyAsync(Cancellation);
        StartWorker(gateway: 0);
        await using var client = Connect(url);
        await FinishWaitingAsync(client);
        var all = await client.InvokeAsync("list-workflows", new { prefix = "runs-", limit = 1000 }, cancellationToken: Cancellation);
        await Task.WhenAll(all.Result.EnumerateArray().Select(one => CheckEndAsync(client, one.GetProperty("key").GetString()!)));
        Assert.NotEqual(0, all.Result.GetArrayLength());
    }

    private static CsmrRestClient Connect(Uri url) => new(new CsmrRestClientOptions { Address = $"{url}", Timeout = Limit });

    private static Task<CallResult> StartAsync(CsmrRestClient client, string key, bool waits) =>
        client.InvokeAsync("start-workflow", new { key, name = WorkflowWorker.Workflow, input = waits }, cancellationToken: Cancellation);

    private static Task FinishWaitingAsync(CsmrRestClient client) => Task.WhenAll(Waiting.Select(async key =>
    {
        await client.InvokeAsync("raise-event", new { key, name = WorkflowWorker.Go }, cancellationToken: Cancellation);
        await CheckEndAsync(client, key);
    }));

    private static async Task CheckEndAsync(CsmrRestClient client, string key)
    {
        var waiting = new CallOptions { WaitWhile = AnswerTag.None };
        var end = (await client.InvokeAsync("get-workflow", new { key, ifEnded = true, withData = true }, waiting, Cancellation)).Result;
        Assert.True(end.ValueKind == JsonValueKind.Object && end.GetProperty("status").GetString() == "completed", $"{key}: {end}");
        Assert.Equal(
            Enumerable.Range(1, WorkflowWorker.Additions), JsonSerializer.Deserialize<int[]>(end.GetProperty("output").GetString()!));
        Assert.Equal(
            WorkflowWorker.Additions, (await client.InvokeAsync("get", new { key }, cancellationToken: Cancellation)).ResultAs<int>());
    }

    private async Task RunUnderFaultsAsync()
    {
        await using var cluster = _cluster = await ServerCluster.StartAsync(DescribeCluster(), Cancellation);
        await using var client = Connect(cluster["gw1"].Url!);
        StartWorker(gateway: 0);
        StartWorker(gateway: 1);
        await Task.WhenAll(Waiting.Select(key => StartAsync(client, key, waits: true)));
        using var stop = new CancellationTokenSource();
        _starting = [.. Enumerable.Range(0, Starters).Select(number => RunManyAsync(client, number, stop.Token))];

        await MoveKeysAsync(into: 1);
        await KillWorkerAsync(gateway: 0);
        await KillAsync((await cluster.LeaderOfAsync("workflows.1", Cancellation))!);
        await CsmrAsync("backups", "create");
        await KillAsync(cluster["gw2"]);
        await MoveKeysAsync(into: 0);
        await KillWorkerAsync(gateway: 1);
        await KillAsync((await cluster.LeaderOfAsync("sums.0", Cancellation))!);
        await WaitForEndsAsync();
        await stop.CancelAsync();
        await Task.WhenAll(_starting);

        await FinishWaitingAsync(client);
        await CsmrAsync("verify");
        output.WriteLine($"{_ended} workflows have ended");
    }

    private ServerClusterOptions DescribeCluster()
    {
        var options = new ServerClusterOptions
        {
            Manifest = static _ => Manifest,
            Directory = _place.Sub("cluster"),
            IsArchived = false,
            UsesSeeds = true,
            Log = output.WriteLine,
        };
        options.Places["gw1"] = WithVariables(("CSMR_WORKFLOW_PORT", $"{_ports[0]}"), ("CSMR_BACKUP_TO", _place.Sub("backups")));
        options.Places["gw2"] = WithVariables(("CSMR_WORKFLOW_PORT", $"{_ports[1]}"));
        return options;

        static Place WithVariables(params (string Name, string Value)[] variables) => new() { Environment = variables.ToDictionary() };
    }

    private void StartWorker(int gateway) => _workers.Insert(
        Math.Min(gateway, _workers.Count),
        OwnedProcess.Start(
            ServerProcess.Command("Csmr.Chaos", "Csmr.Chaos.dll", "workflow-worker", $"http://127.0.0.1:{_ports[gateway]}")));

    private async Task KillWorkerAsync(int gateway)
    {
        await WaitForEndsAsync();
        await using var victim = _workers[gateway];
        await victim.KillAsync();
        _workers.RemoveAt(gateway);
        StartWorker(gateway);
    }

    private async Task KillAsync(ClusterServer victim)
    {
        await WaitForEndsAsync();
        await victim.KillAsync();
        await WaitForEndsAsync();
        await victim.StartAsync();
        await _cluster.WaitWholeAsync(Limit, Cancellation);
    }

    private async Task MoveKeysAsync(int into)
    {
        await WaitForEndsAsync();
        await CsmrAsync("move-keys", "workflows.0", "--into", $"workflows.{into}");
        await CsmrAsync("move-keys", "sums.1", "--into", $"sums.{1 - into}");
    }

    private async Task CsmrAsync(params string[] arguments)
    {
        await using var csmr = ServerProcess.StartCli([.. arguments, "--url", $"{_cluster["gw1"].Url}"]);
        Assert.True(await csmr.WaitForExitAsync(Limit) == 0, csmr.Output);
    }

    private async Task WaitForEndsAsync()
    {
        var wanted = _ended + (2 * Starters);
        var failure = Task.WhenAny(_starting).Unwrap();
        Assert.True(
            await Wait.UntilAsync(Limit, () => Task.FromResult(failure.IsCompleted || _ended >= wanted), Cancellation), _cluster.Tails());
        await (failure.IsCompleted ? failure : Task.CompletedTask);
    }

    private async Task RunManyAsync(CsmrRestClient client, int starter, CancellationToken stop)
    {
        for (var round = 0; !stop.IsCancellationRequested; round++)
        {
            // Workflows that never pause would take the processors from a server that starts.
            await Wait.UntilAsync(Limit, () => Task.FromResult(!_cluster.Members.Any(static member => member.IsStarting)), Cancellation);
            await StartAsync(client, $"runs-{starter}-{round}", waits: false);
            await CheckEndAsync(client, $"runs-{starter}-{round}");
            Interlocked.Increment(ref _ended);
        }
    }
}
