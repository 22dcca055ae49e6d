using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Csmr.Harness;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Csmr.EndToEnd.Tests;

/// <summary>The page Data filters entities by an index, in a store with partitions and moved keys.</summary>
[Trait("Long", "console")]
public sealed class ConsoleIndexTests
{
    private static readonly string Manifest = $$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: orders}
        assemblies: ['{{Path.Combine(Repository.OutputOf("Csmr.Costly"), "Csmr.Costly.dll")}}']
        defaults: {f: 0}
        services:
          orders: {machine: order, partitions: {hash: {groups: 2} }, spares: 1}
        expose: [orders]
        """;

    private static readonly string Access = $$"""
        apiVersion: csmr/v1
        kind: Access
        roles:
          all: {call: [orders.*], administer: ['*']}
          finder: {call: [orders.find-order-by-status, orders.count-order-by-status]}
        principals:
          anna: {roles: [all], keys: [{sha256: {{Hash(ConsoleShop.Anna)}} }]}
          lena: {roles: [finder], keys: [{sha256: {{Hash(ConsoleShop.Lena)}} }]}
        """;

    [Fact]
    public async Task Filter_FindsInPages_AndShowsStatesOnlyWithTheRight()
    {
        using var data = new TemporaryDirectory();
        await using var server = await StartAsync(data);
        await FillAsync(server.Http);
        await using var browser = new Browser();
        foreach (var (key, width, details) in new[] { (ConsoleShop.Anna, 1440, "customer-7"), (ConsoleShop.Lena, 360, "not read their") })
        {
            var complaints = new List<string>();
            var address = new Uri(server.Http.BaseAddress!, "/console/#/data");
            var page = await browser.OpenAsync(address, complaints, width, bypassesPolicy: true);
            await page.FillAsync("input[name=key]", key);
            complaints.Clear();
            await page.Keyboard.PressAsync("Enter");
            await FilterAsync(page);

            await page.ClickAsync("tbody th");
            await page.ReloadAsync();
            await Expect(page.Locator("tbody th")).ToHaveCountAsync(3);
            await Expect(page.Locator(".answer")).ToContainTextAsync(details);
            await page.ScreenshotAsync(new() { Path = Repository.At("artifacts", "test-results", $"filter-{width}.png"), FullPage = true });
            Assert.Empty((await page.RunAxe()).Violations);
            Assert.Equal(width, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
            Assert.All(complaints, static complaint => Assert.Contains("409", complaint)); // a group says that keys were moved

            await page.FillAsync("input[name=to]", "noon");
            await page.ClickAsync(".filter button");
            await Expect(page.Locator(".fault")).ToContainTextAsync("'to' is no DateTimeOffset");
            await Expect(page.Locator("tbody th")).ToHaveCountAsync(0);
        }
    }

    private static async Task FilterAsync(IPage page)
    {
        await page.SelectOptionAsync("select[aria-label=Index]", "status");
        await Expect(page.Locator("thead th")).ToHaveTextAsync(["Key", "status", "placedAt"]);
        await Expect(page.Locator(".total")).ToHaveTextAsync("110 keys");
        await page.ClickAsync("text=Show 100 more");
        await Expect(page.Locator("tbody th")).ToHaveTextAsync(Enumerable.Range(0, 110).Select(static at => $"<b>{3 * at}"));

        await page.SelectOptionAsync("select[name=status]", "paid");
        await page.SelectOptionAsync("select[name=descending]", "true");
        await page.FillAsync("input[name=to]", "2030-01-01T01:00:10+01:00");
        await page.ClickAsync(".filter button");
        await Expect(page.Locator("tbody th")).ToHaveTextAsync(["<b>7", "<b>4", "<b>1"]);
    }

    private static async Task<ServerProcess> StartAsync(TemporaryDirectory data)
    {
        await File.WriteAllTextAsync(data.Sub("orders.yaml"), Manifest);
        await File.WriteAllTextAsync(data.Sub("access.yaml"), Access);
        var server = await ServerProcess.StartReadyAsync(
            "--manifest", data.Sub("orders.yaml"), "--data", data.Sub("d"), "--access", data.Sub("access.yaml"));
        server.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", ConsoleShop.Anna);
        return server;
    }

    private static async Task FillAsync(HttpClient http)
    {
        await Parallel.ForAsync(0, 330, async (number, _) => await PostAsync("/v1/place", new { key = $"<b>{number}", number }));
        var job = (await PostAsync("/v1/groups/orders.0/moves", new { from = "<b>2", into = "orders.spare0" })).GetProperty("job");
        Assert.True(await Wait.UntilAsync(TimeSpan.FromMinutes(1), async () =>
            (await http.GetFromJsonAsync<JsonElement>($"/v1/jobs/{job}")).GetProperty("state").GetString() == "done"));

        async Task<JsonElement> PostAsync(string path, object body)
        {
            using var answer = await http.PostAsJsonAsync(path, body);
            return await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        }
    }

    private static string Hash(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));
}
