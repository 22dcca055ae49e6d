using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.EndToEnd.Tests.Shops;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests;

/// <summary>The sample <c>shop</c>, a program that runs the server as a library.</summary>
[Collection(AloneCollection.Name)]
public sealed class ShopTests(ITestOutputHelper output)
{
    private const int Pieces = 10_000, Price = 3, Money = 7;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly string Manifest = Repository.At("samples", "shop", "csmr.yaml");

    private long _bought;

    public sealed record Counts(int Available, int Reserved, int Sold, int Shipped);

    public sealed record Order(long Cents, long Balance);

    public interface IShop
    {
        Task<long> DepositAsync(string key, long amount);

        Task<long> GetBalanceAsync(string key);

        Task<int> SupplyAsync(string key, int count, long price);

        Task<DateTimeOffset> ReserveAsync(string key, string customer, int count, int? seconds, CallOptions? options = null);

        Task<Order> OrderAsync(string customer, string item, CallOptions? options = null);

        Task<Counts> CountAsync(string key);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private static CallOptions Once => new() { IdempotencyKey = $"{Guid.NewGuid()}", Timeout = Limit };

    [Fact]
    [Trait("Long", "system")]
    public async Task Shop_InOneProcess_DoesWhatItsPageSays_AndItsBuildFitsItsCheckpoint()
    {
        using var place = new TemporaryDirectory();
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        var shopPlace = ShopProgram.Keeping(place);
        await using var server =
            ServerProcess.Start(url, shopPlace, null, "--data", place.Sub("data"), "--urls", url.OriginalString, "--gateway-port", "0");
        await server.WaitReadyAsync(Cancellation);
        await using var client = new CsmrRestClient(new CsmrRestClientOptions { Address = url.OriginalString });
        var shop = client.Service<IShop>();
        Assert.Equal((1000, 10), (await shop.DepositAsync("anna", 1000), await shop.SupplyAsync("tea", 10, 300)));
        await shop.ReserveAsync("tea", "ben", 5, seconds: 1);
        await shop.ReserveAsync("tea", "anna", 4, seconds: null);
        Assert.Equal("no-funds", (await Assert.ThrowsAsync<CsmrRefusedException>(() => shop.OrderAsync("anna", "tea"))).Code);
        await shop.ReserveAsync("tea", "anna", 2, seconds: null);
        Assert.Equal(new Order(600, 400), await shop.OrderAsync("anna", "tea"));
        Assert.True(await Wait.UntilAsync(Limit, async () => await shop.CountAsync("tea") == new Counts(8, 0, 0, 2), Cancellation));

        var schemas = (await server.Http.GetFromJsonAsync<JsonElement>("/openapi/v1.json", Cancellation)).GetProperty("components");
        var until = schemas.GetProperty("schemas").GetProperty("ReserveAnswer").GetProperty("properties").GetProperty("result");
        Assert.Equal("date-time", until.GetProperty("format").GetString());

        var (assembly, saved) = (ShopProgram.Assembly, place.Sub("saved"));
        var generated = await CsmrAsync("generate", "csharp", Manifest, "--assembly", assembly);
        Assert.Contains("Task<global::System.DateTimeOffset> ReserveAsync(", generated);
        await CsmrAsync("checkpoint", "create", "one", "--url", url.OriginalString);
        await CsmrAsync("checkpoint", "download", "one", saved, "--url", url.OriginalString);
        File.SetAttributes(saved, FileAttributes.ReadOnly);
        var released = Path.Combine(ReleasedFiles.Latest.Manifests, "shop", "Shop.dll");
        var checks = await CsmrAsync("check", Manifest, "--assembly", assembly, "--against", saved, "--earlier", released);
        Assert.Contains("can read 4 of 4 entities", checks);
        Assert.Contains("keeps the stored names and types of its entities", checks);
        var without = place.Sub("without.yaml");
        File.WriteAllText(without, "{apiVersion: csmr/v3, kind: Composition, metadata: {name: shop}, services: {jobs: {machine: queue}}, "
            + "expose: [jobs]}");
        await using var check = ServerProcess.StartCli(["check", without, "--against", saved]);
        Assert.Equal(0, await check.WaitForExitAsync(Limit));
        Assert.Contains("skipped 'stock', because the manifest has no such service", check.Output);
        Assert.Equal(0, await server.TerminateAsync());
        Assert.DoesNotContain("warning", server.Output);
    }

    [Fact]
    [Trait("Long", "chaos")]
    public async Task Shop_WhoseLeadersAndWorkersAreKilled_HasAllItsMoneyAndStock()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        var options =
            new ServerClusterOptions { Manifest = static _ => File.ReadAllText(Manifest), IsArchived = false, Log = output.WriteLine };
        using var reports = new TemporaryDirectory();
        options.ReplicaNames.Concat(options.GatewayNames).ToList().ForEach(name => options.Places[name] = ShopProgram.Keeping(reports));
        await using var cluster = await ServerCluster.StartAsync(options, Cancellation);
        var gateways = string.Join(',', cluster.Gateways.Select(static gateway => gateway.Url));
        await using var client = new CsmrRestClient(new CsmrRestClientOptions { Address = gateways, Timeout = Limit });
        var shop = client.Service<IShop>();
        await shop.SupplyAsync("tea", Pieces, Price);

        using var stop = new CancellationTokenSource();
        var buying = Task.WhenAll(Enumerable.Range(0, 4).Select(buyer => BuyAsync(cluster, shop, buyer, stop.Token)));
        foreach (var (group, worker) in new[] { ("entities", "gw1"), ("jobs", "gw2") })
        {
            await WaitForOrdersAsync(buying);
            ClusterServer[] victims = [(await cluster.LeaderOfAsync(group, Cancellation))!, cluster[worker]];
            await Task.WhenAll(victims.Select(static victim => victim.KillAsync()));
            await WaitForOrdersAsync(buying);
            await Task.WhenAll(victims.Select(static victim => victim.StartAsync()));
            await cluster.WaitWholeAsync(Limit, Cancellation);
        }

        await stop.CancelAsync();
        var customers = (await buying).SelectMany(static some => some).ToArray();
        var expected = new Counts(Pieces - (int)_bought, 0, 0, (int)_bought);
        await Wait.UntilAsync(Limit, async () => await shop.CountAsync("tea") is { Reserved: 0, Sold: <= 0 }, Cancellation);
        Assert.Equal(expected, await shop.CountAsync("tea"));
        Assert.Equal(_bought * Price, await shop.GetBalanceAsync("shop"));
        Assert.Equal((customers.Length * Money) - (_bought * Price), (await Task.WhenAll(customers.Select(shop.GetBalanceAsync))).Sum());
    }

    private static async Task<string> CsmrAsync(params string[] arguments)
    {
        await using var csmr = ServerProcess.StartCli(arguments);
        Assert.True(await csmr.WaitForExitAsync(Limit) == 0, csmr.Output);
        return csmr.Output;
    }

    private async Task WaitForOrdersAsync(Task buying)
    {
        var before = Interlocked.Read(ref _bought);
        Assert.True(await Wait.UntilAsync(Limit, () => Task.FromResult(buying.IsCompleted || _bought >= before + 20), Cancellation));
        await (buying.IsCompleted ? buying : Task.CompletedTask);
    }

    /// <summary>Each customer buys one piece, and then reserves more than the money pays for. That reservation expires.</summary>
    private async Task<List<string>> BuyAsync(ServerCluster cluster, IShop shop, int buyer, CancellationToken stop)
    {
        var customers = new List<string>();
        while (!stop.IsCancellationRequested)
        {
            // Buyers who never pause would take the processors from a server that starts.
            await Wait.UntilAsync(Limit, () => Task.FromResult(!cluster.Members.Any(static member => member.IsStarting)), Cancellation);
            var customer = $"{buyer}/{customers.Count}";
            await shop.DepositAsync(customer, Money);
            customers.Add(customer);
            await shop.ReserveAsync("tea", customer, 1, seconds: 600, Once);
            Assert.Equal(new Order(Price, Money - Price), await shop.OrderAsync(customer, "tea", Once));
            Interlocked.Increment(ref _bought);
            await shop.ReserveAsync("tea", customer, Money / Price, seconds: 1, Once);
            var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(() => shop.OrderAsync(customer, "tea", Once));
            Assert.True(refusal.Code is "no-funds" or "not-reserved", refusal.Message);
        }

        return customers;
    }
}
