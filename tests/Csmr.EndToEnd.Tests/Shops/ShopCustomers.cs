using System.Text.Json;
using Csmr.Client;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests.Shops;

/// <summary>Customers who order, pay, let orders expire and send money, and the audit of what they leave.</summary>
internal sealed class ShopCustomers(ICsmrCaller client, TimeSpan limit, CancellationToken cancellation)
{
    public const int Count = 4;

    private const int Pieces = 10_000, Price = 3, Money = 100_000;

    private int _rounds;

    /// <summary>Each round leaves two paid orders and one that expires.</summary>
    public int Rounds => Volatile.Read(ref _rounds);

    public async Task OpenAsync()
    {
        await CallAsync("supply", new { key = "tea", count = Pieces, price = Price });
        await Task.WhenAll(Enumerable.Range(0, Count).Select(number => CallAsync("deposit", new { key = $"c{number}", amount = Money })));
    }

    public async Task BuyAsync(int number, int round)
    {
        var (customer, order) = ($"c{number}", $"{round % 10}-{round}-{number}");
        await CallAsync("reserve", new { key = "tea", customer, count = 1 });
        await CallAsync("order", new { customer, item = "tea" });
        await CallAsync("transfer", new { from = customer, to = $"c{round % Count}", amount = 7 });
        await CallAsync("place", new { order = $"{order}-late", item = "tea", customer, count = 2, seconds = 1 });
        await CallAsync("place", new { order, item = "tea", customer, count = 1 });
        Assert.Contains(order, await FindAsync("open"));
        await CallAsync("pay", new { order, customer });
        Assert.DoesNotContain(order, await FindAsync("open"));
        Interlocked.Increment(ref _rounds);
    }

    /// <summary>Waits for the messages and later calls that are on their way, and checks all sums.</summary>
    public async Task<(int Paid, int Expired)> AuditAsync()
    {
        (int, int) counts = default;
        Exception? difference = null;
        async Task<bool> AddsUpAsync() => (difference = await Record.ExceptionAsync(async () => counts = await CompareAsync())) is null;
        Assert.True(await Wait.SparinglyAsync(limit, AddsUpAsync, cancellation), difference?.ToString());
        return counts;
    }

    /// <summary>Takes all jobs. Each paid order has one.</summary>
    public async Task CheckParcelsAsync()
    {
        var orders = new List<string>();
        while (await CallAsync("take", new { queue = "parcels", leaseSeconds = 600 }) is { Result.ValueKind: JsonValueKind.Number } job)
        {
            orders.Add(job.Field("body").GetProperty("order").GetString()!);
        }

        Assert.Equal(await FindAsync("paid"), orders.Order(StringComparer.Ordinal));
    }

    public Task<CallResult> CallAsync(string operation, object arguments) =>
        client.InvokeAsync(operation, arguments, new CallOptions { IdempotencyKey = $"{Guid.NewGuid()}", Timeout = limit }, cancellation);

    private async Task<(int Paid, int Expired)> CompareAsync()
    {
        var orders = await ListAsync("list-order", next => new { from = next ?? "" });
        var byStatus = orders.ToLookup(static order => order.Value.GetProperty("status").GetString(), static order => order.Key);
        foreach (var status in new[] { "open", "paid", "expired" })
        {
            Assert.Equal(byStatus[status], await FindAsync(status));
        }

        var paid = byStatus["paid"].Count();
        var balances = (await ListAsync("list-account", next => new { from = next ?? "" }))
            .ToDictionary(static account => account.Key, static account => account.Value.GetProperty("balance").GetInt32());
        Assert.Equal((Count * Money, paid * Price), (balances.Values.Sum(), balances["shop"]));

        // A checkpoint may have orders that were about to be paid.
        Assert.DoesNotContain(byStatus["open"], static key => key.EndsWith("late", StringComparison.Ordinal));
        var stock = (await CallAsync("count", new { key = "tea" })).ResultAs<Shop.Counts>()!;
        Assert.Equal((Pieces, paid + byStatus["open"].Count()), (stock.Available + stock.Reserved + stock.Sold, stock.Sold));
        Assert.Equal(paid, (await CallAsync("stats", new { queue = "parcels" })).ResultAs<int>());
        return (paid, byStatus["expired"].Count());
    }

    private async Task<IEnumerable<string>> FindAsync(string status) =>
        (await ListAsync("find-order-by-status", after => new { status, after }))
            .Select(static one => one.Key).Order(StringComparer.Ordinal);

    private async Task<List<Listed>> ListAsync(string operation, Func<string?, object> askFrom)
    {
        var all = new List<Listed>();
        string? next = null;
        do
        {
            var page = await client.InvokeAsync(operation, askFrom(next), new CallOptions { Timeout = limit }, cancellation);
            all.AddRange(page.ResultAs<Listed[]>()!);
            next = page.Field("next").GetString();
        }
        while (next is not null);

        return all;
    }

    private sealed record Listed(string Key, JsonElement Value);
}
