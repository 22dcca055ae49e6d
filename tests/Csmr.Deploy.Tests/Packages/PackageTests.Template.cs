using System.Xml.Linq;
using Csmr.Harness;

namespace Csmr.Deploy.Tests.Packages;

public sealed partial class PackageTests
{
    private const string Trace = "5ca1ab1e5ca1ab1e5ca1ab1e5ca1ab1e";

    private const string AppHost = """
        using Microsoft.Extensions.DependencyInjection;

        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { Args = args, DisableDashboard = true });
        builder.Configuration["DcpPublisher:WaitForResourceCleanup"] = "true";
        var bank = builder.AddCsmr<Projects.Bank>("csmr").WithRoutes();
        var store = builder.AddCsmr("store", "store.yaml").WithDataFolder("stored");
        builder.AddProject<Projects.Caller>("caller").WithReference(bank).WaitFor(bank).WithReference(store).WaitFor(store)
            .WithEnvironment("Routes", bank.GetEndpoint("app"));
        await using var app = builder.Build();
        var logs = app.Services.GetRequiredService<ResourceLoggerService>();
        var watched = new HashSet<string>();
        var mailed = new TaskCompletionSource();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        _ = app.StartAsync().ContinueWith(_ => limit.Cancel(), TaskContinuationOptions.NotOnRanToCompletion);
        await foreach (var change in app.ResourceNotifications.WatchAsync(limit.Token))
        {
            if (watched.Add(change.ResourceId))
            {
                _ = PrintAsync(change.ResourceId);
            }

            if (KnownResourceStates.TerminalStates.Contains(change.Snapshot.State?.Text))
            {
                Console.WriteLine($"{change.Resource.Name} has ended.");
                break;
            }
        }

        await mailed.Task.WaitAsync(limit.Token);
        await app.StopAsync();

        async Task PrintAsync(string resource)
        {
            await foreach (var lines in logs.WatchAsync(resource))
            {
                Console.WriteLine(string.Join('\n', lines.Select(line => $"{resource}: {line.Content}")));
                if (lines.Any(line => line.Content.Contains("Mail to ben")))
                {
                    mailed.TrySetResult();
                }
            }
        }
        """;

    private const string Caller = """
        using System.Net.Http.Json;
        using Csmr.Client;
        using Microsoft.Extensions.Configuration;
        using Microsoft.Extensions.DependencyInjection;

        var configuration = new ConfigurationBuilder().AddEnvironmentVariables().Build();
        IServiceCollection NewServices() => new ServiceCollection().AddSingleton<IConfiguration>(configuration);
        await using var overOrleans = NewServices().AddCsmrClient("csmr", client => client.Timeout *= 6).BuildServiceProvider();
        await using var overRest = NewServices().AddCsmrRestClient("store", client => client.Timeout *= 6).Services.BuildServiceProvider();

        var bank = overOrleans.GetRequiredService<ICsmrCaller>();
        await bank.InvokeAsync("deposit", new { key = "anna", amount = 50 });
        using var http = new HttpClient { DefaultRequestHeaders = { { "traceparent", "00-TRACE-00f067aa0ba902b7-01" } } };
        using var paid = await http.PostAsJsonAsync($"{configuration["Routes"]}/accounts/anna/payments", new { to = "ben", amount = 20 });
        var left = await paid.Content.ReadAsStringAsync();
        var received = (await bank.InvokeAsync("get-balance", new { key = "ben" })).ResultAs<long>();

        var store = overRest.GetRequiredService<ICsmrCaller>();
        var sum = (await store.InvokeAsync("add", new { key = "visits", amount = 7 })).ResultAs<long>();
        File.WriteAllText("answers.txt", $"{left} {received} {sum}");
        """;

    [Fact]
    public async Task Template_InAnAppHost_PassesItsTestsAndAnswersACaller()
    {
        using var solution = new TemplateSolution(feed);
        await solution.CreateAsync();
        await using var collector = new Collector();
        await collector.StartAsync();
        var bank = solution.Folder;
        var tools = await feed.ToolsAsync();
        var aspire = XDocument.Load(Repository.At("Directory.Packages.props")).Descendants("PackageVersion")
            .Single(static package => (string?)package.Attribute("Include") == "Aspire.Hosting").Attribute("Version")!.Value;
        AddAppHost(solution, aspire);
        await feed.RunAsync(bank, "dotnet", "tool", "install", "Aspire.Cli", "--version", aspire, "--tool-path", "../aspire");
        var path = $"PATH={tools}:{solution.At("../aspire")}:{Environment.GetEnvironmentVariable("PATH")}";

        // NU1603 says only that a source has a later version of a dependency than the lowest one.
        string[] strict = ["-p:TreatWarningsAsErrors=true", "-p:WarningsNotAsErrors=NU1603", "-p:NuGetAudit=false"];
        await feed.RunAsync(bank, ["env", path, "dotnet", "build", "-v", "quiet", .. strict]);
        Assert.Contains("succeeded: 7", await feed.RunAsync(bank, "dotnet", "test", "--no-build"), StringComparison.Ordinal);
        var dashboard = $"ASPIRE_DASHBOARD_OTLP_HTTP_ENDPOINT_URL={collector.Url}";
        var log = await feed.RunAsync(bank, "env", path, dashboard, "dotnet", "AppHost/bin/Debug/net11.0/AppHost.dll");

        var answers = Path.Combine(bank, "Caller", "answers.txt");
        Assert.True(File.Exists(answers), log);
        Assert.Equal("30 20 7", await File.ReadAllTextAsync(answers, TestContext.Current.CancellationToken));
        Assert.All(["data/csmr", "stored"], folder => Assert.NotEmpty(Directory.GetDirectories(Path.Combine(bank, "AppHost", folder))));
        string[] spans = ["POST /accounts/{name}/payments", "csmr pay", "csmr.call", "process mails"];
        Assert.All(spans, span => Assert.Contains(span, collector.ListSpans(Trace)));
        Assert.DoesNotContain("take", collector.Read("traces"), StringComparison.Ordinal);
        Assert.Contains("csmr.client.operation.duration", collector.Read("metrics"), StringComparison.Ordinal);
        string[] messages = ["Composition bank", "Composition counters", "Now listening on"];
        Assert.All(messages, message => Assert.Contains(message, collector.Read("logs"), StringComparison.Ordinal));
        await AssertBuildFailsAsync(bank, "Path.Combine(\"a\", \"b\")", "Doubtful.cs(5): error CSMR0203: Doubtful.Ask uses Path.Combine.");
        await AssertBuildFailsAsync(bank, "DateTime.Now", "Doubtful.cs(5): error CSMR0203: Doubtful.Ask uses DateTime.Now.");
        await AssertBuildFailsAsync(bank, "1", "Doubtful does not say which calls create it.", attribute: "");
    }

    private async Task AssertBuildFailsAsync(
        string solution, string expression, string finding, string attribute = "[Csmr.Entities.Creates]")
    {
        var source = $$"""
            [Csmr.Entities.Entity]
            {{attribute}}
            public sealed class Doubtful
            {
                public object Ask() => {{expression}};
            }
            """;
        var file = Path.Combine(solution, "Bank.Entities", "Doubtful.cs");
        await File.WriteAllTextAsync(file, source, TestContext.Current.CancellationToken);
        await using var build = OwnedProcess.Start(["dotnet", "build", "Bank", "--no-restore", "-v", "quiet"], feed.Place, solution);

        Assert.NotEqual(0, await build.WaitForExitAsync(TimeSpan.FromMinutes(5)));
        Assert.True(build.Output.Contains(finding, StringComparison.Ordinal), $"The build does not say '{finding}':\n{build.Output}");
    }

    /// <summary>Adds an AppHost and a caller to a new solution. Aspire's SDK and orchestrator come from nuget.org.</summary>
    private static void AddAppHost(TemplateSolution solution, string aspire)
    {
        solution.Write("AppHost/AppHost.csproj", $"""
            <Project Sdk="Aspire.AppHost.Sdk/{aspire}">
              <!-- Aspire 17 calls this SDK and AddProject obsolete. AddCsmr needs the types of Projects that the SDK generates. -->
              <PropertyGroup><OutputType>Exe</OutputType><NoWarn>ASPIRE012;CS0618</NoWarn></PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Csmr.Aspire" Version="$(CsmrVersion)" />
                <ProjectReference Include="../Bank/Bank.csproj" />
                <ProjectReference Include="../Caller/Caller.csproj" />
              </ItemGroup>
            </Project>
            """);
        solution.Write("AppHost/Program.cs", AppHost);
        solution.Write("AppHost/store.yaml", """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: counters}
            nodes: [n1]
            defaults: {f: 0}
            services: {store: {machine: kv}}
            expose: [store]
            """);
        solution.Write("Caller/Caller.csproj", """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><OutputType>Exe</OutputType></PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Csmr.Client" Version="$(CsmrVersion)" />
                <PackageReference Include="Csmr.Client.Rest" Version="$(CsmrVersion)" />
              </ItemGroup>
            </Project>
            """);
        solution.Write("Caller/Program.cs", Caller.Replace("TRACE", Trace, StringComparison.Ordinal));
        solution.Edit(
            "Bank.slnx", "</Solution>", """<Project Path="AppHost/AppHost.csproj" /><Project Path="Caller/Caller.csproj" /></Solution>""");
    }
}
