using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Harness;
using static Microsoft.Playwright.Assertions;

namespace Csmr.EndToEnd.Tests;

[Trait("Long", "console")]
public sealed class ConsoleLogTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        services: {audit: {machine: log}}
        expose: [audit]
        """;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Log_ShowsItsEntries_OnBothSidesOfARestore()
    {
        using var data = new TemporaryDirectory();
        await File.WriteAllTextAsync(data.Sub("shop.yaml"), Manifest, Cancellation);
        await using var server = await ServerProcess.StartReadyAsync("--manifest", data.Sub("shop.yaml"), "--data", data.Sub("d"));
        await using var browser = new Browser();
        await PostAsync("append", new { entry = "before" });
        await RunJobAsync("checkpoints", new { id = "monday" });
        await RunJobAsync("checkpoints/monday/restore", new { });
        await PostAsync("append", new { entry = "after" });

        var page = await browser.OpenAsync(new Uri(server.Http.BaseAddress!, "/console/#/data/audit"), [], 1440);
        await page.ClickAsync("text=Show 100 more");

        await Expect(page.Locator("tbody tr")).ToContainTextAsync(["after", "before"]);

        async Task<JsonElement> PostAsync(string path, object body)
        {
            using var answer = await server.Http.PostAsJsonAsync($"/v1/{path}", body, Cancellation);
            return await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(Cancellation);
        }

        async Task RunJobAsync(string path, object body)
        {
            var job = $"/v1/jobs/{(await PostAsync(path, body)).GetProperty("job")}";
            Assert.True(await Wait.UntilAsync(TimeSpan.FromMinutes(1), IsDoneAsync, Cancellation));

            async Task<bool> IsDoneAsync() =>
                (await server.Http.GetStringAsync(job, Cancellation)).Contains("\"done\"", StringComparison.Ordinal);
        }
    }
}
