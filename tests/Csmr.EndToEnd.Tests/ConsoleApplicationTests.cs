using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Csmr.EndToEnd.Tests;

/// <summary>The console shows the application: its troubled jobs, its workers, and its entities.</summary>
[Collection(ConsoleShop.Name)]
[Trait("Long", "console")]
public sealed class ConsoleApplicationTests(ConsoleShop shop)
{
    [Fact]
    public async Task Headline_NamesDeadAndUntakenJobs_AndLeadsToTheirQueue()
    {
        var page = await shop.OpenAsync("#/overview");
        await Expect(page.Locator(".troubled li:has-text('<i>idle')"))
            .ToContainTextAsync("12 jobs that no worker takes", new() { Timeout = 120_000 });
        await Expect(page.Locator("h1")).ToHaveTextAsync(new Regex(@"^\d+ (job is|jobs are) dead, and \d+ jobs have no worker$"));
        await page.ClickAsync(".troubled a:has-text('<i>idle')");
        await Expect(page.Locator(".workers")).ToContainTextAsync("No running gateway has seen a worker of this queue");
        Assert.Empty(shop.Complaints);
    }

    [Fact]
    public async Task Queue_ListsItsWorkers_ByNameOrAddress()
    {
        await shop.CallAsync("take", new { queue = "watched" });
        using var named = new HttpRequestMessage(HttpMethod.Post, "/v1/take") { Content = JsonContent.Create(new { queue = "watched" }) };
        named.Headers.Add("Csmr-Worker", "mailer <b>7</b>");
        using var answer = await shop.Server.Http.SendAsync(named, TestContext.Current.CancellationToken);

        var page = await shop.OpenAsync("#/data/parcels/watched", ConsoleShop.Lena);
        await Expect(page.Locator(".workers tbody th")).ToHaveTextAsync(["127.0.0.1", "mailer <b>7</b>"]);
        await Expect(page.Locator(".workers td").First).ToContainTextAsync("asked for a job");
        await Expect(page.Locator(".settings")).ToHaveCountAsync(0);
        Assert.Empty(shop.Complaints);
    }

    [Fact]
    public async Task Settings_AreChangedAndReset_AndAChangeOfAnotherOperatorStays()
    {
        var page = await shop.OpenAsync("#/data/parcels/tuned");
        await Expect(Fact(page, "Attempts")).ToHaveTextAsync("1");
        await shop.CallAsync("configure-queue", new { queue = "tuned", jobsMax = 7 });
        foreach (var (typed, shown) in new[] { ("10", "10 (manifest: 1)"), ("", "1") })
        {
            await page.ClickAsync("text=Change settings …");
            await page.FillAsync("input[name=attemptsMax]", typed);
            await page.ClickAsync("dialog button.first");
            await Expect(Fact(page, "Attempts")).ToHaveTextAsync(shown);
            await Expect(Fact(page, "Most jobs")).ToHaveTextAsync("7 (manifest: 100,000)");
        }

        Assert.Empty(shop.Complaints);
    }

    [Fact]
    public async Task Entity_HasAColumnForEachMember_AndItsLaterCalls()
    {
        await shop.CallAsync("supply", new { key = "tea", count = 10, price = 300 });
        await shop.CallAsync("reserve", new { key = "tea", customer = "<b>anna", count = 2, seconds = 3600 });
        var page = await shop.OpenAsync("#/data/goods/tea");
        await Expect(page.Locator("thead th")).ToHaveTextAsync(["Key", "reserved", "price", "available", "sold", "shipped", "Version"]);
        await Expect(page.Locator("td.member")).ToHaveTextAsync(["""{"<b>anna": 2}""", "300", "8", "0", "0"]);
        await Expect(page.Locator("csmr-later-calls li")).ToHaveTextAsync(new Regex("""Release\(customer: "<b>anna"\)[\s\S]*\(in \d+"""));

        await shop.CallAsync("sell", new { key = "tea", customer = "<b>anna" });
        await page.ClickAsync("text=Read again");
        await Expect(page.Locator("csmr-later-calls p")).ToHaveTextAsync("None.");

        // No later call of the shop throws.
        const string Failing = """{"result": [{"method": "Release", "arguments": {}, "atMs": 1, "failures": 3}]}""";
        await page.RouteAsync("**/entity--later-calls", route => route.FulfillAsync(new() { Body = Failing }));
        await page.ClickAsync("text=Read again");
        await Expect(page.Locator("csmr-later-calls li")).ToContainTextAsync("Failed 3 times. Next attempt:");
        Assert.Empty(shop.Complaints);
    }

    private static ILocator Fact(IPage page, string name) => page.Locator($"dt:text-is('{name}') + dd");
}
