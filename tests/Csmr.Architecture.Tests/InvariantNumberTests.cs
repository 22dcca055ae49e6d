using System.Text.RegularExpressions;
using Csmr.Harness;
using Csmr.TestKit.Checking;

namespace Csmr.Architecture.Tests;

/// <summary>The numbers of the invariants: the page <c>docs/inside/invariants.md</c> against the code and the planted defects.</summary>
public sealed partial class InvariantNumberTests
{
    private static readonly Match[] Rows =
        [.. File.ReadLines(Repository.At("docs", "inside", "invariants.md")).Select(static line => Row().Match(line)).Where(static row => row.Success)];

    [Fact]
    public void Page_EveryNumber_HasOneRow() =>
        Offenders.None(Rows.GroupBy(static row => row.Groups["number"].Value).Where(static rows => rows.Count() > 1).Select(static rows => rows.Key));

    /// <summary>The page marks the rules that are checked in production.</summary>
    [Fact]
    public void Page_MarkedNumbers_AreThoseThatTheProductRequires() =>
        Assert.Equal(
            ProjectFiles.Sources("src").SelectMany(static file => Required().Matches(File.ReadAllText(Repository.At(file)))).Select(static match => match.Groups["number"].Value).Distinct().Order(),
            Rows.Where(static row => row.Groups["mark"].Success).Select(static row => row.Groups["number"].Value).Order());

    [Fact]
    public void PlantedDefects_BreakOnlyRulesOfThePage() =>
        Offenders.None(Directory.EnumerateFiles(Repository.At("tests"), "*.txt", SearchOption.AllDirectories)
            .SelectMany(static file => File.ReadLines(file).Where(static line => line.StartsWith("breaks: ", StringComparison.Ordinal)))
            .SelectMany(static line => line.Split(' ')[1..])
            .Where(static word => word != "exception")
            .Distinct()
            .Except(Rows.Select(static row => row.Groups["number"].Value)));

    [GeneratedRegex(@"^\| (?<number>[A-Z]+\d+)(?<mark> ●)? \| ", RegexOptions.ExplicitCapture)]
    private static partial Regex Row();

    [GeneratedRegex(@"Invariant\.Require\([^;]*""(?<number>[A-Z]+\d+)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Required();
}
