using System.Text.Json;
using Csmr.Client;

namespace Csmr.Unit.Tests.Composition;

/// <summary>A client sends an enum as its name to an entity, stores it as a number, and reads both.</summary>
public sealed class EnumTests
{
    private readonly Client.InMemory.InMemoryCluster _cluster = NumberTests.Start();

    [Fact]
    public async Task Call_OfAnEntity_SendsAndReadsNames()
    {
        var placed = new Placed(1.50m, Delivery.NextDay);
        var byDay = new Dictionary<string, Delivery[]> { ["mo"] = [Delivery.NextDay] };

        Assert.Equal(Delivery.NextDay, (await _cluster.InvokeAsync("ship", new { key = "a", speed = placed.Speed })).ResultAs<Delivery>());
        Assert.Equal(placed, (await _cluster.InvokeAsync("place", new { key = "a", placed.Price, placed.Speed })).ResultAs<Placed>());
        Assert.Equal("NextDay NextDay", (await _cluster.InvokeAsync("plan", new { key = "a", placed, byDay })).ResultAs<string>());
    }

    [Fact]
    public async Task Transaction_SendsNamesToTheEntity_AndNumbersToTheStore()
    {
        var value = new { speed = Delivery.NextDay, byKey = new Dictionary<Delivery, int> { [Delivery.NextDay] = 1 } };
        await _cluster.NewTransaction()
            .Call("shipped", "ship", new { key = "a", value.speed })
            .Call("noted", "put-many", new { items = new[] { new { key = "many", value } } })
            .Call("copied", "put", new { key = "copy" }, results: new { value = "$shipped.result" })
            .RunAsync();
        await _cluster.InvokeAsync("put", new { key = "one", value });

        Assert.All([await GetAsync("one"), await GetAsync("many")], static stored =>
            Assert.Equal("""{"speed":1,"byKey":{"NextDay":1}}""", stored.Result.GetRawText()));
        Assert.Equal(("\"nextDay\"", Delivery.NextDay),
            ((await GetAsync("copy")).Result.GetRawText(), (await GetAsync("copy")).ResultAs<Delivery>()));
    }

    [Fact]
    public async Task Name_ThatTheEnumLacks_IsNotRead()
    {
        await _cluster.InvokeAsync("put", new { key = "a", value = "drone" });
        var stored = await GetAsync("a");

        Assert.ThrowsAny<JsonException>(() => stored.ResultAs<Delivery>());
    }

    private Task<CallResult> GetAsync(string key) => _cluster.InvokeAsync("get", new { key });
}
