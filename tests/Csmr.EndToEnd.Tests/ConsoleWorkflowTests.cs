using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Csmr.DurableTask;
using Csmr.Harness;
using Deque.AxeCore.Playwright;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Csmr.EndToEnd.Tests;

/// <summary>The SDK runs workflows with keys at a real server, and an operator deals with them in the console.</summary>
[Trait("Long", "console")]
public sealed class ConsoleWorkflowTests
{
    private const string Key = "csmr_ConsoleWorkflowTests";

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: loans}
        services: {store: {machine: kv, f: 0}, workflows: {machine: workflow, f: 0}}
        expose: [store]
        """;

    private static readonly LocatorAssertionsToHaveTextOptions Patient = new() { Timeout = 120_000 };

    [Fact]
    public async Task Operator_FindsAFailureAndUntakenWork_AndDealsWithThem()
    {
        using var data = new TemporaryDirectory();
        await using var server = await StartServerAsync(data, Manifest, "--workflow-port", "0");
        Assert.True(await Wait.UntilAsync(TimeSpan.FromMinutes(1), () => Task.FromResult(server.Output.Contains("Workflows at"))));
        var address = Regex.Match(server.Output, @"Workflows at (http://127\.0\.0\.1:[1-9]\d+),").Groups[1].Value;
        using var program = await StartProgramAsync(address);
        var client = program.Services.GetRequiredService<DurableTaskClient>();
        await client.ScheduleNewOrchestrationInstanceAsync("Unknown", new StartOrchestrationOptions("lonely"));
        await client.ScheduleNewOrchestrationInstanceAsync("Lend", new StartOrchestrationOptions("<i>a/1"));

        var complaints = new List<string>();
        await using var browser = new Browser();
        var page = await SignInAsync(browser, server, "#/workflows?status=running", complaints);
        await RefreshUntilAsync(page, "tbody a:text-is('<i>a/1')");
        await page.ClickAsync("tbody a");
        await page.FillAsync("input[name=name]", "approved");
        await page.FillAsync("textarea", "\"<b>anna\"");
        await page.ClickAsync("button:text-is('Raise')");
        await RefreshUntilAsync(page, ".failure");
        await Expect(page.Locator(".failure")).ToContainTextAsync("<b>anna has no account.");
        await Expect(page.Locator(".timeline li > div > :first-child")).ToHaveTextAsync(
            ["Lend is started", "The event approved has arrived", "Pay is called", "Pay has failed", "It has ended as failed"]);
        await RequireAccessibleAsync(page);

        await page.ClickAsync("nav >> text=Overview");
        await Expect(page.Locator("h1")).ToHaveTextAsync("1 workflow has failed, and 1 step of Unknown has no worker", Patient);
        server.Http.DefaultRequestHeaders.Authorization = new("Bearer", Key);
        var metrics = await server.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        Assert.Matches(@"csmr_workflow_instances\{.*status=""failed"".*\} 1\b", metrics);
        Assert.Matches(@"csmr_workflow_ready_work\{.*\} 1\b", metrics);
        Assert.Matches(@"csmr_workflow_oldest_work_age_seconds\{.*\} ([3-9]\d|\d{3})\b", metrics);

        await page.ClickAsync("text=1 failed workflow");
        await page.ClickAsync("tbody a:text-is('<i>a/1')");
        await ConfirmAsync(page, "Purge");
        await Expect(page.Locator(".instances tbody th")).ToHaveTextAsync(["lonely"]);
        await RequireAccessibleAsync(page);
        await page.ClickAsync("tbody a");
        var resumed = 0;
        page.Request += (_, request) => resumed += request.Url.EndsWith("/resume", StringComparison.Ordinal) ? 1 : 0;
        await page.ClickAsync("button:text-is('Suspend')");
        await page.HoverAsync("button:text-is('Resume'):enabled");
        await Browser.ClickAgainAsync(page);
        await ConfirmAsync(page, "Terminate");
        Assert.Equal(0, resumed);
        await Expect(page.Locator(".top p")).ToHaveTextAsync("Unknown, terminated");
        await page.ClickAsync("nav >> text=Overview");
        await Expect(page.Locator("h1")).ToHaveTextAsync("Everything works", Patient);
        Assert.Empty(complaints);
        await program.StopAsync();
    }

    [Fact]
    public async Task Server_WithoutWorkflows_HasNoPage_AndLoadsNothingForThem()
    {
        using var data = new TemporaryDirectory();
        await using var server = await StartServerAsync(data, Manifest.Replace(", workflows: {machine: workflow, f: 0}", ""));
        await using var browser = new Browser();
        var page = await SignInAsync(browser, server, "#/workflows", []);
        await Expect(page.Locator("h1")).ToHaveTextAsync("There is no such page");
        await Expect(page.Locator("nav")).Not.ToContainTextAsync("Workflows");

        server.Http.DefaultRequestHeaders.Authorization = new("Bearer", Key);
        using var answer = await server.Http.GetAsync(new Uri("/v1/cluster/workflows", UriKind.Relative));
        Assert.Contains("The manifest has no workflows", await answer.Content.ReadAsStringAsync());
        var loaded = (await File.ReadAllLinesAsync($"/proc/{server.Id}/maps")).Select(Path.GetFileName).ToArray();
        Assert.Contains("Csmr.Gateway.dll", loaded);
        Assert.DoesNotContain(loaded, static file => Regex.IsMatch(file!, @"^(Csmr\.Workflows|Csmr\.TaskHub|Grpc|Microsoft\.DurableTask)"));
    }

    private static async Task<ServerProcess> StartServerAsync(TemporaryDirectory data, string manifest, params string[] flags)
    {
        await File.WriteAllTextAsync(data.Sub("csmr.yaml"), manifest);
        await File.WriteAllTextAsync(data.Sub("access.yaml"), $$"""
            apiVersion: csmr/v1
            kind: Access
            roles: {all: {administer: [status, metrics, workflows, workflow-work]} }
            principals: {anna: {roles: [all], keys: [{sha256: {{Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(Key)))}} }] } }
            """);
        return await ServerProcess.StartReadyAsync(
            ["--manifest", data.Sub("csmr.yaml"), "--data", data.Sub("d"), "--access", data.Sub("access.yaml"), .. flags]);
    }

    private static async Task<IHost> StartProgramAsync(string address)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddDurableTaskClient(client => client.UseCsmr(address, Key));
        builder.Services.AddDurableTaskWorker(worker => worker.UseCsmr(address, Key).AddTasks(AddTasks).UseWorkItemFilters());
        var program = builder.Build();
        await program.StartAsync();
        return program;
    }

    private static void AddTasks(DurableTaskRegistry tasks)
    {
        tasks.AddOrchestratorFunc("Lend", LendAsync);
        tasks.AddActivityFunc<string, bool>("Pay", Pay);

        static async Task LendAsync(TaskOrchestrationContext context) =>
            await context.CallActivityAsync("Pay", await context.WaitForExternalEvent<string>("approved"));

        static bool Pay(TaskActivityContext context, string name) => throw new InvalidOperationException($"{name} has no account.");
    }

    private static async Task<IPage> SignInAsync(Browser browser, ServerProcess server, string address, List<string> complaints)
    {
        var page = await browser.OpenAsync(new Uri(server.Http.BaseAddress!, $"/console/{address}"), complaints, bypassesPolicy: true);
        await page.FillAsync("input[name=key]", Key);
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator(".who")).ToContainTextAsync("anna");

        // The first request had no key.
        complaints.RemoveAll(static one => one.Contains("401", StringComparison.Ordinal));
        return page;
    }

    private static async Task RefreshUntilAsync(IPage page, string selector) => Assert.True(await Wait.UntilAsync(
        TimeSpan.FromMinutes(1),
        async () =>
        {
            await page.ClickAsync("button:text-is('Refresh')");
            return await page.IsVisibleAsync(selector);
        }));

    private static async Task ConfirmAsync(IPage page, string verb)
    {
        await page.ClickAsync($"button:text-is('{verb}')");
        await page.ClickAsync("dialog button.first");
    }

    private static async Task RequireAccessibleAsync(IPage page)
    {
        foreach (var width in (int[])[360, 1440])
        {
            await page.SetViewportSizeAsync(width, 900);
            Assert.Empty((await page.RunAxe()).Violations);
            Assert.True(await page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"));
        }
    }
}
