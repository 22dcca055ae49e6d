using System.Net;
using System.Text.RegularExpressions;
using Csmr.Harness;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Csmr.EndToEnd.Tests;

/// <summary>The page Data shows each kind of store, to each caller what it may read.</summary>
[Collection(ConsoleShop.Name)]
[Trait("Long", "console")]
public sealed class ConsoleStoreTests(ConsoleShop shop)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Partitions_AreOneStore_WhosePagesAreMerged()
    {
        string[] keys = [.. Enumerable.Range(100, 120).Select(static number => $"{(number < 160 ? 'a' : 'z')}{number}")];
        await Task.WhenAll(keys.Select(key => shop.CallAsync("orders.put", new { key, value = 1 })));
        var page = await shop.OpenAsync("#/data");
        await Expect(page.Locator(".brand")).ToHaveTextAsync(new Regex(@"shop-test\s*webshop, version 12"));
        await Expect(page.Locator("select[aria-label=Service] option")).ToHaveTextAsync(["orders", "stock"]);
        await Expect(page.Locator(".total")).ToHaveTextAsync("120 keys");
        await page.ClickAsync("text=Show 100 more");
        await Expect(page.Locator("tbody th")).ToHaveTextAsync(keys);

        await page.ClickAsync("tbody button >> text=z219");
        await Expect(Fact(page, "Group")).ToHaveTextAsync("late");
        await page.ClickAsync("text=Delete …");
        await page.ClickAsync("dialog >> text=Delete key");
        await Expect(page.Locator("tbody th")).ToHaveTextAsync(keys[..^1]);
        Assert.Empty(shop.Complaints);
    }

    [Fact]
    public async Task ReadOnlyKey_SeesWhatItMayRead_AndNothingElse()
    {
        string[] keys = [.. Enumerable.Range(0, 8).Select(static number => $"lamp{number}")];
        await Task.WhenAll(keys.Select(key => shop.CallAsync("stock.put", new { key, value = 7 })));
        var page = await shop.OpenAsync("", ConsoleShop.Lena);
        await Expect(page.Locator(".tabs a")).ToHaveTextAsync(["Keys", "Queues"]);
        await page.SelectOptionAsync("select[aria-label=Service]", "stock");
        await Expect(page).ToHaveTitleAsync("stock · data · shop-test");
        await page.FillAsync("input[type=search]", "lamp");
        await Expect(page.Locator("tbody th")).ToHaveTextAsync(keys);
        await page.ClickAsync("tbody button >> text=lamp3");
        await Expect(page.Locator(".answer pre")).ToHaveTextAsync("7");
        await Expect(page.Locator(".answer button, button:text-is('Add a key')")).ToHaveCountAsync(0);

        await page.ClickAsync(".tabs >> text=Queues");
        await Expect(page.Locator("select[aria-label=Service] option")).ToHaveTextAsync(["parcels"]);
        await page.FillAsync("input[type=search]", "measured");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator(".tiles div")).ToHaveTextAsync(["1 ready", "0 taken", "0 delayed", "1 dead"]);
        await Expect(page.Locator(".jobs")).ToHaveCountAsync(0);
        Assert.Empty(shop.Complaints);
    }

    [Theory]
    [InlineData("groups/parcels/lengths?queue=measured", HttpStatusCode.OK)]
    [InlineData("groups/secret/lengths?queue=measured", HttpStatusCode.Forbidden)]
    [InlineData("groups/nowhere/lengths", HttpStatusCode.Forbidden)]
    [InlineData("groups/parcels/workers?queue=measured", HttpStatusCode.OK)]
    [InlineData("groups/secret/workers?queue=measured", HttpStatusCode.Forbidden)]
    [InlineData("servers", HttpStatusCode.Forbidden)]
    public async Task Figures_NeedThePermission(string path, HttpStatusCode status)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v1/{path}");
        request.Headers.Add("Authorization", $"Bearer {ConsoleShop.Lena}");
        using var answer = await shop.Server.Http.SendAsync(request, Stop);
        Assert.Equal(status, answer.StatusCode);
    }

    [Fact]
    public async Task Job_HasAPage_WithItsReason()
    {
        var job = await shop.AddDeadJobAsync("mail/de");
        var page = await shop.OpenAsync($"#/data/parcels/mail%2Fde/{job}");
        await Expect(page.Locator(".whole pre")).ToContainTextAsync(["anna@example.org", "No route to the mail server"]);
        await Expect(Fact(page, "Id")).ToHaveTextAsync("welcome");
        await page.ClickAsync("text=Put back");
        await Expect(Fact(page, "State")).ToHaveTextAsync("ready");
        await page.ClickAsync("text=Remove …");
        await page.ClickAsync("dialog button.first");
        await Expect(page.Locator(".empty")).ToContainTextAsync("The queue does not have this job");
        Assert.Empty(shop.Complaints);
    }

    [Fact]
    public async Task Queue_IsPausedByALimit_AndPurged()
    {
        await shop.AddDeadJobAsync("print");
        await shop.CallAsync("enqueue", new { queue = "print", body = 1 });
        await shop.CallAsync("enqueue", new { queue = "print", body = 2, delaySeconds = 600 });
        var page = await shop.OpenAsync("#/data/parcels/print");
        await page.ClickAsync("text=Set limits …");
        await page.FillAsync("input[name=takenMax]", "0");
        await page.ClickAsync("dialog button.first");
        await Expect(Fact(page, "Taken at once")).ToHaveTextAsync("none: the queue is paused");
        await page.ClickAsync("text=Set limits …");
        await page.FillAsync("input[name=takesPerSecond]", "5");
        await page.ClickAsync("dialog button.first");
        await Expect(Fact(page, "Takes a second")).ToHaveTextAsync("at most 5");
        await Expect(Fact(page, "Taken at once")).ToHaveTextAsync("none: the queue is paused");

        await page.ClickAsync("text=Remove all waiting jobs …");
        await page.ClickAsync("dialog >> text=Remove jobs");
        await Expect(page.Locator(".tiles div")).ToHaveTextAsync(["0 ready", "0 taken", "0 delayed", "1 dead"]);
        await page.ClickAsync("text=Remove all dead jobs …");
        await page.ClickAsync("dialog >> text=Remove jobs");
        await Expect(page.Locator(".notice")).ToHaveTextAsync("1 job is removed");
        await page.ClickAsync("text=Remove all results …");
        await page.ClickAsync("dialog >> text=Remove results");
        await Expect(page.Locator(".notice")).ToHaveTextAsync("0 results are removed");
        Assert.Empty(shop.Complaints);
    }

    [Fact]
    public async Task Key_KeepsItsExactEnd_AndIsDeletedOnlyAtItsVersion()
    {
        await shop.CallAsync("orders.put", new { key = "a-draft", value = 1, ttlSeconds = 86_400 });
        var page = await shop.OpenAsync("#/data/orders/a-draft");
        await Expect(Fact(page, "Expires")).ToContainTextAsync("(in 24 h)");
        var end = await ReadEndAsync();
        await page.FillAsync("textarea", "2");
        await page.ClickAsync("button:text-is('Save')");
        await Expect(page.Locator(".notice")).ToHaveTextAsync("a-draft is saved");
        Assert.Equal(end, await ReadEndAsync());

        await page.ClickAsync("text=Delete …");
        await shop.CallAsync("orders.put", new { key = "a-draft", value = 3 });
        await page.ClickAsync("dialog >> text=Delete key");
        await Expect(page.Locator(".notice")).ToHaveTextAsync("a-draft has a newer version. Nothing is deleted.");
        await page.ClickAsync("text=Delete …");
        await page.ClickAsync("dialog >> text=Delete key");
        await Expect(page.Locator(".notice")).ToHaveTextAsync("a-draft is deleted");

        async Task<long> ReadEndAsync() =>
            (await shop.CallAsync("groups/early/data/expiry", new { key = "a-draft" })).GetProperty("expiresAtMs").GetInt64();
    }

    [Fact]
    public async Task Lengths_AreMeasuredByTheGateway_AndDrawnUntilNow()
    {
        const string Route = "/v1/groups/parcels/lengths?queue=measured";
        Assert.True(await Wait.UntilAsync(
            TimeSpan.FromMinutes(1),
            async () => (await shop.Server.Http.GetStringAsync(Route, Stop)).Contains("\"jobs\":1,\"dead\":1", StringComparison.Ordinal),
            Stop));
        var page = await shop.OpenAsync("#/overview");
        var atMs = DateTimeOffset.UtcNow.AddMinutes(-10).ToUnixTimeMilliseconds();
        var lengths = $$"""{"lengths": [{"atMs": {{atMs}}, "jobs": 40, "dead": 0}]}""";
        await page.RouteAsync("**/lengths?*", route => route.FulfillAsync(new() { Body = lengths }));
        await page.ClickAsync("tr:has-text('parcels') a:has-text('dead job')");
        await page.ClickAsync("tbody button >> text=measured");
        await Expect(page.Locator("csmr-chart svg"))
            .ToHaveAttributeAsync("aria-label", new Regex("jobs between 1 and 40, dead between 0 and 1$"));
    }

    [Fact]
    public async Task Schedule_IsFound_Paused_RunAndRemoved()
    {
        await shop.CallAsync("schedule", new { queue = "nightly", name = "invoices", cron = "30 2 1 1 *", timeZone = "Europe/Berlin" });
        var page = await shop.OpenAsync("#/data/timers");
        await page.ClickAsync("tbody button >> text=invoices");
        await Expect(Fact(page, "Time zone")).ToHaveTextAsync("Europe/Berlin");
        await page.CheckAsync("text=Follow changes");
        await Expect(Fact(page, "Next run")).ToContainTextAsync("(in ");
        await page.ClickAsync("button:text-is('Pause')");
        await Expect(Fact(page, "State")).ToHaveTextAsync("paused");
        await page.ClickAsync("text=Run now");
        await Expect(page.Locator(".notice")).ToHaveTextAsync("A run of invoices is due");
        Assert.Equal("invoices", (await shop.CallAsync("take-run", new { queue = "nightly" })).GetProperty("result").GetString());
        await page.ClickAsync("button:text-is('Resume')");
        await Expect(Fact(page, "State")).ToHaveCountAsync(0);
        await page.ClickAsync("text=Remove …");
        await page.ClickAsync("dialog >> text=Remove schedule");
        await Expect(page.Locator(".empty")).ToHaveTextAsync("The queue “nightly” has no schedule.");
    }

    [Fact]
    public async Task Entity_ShowsItsState_AndLeadsToItsMethods()
    {
        await shop.CallAsync("deposit", new { key = "anna", amount = 5 });
        var page = await shop.OpenAsync("#/data");
        await page.ClickAsync(".tabs >> text=Entities");
        await page.ClickAsync("tbody button >> text=anna");
        await Expect(page.Locator(".answer pre")).ToContainTextAsync(": 5");
        await page.ClickAsync(".answer a:text-is('deposit')");
        await page.FillAsync("label:has-text('amount') input", "3");
        await page.ClickAsync("text=Call and change data");
        await Expect(page.Locator(".answer pre").First).ToHaveTextAsync("""{"result": 8}""");
        await page.GoBackAsync();
        await Expect(page.Locator(".data .answer pre")).ToContainTextAsync(": 8");
    }

    private static ILocator Fact(IPage page, string name) => page.Locator($"dt:text-is('{name}') + dd");
}
