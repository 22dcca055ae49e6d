using System.Net.Http.Json;
using Csmr.Harness;
using Csmr.Mutation;
using static Microsoft.Playwright.Assertions;

namespace Csmr.EndToEnd.Tests;

/// <summary>MS4: the overview and the metrics show dead messages, and an operator ends them.</summary>
[Trait("Long", "console")]
public sealed class ConsoleMessageTests
{
    private const string Source = """
        using Csmr.Entities;
        [Creates, Entity] public sealed class Door
        {
            private bool _isOpen;
            public void Open() => _isOpen = true;
            public void Visit(EntityContext context) => context.Send<Door>("home", nameof(Enter), context.Key);
            private bool Enter(string guest) => _isOpen ? true : throw new RefusedException("shut", $"{guest} stays outside.");
        }
        """;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: doors}
        assemblies: [Doors.dll]
        services: {doors: {machine: door, f: 0}}
        expose: [doors]
        """;

    [Fact]
    public async Task Overview_ShowsDeadMessagesAsText_AndEndsThem()
    {
        using var data = new TemporaryDirectory();
        await File.WriteAllBytesAsync(data.Sub("Doors.dll"), SourceAssembly.Compile("Doors", Source));
        await File.WriteAllTextAsync(data.Sub("doors.yaml"), Manifest);
        await using var server = await ServerProcess.StartReadyAsync("--manifest", data.Sub("doors.yaml"), "--data", data.Sub("d"));
        await CallAsync("visit", "<i>anna");
        await CallAsync("visit", "bob");

        var complaints = new List<string>();
        await using var browser = new Browser();
        var page = await browser.OpenAsync(new Uri(server.Http.BaseAddress!, "/console/#/overview"), complaints);
        await Expect(page.Locator("h1")).ToHaveTextAsync("2 messages are dead", new() { Timeout = 120_000 });
        await Expect(page.Locator(".messages .warn")).ToHaveTextAsync(["shut: <i>anna stays outside.", "shut: bob stays outside."]);
        Assert.Matches(@"csmr_outbox_dead_messages\{.*\} 2\b", await server.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative)));

        await CallAsync("open", "home");
        await page.ClickAsync(".messages li:has-text('bob') button:text('Drop')");
        await page.ClickAsync("dialog button.first");
        await page.ClickAsync(".messages li:has-text('anna') button:text('Send again')");
        await Expect(page.Locator("h1")).ToHaveTextAsync("Everything works", new() { Timeout = 120_000 });
        Assert.Empty(complaints);

        async Task CallAsync(string operation, string key)
        {
            using var answer = await server.Http.PostAsJsonAsync(new Uri($"/v1/{operation}", UriKind.Relative), new { key });
            answer.EnsureSuccessStatusCode();
        }
    }
}
