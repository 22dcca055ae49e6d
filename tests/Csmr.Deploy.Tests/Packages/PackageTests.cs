using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Csmr.Harness;
using Csmr.TestKit.Documents;

namespace Csmr.Deploy.Tests.Packages;

/// <summary>What users install: packages from a folder, outside the repository.</summary>
/// <param name="feed">The packages.</param>
[Trait("Long", "packages")]
public sealed partial class PackageTests(PackageFeed feed) : IClassFixture<PackageFeed>
{
    [Fact]
    public async Task Packages_EveryOne_SayWhatTheyAre()
    {
        var version = await feed.VersionAsync();
        string[] expected =
        [
            "Csmr.Abstractions", "Csmr.Client", "Csmr.Client.Core", "Csmr.Client.InMemory", "Csmr.Client.Rest", "Csmr.Entities",
            "Csmr.Aspire", "Csmr.Check", "Csmr.DurableTask", "Csmr.Extensions", "Csmr.Generator", "Csmr.Hosting", "Csmr.Orleans",
            "Csmr.EntityFrameworkCore", "Csmr.Server", "Csmr.Templates",
            "Csmr.TestKit.Machines", "Csmr.Values", "csmr",
        ];
        var files = Directory.GetFiles(feed.Folder);
        Assert.Empty(expected.Except(files.Select(file => Path.GetFileName(file).Replace($".{version}.nupkg", "", StringComparison.Ordinal))));
        Assert.All(files, file =>
        {
            using var package = ZipFile.OpenRead(file);
            using var text = package.Entries.Single(static entry => entry.Name.EndsWith(".nuspec", StringComparison.Ordinal)).Open();
            var said = XDocument.Load(text).Descendants().Where(static element => !element.HasElements).ToLookup(static element => element.Name.LocalName);
            Assert.Equal((version, "MIT", "README.md"), (said["version"].Single().Value, said["license"].Single().Value, said["readme"].Single().Value));
            Assert.NotNull(package.GetEntry("README.md"));
            Assert.All(["authors", "description", "tags"], name => Assert.NotEmpty(said[name].Single().Value));
            Assert.NotEqual("Package Description", said["description"].Single().Value);
            Assert.NotNull(said["repository"].Single().Attribute("commit"));
            Assert.All(package.Entries.Where(static entry => entry.Name.StartsWith("Csmr.", StringComparison.Ordinal) && entry.FullName.EndsWith(".dll", StringComparison.Ordinal) && !entry.FullName.StartsWith("ref/", StringComparison.Ordinal)), HasSymbols);
        });
    }

    [Fact]
    public async Task Server_InstalledAsATool_AnswersTheClientOfItsReadme()
    {
        var version = await feed.VersionAsync();
        using var place = new TemporaryDirectory();
        var tools = await feed.ToolsAsync();

        // Without a manifest, in an empty folder. Only the ports are given, because others may run a server here.
        var (url, port) = ($"http://127.0.0.1:{PortAllocator.Next()}", PortAllocator.Next());
        await using var server = OwnedProcess.Start([Path.Combine(tools, "csmr-server"), "--urls", url, "--gateway-port", $"{port}"], feed.Place, place.Path);
        var consumer = place.Sub("consumer");
        WriteConsumer(consumer, version, port);
        await feed.RunAsync(consumer, "dotnet", "build", "-v", "quiet");
        await feed.RunAsync(place.Path, Path.Combine(tools, "csmr"), "ready", "--url", url, "--seconds", "60");
        Assert.Contains("Failed: 0", await feed.RunAsync(consumer, "dotnet", "run", "--no-build"), StringComparison.Ordinal);
        Assert.True(Directory.Exists(place.Sub("data")), server.Output);

        // It runs the compiled assemblies. Other kinds of machine need the plain ones.
        var loaded = File.ReadLines($"/proc/{server.Id}/maps").First(static line => line.EndsWith("/Csmr.Grains.dll", StringComparison.Ordinal));
        var path = loaded[loaded.IndexOf('/', StringComparison.Ordinal)..];
        Assert.True(IsCompiled(path), path);
        var plain = place.Sub("plain");
        var package = Path.Combine(feed.Folder, $"Csmr.Server.any.{version}.nupkg");
        await ZipFile.ExtractToDirectoryAsync(package, plain, TestContext.Current.CancellationToken);
        var program = Path.Combine(plain, "tools", "net11.0", "any");
        Assert.DoesNotContain(Directory.GetFiles(program, "*.dll"), IsCompiled);
        Assert.True(File.Exists(Path.Combine(program, "Csmr.Grains.dll")), program);
    }

    [Fact]
    public async Task Version_OfAChangedClone_IsNewer()
    {
        var version = await feed.VersionAsync();
        var release = version.Split('-')[0];
        Assert.Equal(release, Helm.HelmTool.ChartVersion);

        // With changed files, the version has the present time.
        static string WithoutTime(string text) => Regex.Replace(text.Trim(), @"\d{8}t\d{6}", "");
        Assert.Equal(WithoutTime(await feed.RunAsync(Repository.Root, "scripts/version")), WithoutTime(version));
        using var place = new TemporaryDirectory();
        var clone = place.Sub("clone");
        await feed.RunAsync(place.Path, "git", "init", "--quiet", clone);
        await feed.RunAsync(Repository.Root, "cp", "--parents", "scripts/version", "Directory.Build.props", clone);
        await feed.RunAsync(clone, "git", "add", "--all");
        await feed.RunAsync(
            clone, "git", "-c", "user.name=Test", "-c", "user.email=test@example.org",
            "commit", "--quiet", "--no-gpg-sign", "--no-verify", "--message", "Release");
        await feed.RunAsync(clone, "git", "tag", $"v{release}");
        Assert.Equal(release, (await feed.RunAsync(clone, "scripts/version")).Trim());
        await File.AppendAllTextAsync(Path.Combine(clone, "README.md"), "\n", TestContext.Current.CancellationToken);
        var changed = (await feed.RunAsync(clone, "scripts/version")).Trim();
        Assert.StartsWith($"{release}-dev.", changed, StringComparison.Ordinal);
        Assert.True(string.CompareOrdinal(changed, version) > 0, $"{changed} is not newer than {version}");
    }

    /// <summary>Writes a project of tests: those of the test kit for the sample's machine, and the example of the client's readme.</summary>
    private void WriteConsumer(string folder, string version, int port)
    {
        Directory.CreateDirectory(folder);
        File.Copy(Repository.At("samples", "Csmr.Sample.Counter", "TallyMachine.cs"), Path.Combine(folder, "TallyMachine.cs"));
        var xunit = XDocument.Load(Repository.At("Directory.Packages.props")).Descendants("PackageVersion").Single(static package => (string?)package.Attribute("Include") == "xunit.v3.mtp-v2");
        WriteSources(folder);
        File.WriteAllText(Path.Combine(folder, "Consumer.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Csmr.Client" Version="{version}" />
                <PackageReference Include="Csmr.Client.InMemory" Version="{version}" />
                <PackageReference Include="Csmr.Client.Rest" Version="{version}" />
                <PackageReference Include="Csmr.TestKit.Machines" Version="{version}" />
                <PackageReference Include="xunit.v3.mtp-v2" Version="{(string?)xunit.Attribute("Version")}" />
              </ItemGroup>
            </Project>
            """);
        var lines = DocumentPage.All.Single(static page => page.Name == "src/Csmr.Client/README.md").Blocks.First(static block => block.Language == "csharp").Text
            .Replace("30000", $"{port}", StringComparison.Ordinal).Split('\n').ToLookup(static line => line.StartsWith("using ", StringComparison.Ordinal));
        File.WriteAllText(Path.Combine(folder, "Tests.cs"), $$"""
            {{string.Join('\n', lines[true])}}
            using Csmr;
            using Votes;
            using Csmr.TestKit.Machines;
            using Xunit;

            public sealed class TallyContractTests : StateMachineContract
            {
                protected override IStateMachineType Machine => new TallyMachineType();
            }

            public sealed class ClientTests
            {
                [Fact]
                public async Task Example()
                {
                    var output = new StringWriter();
                    Console.SetOut(output);
                    {{string.Join('\n', lines[false])}}
                    Assert.Equal("yellow\n", output.ToString());
                }
            }
            """);
    }

    /// <summary>Lets the projects of a folder install from the feed alone.</summary>
    private void WriteSources(string folder) => File.WriteAllText(
        Path.Combine(folder, "nuget.config"),
        $"""<configuration><packageSources><clear /><add key="feed" value="{feed.Folder}" /></packageSources></configuration>""");

    private static bool IsCompiled(string file)
    {
        using var assembly = new PEReader(File.OpenRead(file));
        return assembly.PEHeaders.CorHeader is { ManagedNativeHeaderDirectory.Size: > 0 };
    }

    private static void HasSymbols(ZipArchiveEntry entry)
    {
        using var file = entry.Open();
        using var bytes = new MemoryStream();
        file.CopyTo(bytes);
        bytes.Position = 0;
        using var assembly = new PEReader(bytes);
        Assert.Contains(assembly.ReadDebugDirectory(), static part => part.Type == DebugDirectoryEntryType.EmbeddedPortablePdb);
    }
}
