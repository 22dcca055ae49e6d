using System.Text.RegularExpressions;
using Csmr.Harness;
using Csmr.TestKit.Checking;

namespace Csmr.Architecture.Tests;

/// <summary>Which project may know which: the table, held against the project files and against the built assemblies.</summary>
public sealed partial class ReferenceTableTests
{
    private static readonly Dictionary<string, string[]> Table = new(StringComparer.Ordinal)
    {
        ["Csmr.Abstractions"] = [],
        ["Csmr.Machines"] = ["Csmr.Abstractions"],
        ["Csmr.Values"] = [],
        ["Csmr.Replication"] = ["Csmr.Abstractions", "Csmr.Machines"],
        ["Csmr.Composition"] = ["Csmr.Abstractions", "Csmr.Machines", "Csmr.Values"],
        ["Csmr.Administration"] = ["Csmr.Abstractions", "Csmr.Composition"],
        ["Csmr.Services"] = ["Csmr.Abstractions", "Csmr.Machines", "Csmr.Values"],
        ["Csmr.Workflows"] = ["Csmr.Abstractions", "Csmr.Machines"],
        ["Csmr.TaskHub"] = ["Csmr.Abstractions", "Csmr.Client.Core", "Csmr.Machines", "Csmr.Workflows"],
        ["Csmr.DurableTask"] = ["Csmr.Abstractions", "Csmr.Client.Core", "Csmr.Machines", "Csmr.TaskHub", "Csmr.Values", "Csmr.Workflows"],
        ["Csmr.Entities"] = ["Csmr.Abstractions"],
        ["Csmr.UserCode"] =
        [
            "Csmr.Abstractions", "Csmr.Composition", "Csmr.Entities", "Csmr.Machines", "Csmr.Services", "Csmr.Values", "Csmr.Workflows",
        ],
        ["Csmr.Storage"] = ["Csmr.Abstractions", "Csmr.Replication"],
        ["Csmr.Client.Core"] = ["Csmr.Abstractions", "Csmr.Values"],
        ["Csmr.Calls"] = ["Csmr.Abstractions", "Csmr.Client.Core", "Csmr.Composition", "Csmr.Machines", "Csmr.Replication"],
        ["Csmr.Client"] = ["Csmr.Abstractions", "Csmr.Client.Core"],
        ["Csmr.Client.Rest"] = ["Csmr.Abstractions", "Csmr.Client.Core"],
        ["Csmr.Client.InMemory"] =
        [
            "Csmr.Abstractions", "Csmr.Administration", "Csmr.Calls", "Csmr.Client.Core", "Csmr.Composition", "Csmr.Entities",
            "Csmr.Machines", "Csmr.Replication", "Csmr.Services", "Csmr.UserCode", "Csmr.Values", "Csmr.Workflows",
        ],
        ["Csmr.Orleans"] = ["Csmr.Abstractions", "Csmr.Client", "Csmr.Client.Core", "Csmr.Values"],
        ["Csmr.EntityFrameworkCore"] = ["Csmr.Abstractions", "Csmr.Client.Core"],
        ["Csmr.Extensions"] = ["Csmr.Abstractions", "Csmr.Client", "Csmr.Client.Core"],
        ["Csmr.Grains"] =
        [
            "Csmr.Abstractions", "Csmr.Administration", "Csmr.Calls", "Csmr.Client", "Csmr.Client.Core", "Csmr.Composition",
            "Csmr.Machines", "Csmr.Replication",
        ],
        ["Csmr.Gateway"] =
        [
            "Csmr.Abstractions", "Csmr.Administration", "Csmr.Client", "Csmr.Client.Core", "Csmr.Composition", "Csmr.Grains",
            "Csmr.Replication",
        ],
        ["Csmr.Hosting"] =
        [
            "Csmr.Abstractions", "Csmr.Administration", "Csmr.Calls", "Csmr.Client", "Csmr.Client.Core", "Csmr.Composition",
            "Csmr.Entities", "Csmr.Gateway", "Csmr.Grains", "Csmr.Machines", "Csmr.Replication", "Csmr.Services", "Csmr.Storage",
            "Csmr.TaskHub", "Csmr.UserCode", "Csmr.Values", "Csmr.Workflows",
        ],
        ["Csmr.Generator"] = [],
        ["Csmr.Check"] =
        [
            "Csmr.Abstractions", "Csmr.Composition", "Csmr.Entities", "Csmr.Machines", "Csmr.Services", "Csmr.UserCode", "Csmr.Values",
        ],
        ["Csmr.Templates"] = [],
        ["Csmr.Aspire"] = [],
        ["Csmr.Server"] = ["Csmr.Hosting"],
        ["Csmr.Cli"] =
        [
            "Csmr.Abstractions", "Csmr.Administration", "Csmr.Client", "Csmr.Client.Core", "Csmr.Composition", "Csmr.Entities",
            "Csmr.Machines", "Csmr.Replication", "Csmr.Services", "Csmr.Storage", "Csmr.UserCode", "Csmr.Values",
        ],
    };

    // A pure project uses the base class library, the projects of the table and these packages: no Orleans, no ASP.NET, no logging.
    private static readonly Dictionary<string, string[]> PackagesOfPureProjects = new(StringComparer.Ordinal)
    {
        ["Csmr.Abstractions"] = [],
        ["Csmr.Machines"] = [],
        ["Csmr.Values"] = [],
        ["Csmr.Replication"] = [],
        ["Csmr.Composition"] = ["YamlDotNet"],
        ["Csmr.Administration"] = [],
        ["Csmr.Services"] = ["Cronos"],
        ["Csmr.Workflows"] = [],
    };

    private static readonly string[] ImpureAssemblies =
        ["System.Console", "System.Diagnostics.Process", "System.IO.Pipes", "System.IO.FileSystem.Watcher", "System.Net"];

    public static TheoryData<string> Projects => [.. Table.Keys];

    public static TheoryData<string> BuiltProjects => [.. Table.Keys.Except(ProjectFiles.OnlyPacked)];

    public static TheoryData<string> PureProjects => [.. PackagesOfPureProjects.Keys];

    [Fact]
    public void Table_EveryProjectOfSrc_HasARow() =>
        Assert.Equal(Table.Keys.Order(), ProjectFiles.Projects("src"));

    [Fact]
    public void Page_OfTheArchitecture_ShowsTheTable() =>
        Assert.Equal(
            Table.Select(static row => $"{row.Key}: {string.Join(", ", row.Value)}").Order(),
            File.ReadLines(Repository.At("docs", "inside", "architecture.md"))
                .Select(static line => Row().Match(line))
                .Where(static row => row.Success)
                .Select(static row => $"{row.Groups["project"].Value}: {string.Join(", ", row.Groups["uses"].Value.Split(", ").Select(static name => $"Csmr.{name.Trim()}").Where(Table.ContainsKey))}")
                .Order());

    [Theory]
    [MemberData(nameof(Projects))]
    public void ProjectFile_OfSrc_NamesOnlyProjectsOfItsRow(string project) =>
        Offenders.None(ProjectFiles.DeclaredProjects("src", project).Except(Table[project]));

    [Theory]
    [MemberData(nameof(BuiltProjects))]
    public void Assembly_OfAProject_UsesOnlyProjectsOfItsRow(string project) =>
        Offenders.None(ProjectFiles.ReferencedAssemblies(project)
            .Where(name => name == "csmr" || name.StartsWith("Csmr.", StringComparison.Ordinal))
            .Except(Table[project]));

    [Theory]
    [MemberData(nameof(PureProjects))]
    public void ProjectFile_OfAPureProject_NamesOnlyItsPackages(string project) =>
        Offenders.None(ProjectFiles.DeclaredPackages("src", project).Except(PackagesOfPureProjects[project]));

    [Theory]
    [MemberData(nameof(PureProjects))]
    public void Assembly_OfAPureProject_UsesOnlyTheBaseLibrary(string project) =>
        Offenders.None(ProjectFiles.ReferencedAssemblies(project)
            .Except(Table[project])
            .Except(PackagesOfPureProjects[project])
            .Where(name => !IsPure(name)));

    [Theory]
    [InlineData("src")]
    [InlineData("samples")]
    [InlineData("bench")]
    public void TestProjects_OutsideTests_AreNotReferenced(string folder) =>
        Offenders.None(ProjectFiles.Projects(folder).Where(project =>
            ProjectFiles.DeclaredProjects(folder, project).Intersect(ProjectFiles.Projects("tests")).Any()));

    [Fact]
    public void Samples_EveryOne_ReferencesOnlyAbstractions_OrImportsTheServer() =>
        Assert.All(
            ProjectFiles.Projects("samples"),
            sample => Assert.Equal(
                sample == "Shop" ? ["Csmr.DurableTask", "Csmr.EntityFrameworkCore"] : ["Csmr.Abstractions"],
                ProjectFiles.DeclaredProjects("samples", sample)));

    [Fact]
    public void Solution_EveryProject_IsListed()
    {
        var solution = File.ReadAllText(Repository.At("CsmrOrleans.sln"));
        string[] folders = ["src", "tests", "samples", "bench"];
        Offenders.None(folders
            .SelectMany(ProjectFiles.Projects)
            .Where(project => !solution.Contains($"\\{project}.csproj\"", StringComparison.Ordinal)));
    }

    [GeneratedRegex(@"^\| `(?<project>Csmr(\.\w+)+)` \| [^|]+ \|(?<uses>[^|]*)\|$", RegexOptions.ExplicitCapture)]
    private static partial Regex Row();

    private static bool IsPure(string assembly) =>
        assembly.StartsWith("System.", StringComparison.Ordinal)
        && !Array.Exists(ImpureAssemblies, impure => assembly == impure || assembly.StartsWith(impure + ".", StringComparison.Ordinal));
}
