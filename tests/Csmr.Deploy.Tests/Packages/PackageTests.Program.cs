using System.Net.Http.Json;
using Csmr.Harness;

namespace Csmr.Deploy.Tests.Packages;

/// <content>A program behaves as other .NET programs do, with <c>builder.AddCsmr</c> and with <c>CsmrServer.RunAsync</c>.</content>
public sealed partial class PackageTests
{
    private const string TwoPrograms = """
        using Csmr.Client;
        using Csmr.Hosting;

        if (args[0] == "server")
        {
            Environment.ExitCode = await CsmrServer.RunAsync(args[1..], Add);
            return;
        }

        var builder = WebApplication.CreateBuilder(args[1..]).AddCsmr();
        Add(builder.Services);
        builder.Build().Run();

        static void Add(IServiceCollection services) => services.AddCsmrWorker<string, Declining>("charges").AddHostedService<Ending>();

        [Csmr.Entities.Entity]
        [Csmr.Entities.Creates]
        public sealed class Lamp
        {
            private bool _isOn;
            public bool Switch() => _isOn = !_isOn;
        }

        public sealed class Declining(IConfiguration settings, IHostEnvironment host, ILoggerFactory logs) : IJobHandler<string>
        {
            public Task HandleAsync(CsmrJob<string> job, CancellationToken cancellationToken)
            {
                var log = logs.CreateLogger("Library");
                log.LogInformation($"{host.EnvironmentName} {settings["Provider:Url"]} {settings["Provider:Key"]}");
                throw new IOException("declined", new TimeoutException("the inner cause"));
            }
        }

        public sealed class Ending(IJobQueue jobs, IHostApplicationLifetime lifetime) : BackgroundService
        {
            protected override async Task ExecuteAsync(CancellationToken stoppingToken)
            {
                using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
                var patient = new CallOptions { Timeout = TimeSpan.FromMinutes(1) };
                while (await timer.WaitForNextTickAsync(stoppingToken))
                {
                    switch ((await jobs.TakeAsync("orders", options: patient))?.Body.GetString())
                    {
                        case "throw": throw new FormatException("the loop has failed");
                        case "stop": lifetime.StopApplication(); break;
                    }
                }
            }
        }
        """;

    private static readonly TimeSpan ProgramLimit = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Program_HasTheUsualSettingsLogsAndExitCodes()
    {
        using var solution = new TemplateSolution(feed);
        await solution.CreateAsync();
        solution.Write("Bank/Program.cs", TwoPrograms);
        solution.Edit("Bank/csmr.yaml", "defaults: {", "nodes: [n1]\ndefaults: {f: 0, ");
        solution.Edit("Bank/csmr.yaml", "services:", "services:\n  lamps: {machine: lamp}");
        solution.Edit("Bank/csmr.yaml", "accounts, jobs]", "accounts, jobs, lamps]");
        solution.Write("Bank/appsettings.Staging.json", """{"Urls": "http://127.0.0.1:0", "Provider": {"Url": "from-a-file"}}""");
        await solution.PublishAsync();

        foreach (var kind in (string[])["server", "application"])
        {
            Assert.Contains("Stopping ...", await RunProgramAsync(solution, kind, "stop", code: 0), StringComparison.Ordinal);
            Assert.Matches(@"the loop has failed\s+at Ending\.ExecuteAsync", await RunProgramAsync(solution, kind, "throw", code: 1));
        }

        await RunProgramAsync(solution, "application", "signal", code: 0);
        await RequireCleanEndsOfAStartAsync(solution);
        await RequireWarningOfIdleWorkersAsync(solution);
    }

    private static async Task RequireCleanEndsOfAStartAsync(TemplateSolution solution)
    {
        await using var wrong = Start("--Csmr:Server:Dta=x");
        Assert.Equal(2, await wrong.WaitForExitAsync(ProgramLimit));
        Assert.Matches(@"^stderr: CSMR cannot start: .* Did you mean Data\?.*$", wrong.Output);

        await using var waiting = Start("--role=gateway", "--clustering=seeds", $"--seeds=n1=127.0.0.1:{PortAllocator.Next()}");
        await UntilPrintedAsync(waiting, "Waiting for the seeds");
        waiting.Signal(OwnedProcess.SignalTerminate);
        Assert.True(await waiting.WaitForExitAsync(ProgramLimit) == 0, waiting.Output);

        OwnedProcess Start(params string[] flags) => OwnedProcess.Start(
            ["dotnet", "Bank.dll", "application", "--environment=Staging", .. flags], new Place(), solution.At("publish"));
    }

    private static async Task<string> RunProgramAsync(TemplateSolution solution, string kind, string end, int code)
    {
        var url = $"http://127.0.0.1:{PortAllocator.Next()}";
        await using var program = OwnedProcess.Start(
            [
                "env", "Provider__Key=from-a-variable", $"Csmr__Server__Data=../data/{kind}-{end}", "CSMR_GATEWAY_PORT=0",
                "dotnet", "Bank.dll", kind, "--environment", "Staging", $"--Csmr:Server:Urls={url}",
            ],
            new Place(),
            solution.At("publish"));
        await UntilPrintedAsync(program, $"REST at {url}");
        await EnqueueAsync("charges");
        await UntilPrintedAsync(program, "at Declining.HandleAsync");
        await EnqueueAsync("orders");
        if (end == "signal")
        {
            program.Signal(OwnedProcess.SignalTerminate);
        }

        Assert.True(await program.WaitForExitAsync(ProgramLimit) == code, program.Output);
        string[] shown = ["Staging from-a-file from-a-variable", "charges: job 1, attempt 1 failed", "TimeoutException: the inner cause"];
        Assert.All(shown, text => Assert.Contains(text, program.Output, StringComparison.Ordinal));
        Assert.DoesNotMatch("Polly|Orleans\\.", program.Output);
        return program.Output;

        async Task EnqueueAsync(string queue)
        {
            using var http = new HttpClient();
            using var answer = await http.PostAsJsonAsync($"{url}/v1/enqueue", new { queue, body = end });
            answer.EnsureSuccessStatusCode();
        }
    }

    private static async Task UntilPrintedAsync(OwnedProcess program, string text)
    {
        bool IsPrinted() => program.Output.Contains(text, StringComparison.Ordinal);
        await Wait.UntilAsync(ProgramLimit, () => Task.FromResult(IsPrinted() || program.HasExited), TestContext.Current.CancellationToken);
        Assert.True(IsPrinted(), program.Output);
    }

    private async Task RequireWarningOfIdleWorkersAsync(TemplateSolution solution)
    {
        var tools = await feed.ToolsAsync();
        solution.Edit("publish/csmr.yaml", "services:", "assemblies: [Bank.dll, Bank.Entities.dll]\nservices:");
        var findings = await feed.RunAsync(solution.Folder, Path.Combine(tools, "csmr"), "check", "publish/csmr.yaml");
        Assert.DoesNotContain("CSMR2012", findings, StringComparison.Ordinal);

        await using var server = OwnedProcess.Start(
            [Path.Combine(tools, "csmr-server"), "--manifest", "publish/csmr.yaml", "--urls", "http://127.0.0.1:0", "--gateway-port", "0"],
            feed.Place,
            solution.Folder);
        await UntilPrintedAsync(server, "Bank.dll has handlers of jobs");
    }
}
