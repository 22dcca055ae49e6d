using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.Mutation;

namespace Csmr.EndToEnd.Tests.Shops;

/// <summary>Operations, messages and queries together, on real servers.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "chaos")]
public sealed class ShopRunTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private ServerCluster _cluster = null!;
    private ShopCustomers _customers = null!;
    private Task[] _buying = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Shop_UnderKillsMovesANewBuildAndARestore_HasAllItsMoneyStockAndMessages(bool isShared)
    {
        using var place = new TemporaryDirectory();
        SourceAssembly.Write(place.Sub("Entities.dll"), ShopSource.First);
        var options = new ServerClusterOptions
        {
            Manifest = _ => isShared ? ShopSource.SharedManifest : ShopSource.Manifest,
            Directory = place.Path,
            Gateways = 1,
            IsArchived = false,
            UsesSeeds = true,
            KeepsCheckpoints = true,
            Log = output.WriteLine,
        };
        await using var cluster = _cluster = await ServerCluster.StartAsync(options, Cancellation);
        await using var client = new CsmrRestClient(new CsmrRestClientOptions { Address = $"{cluster["gw1"].Url}", Timeout = Limit });
        _customers = new ShopCustomers(client, Limit, Cancellation);
        await _customers.OpenAsync();

        using var stop = new CancellationTokenSource();
        _buying = [.. Enumerable.Range(0, ShopCustomers.Count).Select(number => BuyAsync(number, stop.Token))];
        await MoveKeysAsync(into: 1, isShared);
        await KillAsync((await cluster.LeaderOfAsync(isShared ? "entities.1" : "orders.1", Cancellation))!);
        var before = _customers.Rounds;
        await CsmrAsync("checkpoint", "create", "busy");
        var after = _customers.Rounds + ShopCustomers.Count;
        await MoveKeysAsync(into: 0, isShared);
        await ChangeBuildAsync(place.Sub("Entities.dll"));
        await stop.CancelAsync();
        await Task.WhenAll(_buying);

        Assert.Equal((2 * _customers.Rounds, _customers.Rounds), await _customers.AuditAsync());
        await _customers.CheckParcelsAsync();
        await CsmrAsync("checkpoint", "restore", "busy", "--yes");
        Assert.InRange((await _customers.AuditAsync()).Paid, 2 * before, 2 * after);
        await _customers.CheckParcelsAsync();
        await CsmrAsync("verify");
        output.WriteLine($"{_customers.Rounds} rounds, {before} of them before the checkpoint");
    }

    private async Task MoveKeysAsync(int into, bool isShared)
    {
        await WaitForRoundsAsync();
        await CsmrAsync("move-keys", "orders.0", "--into", $"orders.{into}", "--from", "5");
        if (isShared)
        {
            // The keys of all classes have moved.
            return;
        }

        await CsmrAsync("move-keys", "accounts.0", "--into", $"accounts.{into}");
        await CsmrAsync("move-keys", "accounts.1", "--into", $"accounts.{1 - into}");
    }

    private async Task ChangeBuildAsync(string library)
    {
        SourceAssembly.Write(library, ShopSource.Second);
        await KillAsync(_cluster["n1"], _cluster["gw1"]);
        await KillAsync(_cluster["n2"]);
        await KillAsync(_cluster["n3"]);
        Assert.True(await Wait.SparinglyAsync(Limit, HasNewIndexAsync, Cancellation), _cluster.Tails());
        await WaitForRoundsAsync();
    }

    private async Task<bool> HasNewIndexAsync()
    {
        try
        {
            Assert.Equal(ShopCustomers.Count + 1, (await _customers.CallAsync("count-account-by-balance", new { })).ResultAs<int>());
            return true;
        }
        catch (CsmrException early) when (early.Code == "not-enabled")
        {
            return false;
        }
    }

    private async Task KillAsync(params ClusterServer[] victims)
    {
        await WaitForRoundsAsync();
        await Task.WhenAll(victims.Select(static victim => victim.KillAsync()));
        await (_cluster["gw1"].IsRunning ? WaitForRoundsAsync() : Task.CompletedTask);
        await Task.WhenAll(victims.Select(static victim => victim.StartAsync()));
        await _cluster.WaitWholeAsync(Limit, Cancellation);
    }

    private async Task CsmrAsync(params string[] arguments)
    {
        await using var csmr = ServerProcess.StartCli([.. arguments, "--url", $"{_cluster["gw1"].Url}"]);
        Assert.True(await csmr.WaitForExitAsync(Limit) == 0, csmr.Output);
    }

    private async Task WaitForRoundsAsync()
    {
        var wanted = _customers.Rounds + 8;
        var failure = Task.WhenAny(_buying).Unwrap();
        var isOver = await Wait.UntilAsync(Limit, () => Task.FromResult(failure.IsCompleted || _customers.Rounds >= wanted), Cancellation);
        Assert.True(isOver, _cluster.Tails());
        await (failure.IsCompleted ? failure : Task.CompletedTask);
    }

    private async Task BuyAsync(int number, CancellationToken stop)
    {
        for (var round = 0; !stop.IsCancellationRequested; round++)
        {
            // Customers who never pause would take the processors from a server that starts.
            await Wait.UntilAsync(Limit, () => Task.FromResult(!_cluster.Members.Any(static member => member.IsStarting)), Cancellation);
            await _customers.BuyAsync(number, round);
        }
    }
}
