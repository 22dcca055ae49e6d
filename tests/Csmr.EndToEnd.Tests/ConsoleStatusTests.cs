using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Csmr.Harness;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Csmr.EndToEnd.Tests;

/// <summary>The pages Overview and Operate say only what is so.</summary>
[Collection(ConsoleServer.Name)]
[Trait("Long", "console")]
public sealed class ConsoleStatusTests(ConsoleServer server)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Restore_OfTheOldestKeptCheckpoint_DeletesNone_AndItsEndIsTold()
    {
        foreach (var day in new[] { "monday", "tuesday" })
        {
            await server.CallAsync("put", new { key = "day", value = day });
            var job = (await server.CallAsync("checkpoints", new { id = day })).GetProperty("job");
            Assert.True(await Wait.UntilAsync(
                TimeSpan.FromMinutes(1), async () => (await server.Server.Http.GetStringAsync($"/v1/jobs/{job}", Stop)).Contains("\"done\"", StringComparison.Ordinal), Stop));
        }

        var page = await server.OpenAsync("#/operate");
        await page.ClickAsync("tr:has-text('monday') >> text=Restore …");
        await page.FillAsync("dialog input", ConsoleServer.Name);
        await page.ClickAsync("dialog button.first");
        await Expect(page.Locator(".job-notice")).ToHaveTextAsync("Checkpoint monday is restored");
        await Expect(page.Locator(".job").First).ToContainTextAsync("The state before it is in before-restore-");
        await Expect(page.Locator("section:has(h2:text-is('Checkpoints')) tbody th")).ToContainTextAsync(["before-restore-", "tuesday", "monday"]);
        Assert.Equal("\"monday\"", await server.GetAsync("day"));
        await page.ClickAsync("nav >> text=Overview");
        await Expect(page.Locator(".events")).ToContainTextAsync("Checkpoint monday is restored");
    }

    [Theory]
    [InlineData("done", "Checkpoint late is made")]
    [InlineData("failed", "Checkpoint late could not be made: the disk is full")]
    public async Task EndOfAJob_AndTheNoticeOfAnAction_DoNotHideEachOther(string state, string told)
    {
        const string Refusal = "is the last replica of single4";
        var page = await server.OpenAsync("#/operate");
        var job = new RouteFulfillOptions
        {
            Json = new { job = "j", kind = "create", checkpoint = "late", state, error = "the disk is full" },
        };
        var asked = new TaskCompletionSource<IRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
        await page.RouteAsync(
            "**/v1/checkpoints", route => route.Request.Method == "POST" ? route.FulfillAsync(job) : route.FallbackAsync());
        await page.RouteAsync("**/v1/jobs/j", route => asked.TrySetResult(route));
        await page.SelectOptionAsync("select[aria-label=Group]", "single4");
        await page.ClickAsync("text=Make a checkpoint");
        var question = await asked.Task.WaitAsync(TimeSpan.FromMinutes(1), Stop);

        // Notices go away after some seconds.
        await page.Clock.PauseAtAsync(DateTime.UtcNow.AddMinutes(1));
        await page.PressAsync("text=Remove …", "Enter");
        await Expect(page.Locator(".notice")).ToContainTextAsync(Refusal);
        await question.FulfillAsync(job);
        var notices = page.Locator(".notice, .job-notice");
        await Expect(notices).ToContainTextAsync([Refusal, told]);

        await page.PressAsync("text=Remove …", "Enter");
        await Expect(notices).ToContainTextAsync([told, Refusal]);
    }

    [Theory]
    [InlineData(502, "The gateway does not answer")]
    [InlineData(200, "The gateway does not answer")]
    [InlineData(404, "The console cannot read the cluster")]
    [InlineData(0, "The gateway does not answer")]
    public async Task Overview_WhenAReadFailsOrIsLate_MarksItsFiguresAsOld(int status, string headline)
    {
        var page = await server.OpenAsync("#/overview");

        // Other tests leave dead jobs on this server.
        await EditAsync(page, "servers", static servers => servers.AsObject().Remove("jobs"));
        await page.Clock.InstallAsync();
        await page.ReloadAsync();
        await Expect(page.Locator("h1")).ToHaveTextAsync("Everything works");

        // A proxy answers with a page of its own, or never.
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await page.RouteAsync("**/v1/overview*", async route =>
        {
            asked.TrySetResult();
            await (status == 0 ? Task.CompletedTask : route.FulfillAsync(new() { Status = status, Body = "<html>" }));
        });
        await page.Clock.FastForwardAsync(2_000);
        await asked.Task;
        await page.Clock.FastForwardAsync(status == 0 ? 6_000 : 0);
        await Expect(page.Locator("h1")).ToHaveTextAsync(headline);
        await Expect(page.Locator(".stale .seats")).ToBeVisibleAsync();

        await page.UnrouteAsync("**/v1/overview*");
        await page.EvaluateAsync("document.querySelector('.top button')?.click()");
        await Expect(page.Locator("h1")).ToHaveTextAsync("Everything works");
    }

    [Fact]
    public async Task Groups_WithOneReplica_AreNamed_AndTheirReplicaIsNotOfferedForRemoval()
    {
        var page = await server.OpenAsync("#/overview");
        await Expect(page.Locator(".top p")).ToContainTextAsync("If a node fails, the groups single0, single1, single2, single3 and 6 more can stop");
        await page.ClickAsync("nav >> text=Operate");
        await page.SelectOptionAsync("select[aria-label=Group]", "single4");
        await page.ClickAsync("text=Remove …");
        await Expect(page.Locator(".notice")).ToContainTextAsync("is the last replica of single4");
        await page.SelectOptionAsync("select[aria-label=Group]", "store");
        await page.ClickAsync("text=Remove … >> nth=0");
        await Expect(page.Locator("dialog")).ToContainTextAsync("store then has 2 voting replicas. If one of them fails, calls fail.");
    }

    [Fact]
    public async Task Texts_WithoutLeaders_ClaimNothingThatIsNotKnown()
    {
        var page = await server.OpenAsync("#/operations");
        await EditAsync(page, "overview", static now =>
        {
            (now["state"]!["code"], now["state"]!["count"]) = ("no-leader", now["groupCount"]!.DeepClone());
            now["groups"]!.AsArray().ToList().ForEach(static group => (group!["problem"], group["lastSlot"]) = ("no-leader", 0));
        });
        await EditAsync(page, "upgrade", static upgrade => (upgrade["isFinished"], upgrade["isKnown"]) = (false, false));
        await EditAsync(page, "checkpoints", static all => all["checkpoints"] = JsonNode.Parse("""
            [{"checkpoint": "one", "bytes": 1, "createdAt": "2026-01-01T00:00:00Z", "groups": [{"group": "store", "service": "store", "slot": 7}]}]
            """));
        await page.ClickAsync("nav >> text=Overview");
        await Expect(page.Locator(".top p")).ToHaveTextAsync("Reads and writes that need them fail.");
        await page.ClickAsync("nav >> text=Operate");
        await Expect(page.Locator("main")).ToContainTextAsync("It is not known whether an upgrade is under way");
        await page.ClickAsync("text=Restore …");
        await Expect(page.Locator(".losses li").First).ToHaveTextAsync("All changes since then are lost. Their number is not known, because no leader answers for store.");
    }

    [Fact]
    public async Task Checkpoint_OfMoreGroupsThanFit_AsksForTheServices()
    {
        var page = await server.OpenAsync("#/operations");
        await EditAsync(page, "composition", static composition => composition["checkpointGroupsMax"] = 2);
        await page.ClickAsync("nav >> text=Operate");
        await page.ClickAsync("text=Make a checkpoint");
        await page.CheckAsync("dialog >> text=store");
        await Expect(page.Locator("dialog button.first")).ToBeDisabledAsync();
        await page.UncheckAsync("dialog >> text=parcels");
        await page.ClickAsync("dialog button.first");
        await Expect(page.Locator("tbody small").First).ToHaveTextAsync("only doors and store");
    }

    [Theory]
    [InlineData("null")]
    [InlineData("0, 0.4, 1")]
    public async Task LatencyChart_WithoutSlowCalls_HasNumbers(string values)
    {
        var page = await server.OpenAsync("#/operations");
        await EditAsync(page, "history", calls => (calls["medianMs"], calls["p99Ms"]) = (JsonNode.Parse($"[{values}]"), JsonNode.Parse($"[{values}]")));
        await page.ClickAsync("nav >> text=Overview");
        await Expect(page.Locator("csmr-chart svg")).ToHaveCountAsync(3);
        Assert.DoesNotMatch("NaN|Infinity", await page.InnerHTMLAsync(".charts"));
    }

    [Fact]
    public async Task ApiPage_ListsOperations_UnderTheServiceThatExecutesThem()
    {
        var page = await server.OpenAsync("#/overview");
        await page.ClickAsync("nav >> text=API");
        await Expect(page.Locator(".opblock-tag-section:has([data-tag=store]) [data-path='/v1/put']")).ToBeVisibleAsync();
        await Expect(page.Locator("[data-tag=api]")).ToHaveCountAsync(0);
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/console")]
    public async Task FirstAddress_BehindThePathOfAProxy_StaysBelowIt(string path)
    {
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        using var answer = await http.GetAsync(new Uri(server.Server.Http.BaseAddress!, path), Stop);
        Assert.Equal("https://shop.example/csmr/console/", new Uri(new Uri($"https://shop.example/csmr{path}"), answer.Headers.Location!).AbsoluteUri);
    }

    [Fact]
    public async Task FirstLines_OfTheServer_NameOnePortForClients_WithTheSettingsToCopy()
    {
        Assert.True(await Wait.UntilAsync(TimeSpan.FromMinutes(1), () => Task.FromResult(server.Server.Output.Contains("REST at", StringComparison.Ordinal)), Stop));
        var output = server.Server.Output;
        var port = Assert.Single(Regex.Matches(output, @"clients at (?<port>\d+)", RegexOptions.ExplicitCapture)).Groups["port"];
        Assert.Contains($$"""{ "Csmr": { "ClusterId": "depot", "Gateways": ["127.0.0.1:{{port}}"] } }""", output, StringComparison.Ordinal);
    }

    /// <summary>Gives the page another answer of a route than the server's.</summary>
    private async Task EditAsync(IPage page, string route, Action<JsonNode> edit)
    {
        var answer = (await server.Server.Http.GetFromJsonAsync<JsonNode>($"/v1/{route}", JsonSerializerOptions.Default, Stop))!;
        edit(answer);
        await page.RouteAsync($"**/v1/{route}*", request => request.FulfillAsync(new() { Body = answer.ToJsonString() }));
    }
}
