using System.Text;
using System.Xml.Linq;
using Csmr.Harness;
using Csmr.TestKit.Documents;

namespace Csmr.Deploy.Tests.Packages;

public sealed partial class PackageTests
{
    private const string OrleansPage = "docs/use/orleans.md";
    private const string ExtensionsPage = "docs/use/extensions.md";

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromMinutes(2);

    /// <summary>The programs and settings are those of the pages. Only their ports are others.</summary>
    [Fact]
    public async Task Programs_OfTheBackendsPages_RunOnTheShippedManifest()
    {
        var (version, tools) = (await feed.VersionAsync(), await feed.ToolsAsync());
        using var place = new TemporaryDirectory();
        var (url, web, port) =
            ($"http://127.0.0.1:{PortAllocator.Next()}", $"http://127.0.0.1:{PortAllocator.Next()}", PortAllocator.Next());
        await using var server = OwnedProcess.Start(
            [Path.Combine(tools, "csmr-server"), "--manifest", "samples/compositions/orleans.yaml", "--urls", url, "--gateway-port",
                $"{port}"],
            feed.Place,
            place.Path);
        WriteBackendPrograms(place.Sub("programs"), version, port);
        await feed.RunAsync(place.Sub("programs"), "dotnet", "build", "-v", "quiet");

        foreach (var name in new[] { "Settings", "Code" })
        {
            await using var silo = await StartAsync(name);
            var table = await SendAsync($"{url}/v1/members.get", $$"""{"key": "shop/{{name}}/table"}""");
            Assert.Contains("\"Active\"", table, StringComparison.Ordinal);
        }

        await using (var orders = await StartAsync("Outbox"))
        {
            Assert.Equal("250", await SendAsync($"{web}/orders/4711/pay?cents=250", ""));
            var entries = await SendAsync($"{url}/v1/retrieve", """{"first": 1, "last": 10}""");
            Assert.Equal(BlockOf("docs/use/cases/outbox.md", "console").Trim().Split('\n')[^1], entries);
            await PrintsAsync(orders, "Receipt 1: 250 cents for order 4711");
        }

        await using var shop = await StartAsync("Extensions");
        await PrintsAsync(shop, "This process makes the reports");
        Assert.Equal(("Healthy", "none"), (await SendAsync($"{web}/health"), await SendAsync($"{web}/greeting")));
        await SendAsync($"{url}/v1/settings.put", """{"key": "shop/Texts", "value": {"greeting": "hello"}}""");
        Assert.True(await Wait.UntilAsync(AnswerLimit, async () =>
            await SendAsync($"{web}/greeting") == "hello", TestContext.Current.CancellationToken));
        Assert.Equal(["1", "2", "3"], (await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => SendAsync($"{web}/visit", "")))).Order());

        async Task<OwnedProcess> StartAsync(string name)
        {
            var folder = place.Sub($"programs/{name}");
            var program = OwnedProcess.Start(
                ["dotnet", $"bin/Debug/net11.0/{name}.dll", "--urls", web, $"--Orleans:ClusterId={name}"], feed.Place, folder);
            await PrintsAsync(program, "Application started");
            return program;
        }
    }

    private static string BlockOf(string page, string language, int index = 0) =>
        DocumentPage.All.Single(one => one.Name == page).Blocks.Where(block => block.Language == language).ElementAt(index).Text;

    private static async Task PrintsAsync(OwnedProcess program, string line)
    {
        await Wait.UntilAsync(AnswerLimit, () =>
            Task.FromResult(program.HasExited || program.Output.Contains(line, StringComparison.Ordinal)));
        Assert.True(program.Output.Contains(line, StringComparison.Ordinal), program.Output);
    }

    private static async Task<string> SendAsync(string url, string? json = null)
    {
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(json is null ? HttpMethod.Get : HttpMethod.Post, url);
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        using var answer = await http.SendAsync(request);
        return await answer.Content.ReadAsStringAsync();
    }

    private void WriteBackendPrograms(string folder, string version, int port)
    {
        var orleans = (string?)XDocument.Load(Repository.At("Directory.Packages.props")).Descendants("PackageVersion")
            .Single(static package => (string?)package.Attribute("Include") == "Microsoft.Orleans.Server").Attribute("Version");
        var silo = $"""
            <PackageReference Include="Microsoft.Orleans.Server" Version="{orleans}" />
            <PackageReference Include="Csmr.Orleans" Version="{version}" />
            """;
        var settings = BlockOf(OrleansPage, "json");
        var endpoints =
            string.Join('\n', settings.Split('\n').Where(static line => !line.Contains("ProviderType", StringComparison.Ordinal)));
        (string Name, string Packages, string Code, string Settings)[] programs =
        [
            ("Settings", silo, BlockOf(OrleansPage, "csharp"), settings),
            ("Code", silo, BlockOf(OrleansPage, "csharp", 1), endpoints),
            ("Outbox", silo, BlockOf("docs/use/cases/outbox.md", "csharp"), settings),
            (
                "Extensions", $"""<PackageReference Include="Csmr.Extensions" Version="{version}" />""", BlockOf(ExtensionsPage, "csharp"),
                BlockOf(ExtensionsPage, "json")),
        ];
        foreach (var (name, packages, code, json) in programs)
        {
            var project = Directory.CreateDirectory(Path.Combine(folder, name)).FullName;
            File.WriteAllText(Path.Combine(project, "Program.cs"), code);
            File.WriteAllText(Path.Combine(project, "appsettings.json"), json
                .Replace("localhost:30000", $"localhost:{port}", StringComparison.Ordinal)
                .Replace(": 11200", $": {PortAllocator.Next()}", StringComparison.Ordinal)
                .Replace(": 30200", $": {PortAllocator.Next()}", StringComparison.Ordinal));
            File.WriteAllText(Path.Combine(project, $"{name}.csproj"), $"""
                <Project Sdk="Microsoft.NET.Sdk.Web">
                  <PropertyGroup>
                    <TargetFramework>net11.0</TargetFramework>
                    <UseAppHost>false</UseAppHost>
                    <ImplicitUsings>enable</ImplicitUsings>
                    <Nullable>enable</Nullable>
                    <RunAnalyzers>false</RunAnalyzers>
                  </PropertyGroup>
                  <ItemGroup>{packages}</ItemGroup>
                </Project>
                """);
        }

        var projects = programs.Select(static program => $"""<Project Path="{program.Name}/{program.Name}.csproj" />""");
        File.WriteAllText(Path.Combine(folder, "All.slnx"), $"<Solution>{string.Concat(projects)}</Solution>");
        WriteSources(folder);
    }
}
