using System.Net.Http.Json;
using Csmr.Harness;
using Csmr.Mutation;
using static Microsoft.Playwright.Assertions;

namespace Csmr.EndToEnd.Tests;

/// <summary>The console and the metrics with two services in one group.</summary>
[Trait("Long", "console")]
public sealed class ConsoleSharedGroupTests
{
    private const string Source = """
        using Csmr.Entities;
        using Csmr.Entities.Indexes;
        [Creates, Entity, Index(nameof(Visits))] public sealed class Guest
        {
            public int Visits { get; private set; }
            public void Arrive() => Visits++;
            public void Knock(EntityContext context) => context.Send<Door>("rome/front", nameof(Door.Enter), context.Key);
        }

        [Creates, Entity] public sealed class Door
        {
            public int Coats { get; private set; }
            public void Paint() => Coats++;
            public bool Enter(string guest) => throw new RefusedException("shut", $"{guest} stays outside.");
        }
        """;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: hotels}
        assemblies: [Hotels.dll]
        services:
          guests: {machine: guest, group: hotel, f: 0, separator: /, partitions: {hash: {groups: 1}}, spares: 1}
          doors: {machine: door, group: hotel}
        expose: [guests, doors]
        """;

    [Fact]
    public async Task Pages_ShowEachService_AndMoveTheKeysOfBoth()
    {
        using var data = new TemporaryDirectory();
        await File.WriteAllBytesAsync(data.Sub("Hotels.dll"), SourceAssembly.Compile("Hotels", Source));
        await File.WriteAllTextAsync(data.Sub("hotels.yaml"), Manifest);
        await using var server = await ServerProcess.StartReadyAsync("--manifest", data.Sub("hotels.yaml"), "--data", data.Sub("d"));
        await CallAsync("arrive", "bern/anna");
        await CallAsync("arrive", "rome/bob");
        await CallAsync("paint", "rome/front");
        await CallAsync("knock", "rome/bob");

        var complaints = new List<string>();
        await using var browser = new Browser();
        var page = await browser.OpenAsync(new Uri(server.Http.BaseAddress!, "/console/#/overview"), complaints);
        await Expect(page.Locator("h1")).ToHaveTextAsync("1 message is dead", new() { Timeout = 120_000 });
        await Expect(page.Locator(".messages")).ToContainTextAsync("guests rome/bob to door rome/front");
        var metrics = await server.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        Assert.Matches("""csmr_outbox_dead_messages\{.*group="hotel.0".*service="guests".*\} 1\b""", metrics);
        Assert.Matches("""csmr_outbox_dead_messages\{.*group="hotel.0".*service="doors".*\} 0\b""", metrics);
        Assert.Matches("""csmr_entity_unmigrated\{.*service="doors".*\} 0\b""", metrics);
        Assert.DoesNotMatch("""csmr_(outbox|entity)_.*service="hotel",""", metrics);

        await page.ClickAsync("nav >> text=Operate");
        await Expect(page.Locator("select[name=of] option")).ToHaveTextAsync(["hotel.0"]);
        await page.FillAsync("input[name=from]", "rome");
        await page.ClickAsync("button:text-is('Move …')");
        await page.ClickAsync("dialog >> text=Move keys");
        await Expect(page.Locator(".moved span")).ToHaveTextAsync("hotel.spare0 has the keys of hotel.0 from “rome”");

        await OpenAsync("data/doors");
        await Expect(page.Locator("tbody th")).ToHaveTextAsync(["rome/front"]);
        await OpenAsync("data/guests");
        await Expect(page.Locator("tbody th")).ToHaveTextAsync(["bern/anna", "rome/bob"]);
        await page.ClickAsync("tbody th >> text=rome/bob");
        await Expect(page.Locator("main")).ToContainTextAsync("hotel.spare0");
        await Expect(page.Locator("csmr-later-calls")).ToContainTextAsync("None.");
        await page.SelectOptionAsync("select[aria-label=Index]", "visits");
        await Expect(page.Locator(".total")).ToHaveTextAsync("2 keys");
        await Expect(page.Locator("tbody th")).ToHaveTextAsync(["bern/anna", "rome/bob"]);

        await OpenAsync("composition");
        await Expect(page.Locator(".planned")).ToContainTextAsync("In hotel.0");

        await OpenAsync("operate");
        await page.ClickAsync("text=Move back");
        await Expect(page.Locator(".moved")).ToHaveCountAsync(0);

        // The page learns of moved keys by a refusal.
        Assert.All(complaints, static complaint => Assert.Contains("409", complaint, StringComparison.Ordinal));

        Task OpenAsync(string address) => page.GotoAsync(new Uri(server.Http.BaseAddress!, $"/console/#/{address}").ToString());

        async Task CallAsync(string operation, string key)
        {
            using var answer = await server.Http.PostAsJsonAsync(new Uri($"/v1/{operation}", UriKind.Relative), new { key });
            answer.EnsureSuccessStatusCode();
        }
    }
}
