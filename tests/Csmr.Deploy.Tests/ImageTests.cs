using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Csmr.Deploy.Tests.Helm;
using Csmr.Harness;

namespace Csmr.Deploy.Tests;

/// <summary>What can be said of the image without building it: it fits the chart, and both programs fit into one directory.</summary>
public sealed partial class ImageTests
{
    private static readonly string[] Engines = ["docker", "podman"];
    private static readonly string[] Lines = File.ReadAllLines(Repository.At("Dockerfile"));

    [Fact]
    [Trait("Long", "system")]
    public async Task Dockerfile_UserPortsAndPrograms_AreTheCharts()
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        var chart = await RenderedChart.OfAsync("minimal");
        var last = Lines[Array.FindLastIndex(Lines, static line => line.StartsWith("FROM ", StringComparison.Ordinal))..];
        Assert.All(ObjectChecks.Servers(chart), server =>
        {
            var security = server.Pod.Spec.SecurityContext;
            Assert.Contains($"USER {security.RunAsUser}:{security.RunAsGroup}", last);
            Assert.Contains($"ENTRYPOINT [\"{server.Container.Command[0]}\"]", last);
            var ports = last.Single(static line => line.StartsWith("EXPOSE ", StringComparison.Ordinal)).Split(' ')[1..];
            Assert.Equal(ports, server.Container.Ports.Select(static port => port.ContainerPort.ToString(CultureInfo.InvariantCulture)));
        });
    }

    [Fact]
    public void Dockerfile_WhatItPublishes_IsInItsContext()
    {
        var published = string.Join('\n', Lines);
        var projects = Publish().Matches(published).Select(static match => match.Groups["project"].Value).ToArray();
        Assert.Equal(["src/Csmr.Cli", "src/Csmr.Server"], projects);
        string[] let = [.. File.ReadAllLines(Repository.At(".dockerignore")).Where(static line => line.StartsWith('!')).Select(static line => line[1..])];
        Assert.All(let, static path => Assert.True(Path.Exists(Repository.At(path)), path));
        Assert.Contains("src/", let);
        string[] needed = ["Directory.Build.props", "Directory.Build.targets", "Directory.Packages.props", ".editorconfig", "global.json"];
        Assert.All(needed, path => Assert.Contains(path, let));
    }

    [Theory]
    [InlineData("helm/csmr/Chart.yaml", "version: VERSION")]
    [InlineData("helm/csmr/Chart.yaml", "appVersion: \"VERSION\"")]
    [InlineData("helm/csmr/README.md", "csmr-orleans:VERSION")]
    [InlineData("k8s/kustomization.yaml", "newTag: VERSION")]
    [InlineData("docs/operate/kubernetes.md", "csmr-orleans:VERSION")]
    public void Version_OfThePackages_IsThatOfTheChartAndTheImage(string file, string text)
    {
        var version = XDocument.Load(Repository.At("Directory.Build.props")).Descendants("VersionPrefix").Single().Value;
        Assert.Contains(text.Replace("VERSION", version, StringComparison.Ordinal), File.ReadAllText(Repository.At(file)), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Long", "packages")]
    public async Task Dockerfile_WhereThereIsAContainerEngine_IsBuiltAndRuns()
    {
        var engine = await FindEngineAsync();
        Assert.SkipWhen(engine is null, $"No container engine answers: {string.Join(" or ", Engines)}.");
        await using var build = OwnedProcess.Start([engine!, "build", "--tag", "csmr-orleans:test", Repository.Root]);
        Assert.True(await build.WaitForExitAsync(TimeSpan.FromMinutes(10)) == 0, build.Output);
        Assert.Contains("Usage:", await Tool.RunAsync(engine!, "run", "--rm", "--read-only", "--network=none", "csmr-orleans:test", "--help"), StringComparison.Ordinal);
    }

    /// <summary>What both have, they have alike: whoever is copied last changes nothing for the other.</summary>
    [Fact]
    public void ServerAndCommand_InOneDirectory_ShareTheirLibraries()
    {
        var (server, cli) = (OutputOf("Csmr.Server"), OutputOf("Csmr.Cli"));
        var shared = Directory.GetFiles(cli).Select(static file => Path.GetFileName(file)).Where(file => File.Exists(Path.Combine(server, file))).ToArray();
        Assert.Contains("Csmr.Composition.dll", shared);
        Assert.All(shared, file => Assert.True(
            File.ReadAllBytes(Path.Combine(server, file)).AsSpan().SequenceEqual(File.ReadAllBytes(Path.Combine(cli, file))), file));
    }

    /// <summary>Where a project was built to.</summary>
    internal static string OutputOf(string project) => Repository.At("artifacts", "bin", project, Repository.Configuration);

    private static async Task<string?> FindEngineAsync()
    {
        foreach (var engine in Engines.Where(static engine => Tool.WhyNot(engine) is null))
        {
            await using var info = OwnedProcess.Start([engine, "info"]);
            if (await info.WaitForExitAsync(TimeSpan.FromMinutes(1)) == 0)
            {
                return engine;
            }
        }

        return null;
    }

    [GeneratedRegex(@"dotnet publish (?<project>\S+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Publish();
}
