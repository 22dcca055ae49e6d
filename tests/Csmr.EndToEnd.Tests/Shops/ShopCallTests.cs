using System.Net;
using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.Harness;
using Shop;

namespace Csmr.EndToEnd.Tests.Shops;

/// <summary>The sample shop through its generated interfaces.</summary>
[Collection(AloneCollection.Name)]
public sealed class ShopCallTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Orders_OverRestAndOverOrleans_AreShipped_OrExpireAndGiveTheirStockBack()
    {
        using var place = new TemporaryDirectory();
        var (url, port) = (new Uri($"http://127.0.0.1:{PortAllocator.Next()}"), PortAllocator.Next());
        var program = ShopProgram.Keeping(place);
        await using var server =
            ServerProcess.Start(url, program, null, "--data", place.Sub("data"), "--urls", url.OriginalString, "--gateway-port", $"{port}");
        await server.WaitReadyAsync(Token);
        await using var rest = new CsmrRestClient(new CsmrRestClientOptions { Address = url.OriginalString });
        await using var orleans =
            await CsmrClient.ConnectAsync(new CsmrClientOptions { ClusterId = "shop", Gateways = [new(IPAddress.Loopback, port)] }, Token);

        await Task.WhenAll(BuyAsync(rest, "anna", "tea"), BuyAsync(orleans, "ben", "rice"));

        var expired = await orleans.Service<ICustomerOrderCalls>().FindByStatusAsync(OrderStatus.Expired, cancellationToken: Token);
        Assert.Equal(["anna-late", "ben-late"], expired.Items.Select(static order => order.Key).Order(StringComparer.Ordinal));
        Assert.Equal(4, await rest.Service<ICustomerOrderCalls>().CountByStatusAsync(OrderStatus.Shipped, cancellationToken: Token));
        Assert.Equal(1800, await rest.Service<IAccountCalls>().GetBalanceAsync("shop", cancellationToken: Token));
    }

    [Fact]
    public async Task SuggestedCalls_OfANewShop_AreAnswered()
    {
        using var place = new TemporaryDirectory();
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        await using var server =
            ServerProcess.Start(url, ShopProgram.Keeping(place), null, "--data", place.Sub("data"), "--urls", url.OriginalString, "--gateway-port", "0");
        var hasSuggested = await Wait.UntilAsync(Limit, () => Task.FromResult(server.Output.Contains("/v1/cluster", StringComparison.Ordinal)), Token);
        Assert.True(hasSuggested, server.Tail);
        var lines = server.Output.Split('\n').Where(static line => line.Contains("curl -s", StringComparison.Ordinal));
        var calls = lines.Select(static line => line[line.IndexOf("curl -s", StringComparison.Ordinal)..]).ToArray();

        Assert.Equal(3, calls.Length);
        Assert.Equal("""{"result":1}""", await Tool.RunAsync("bash", "-c", calls[0]));
        Assert.Equal("""{"result":1}""", await Tool.RunAsync("bash", "-c", calls[1]));
    }

    private static async Task BuyAsync(ICsmrCaller client, string customer, string item)
    {
        var (checkout, stock) = (client.Service<ICheckoutCalls>(), client.Service<IStockCalls>());
        await client.Service<IAccountCalls>().DepositAsync(customer, 1000, cancellationToken: Token);
        await stock.SupplyAsync(item, count: 10, price: 300, cancellationToken: Token);
        await stock.ReserveAsync(item, customer, count: 2, cancellationToken: Token);
        Assert.Equal(new Receipt(600, 400), await checkout.OrderAsync(customer, item, cancellationToken: Token));
        Assert.Equal(300, await checkout.TransferAsync(customer, "carl", 100, cancellationToken: Token));
        await checkout.PlaceAsync($"{customer}-late", item, customer, count: 4, seconds: 1, cancellationToken: Token);
        await checkout.PlaceAsync(customer, item, customer, count: 1, cancellationToken: Token);
        Assert.Equal(new Receipt(300, 0), await checkout.PayAsync(customer, customer, cancellationToken: Token));

        var settled = new Counts(Available: 7, Reserved: 0, Sold: 0, Shipped: 3);
        Assert.True(await Wait.UntilAsync(Limit, async () => await stock.CountAsync(item, cancellationToken: Token) == settled, Token));
        var late = checkout.PayAsync($"{customer}-late", customer, cancellationToken: Token);
        Assert.Equal("wrong-status", (await Assert.ThrowsAsync<CsmrRefusedException>(() => late)).Code);
    }
}
