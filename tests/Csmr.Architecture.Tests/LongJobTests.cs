using System.Text.RegularExpressions;
using Csmr.Harness;
using Csmr.TestKit.Checking;

namespace Csmr.Architecture.Tests;

/// <summary><c>scripts/test</c> finds the long jobs in the sources, by the name and the value of their trait.</summary>
public sealed partial class LongJobTests
{
    private static readonly string[] Sources = [.. ProjectFiles.Sources("tests").Where(static file => !file.EndsWith("LongJobTests.cs", StringComparison.Ordinal))];

    /// <summary>A test with another form of the trait would be left out of the short tests, and be in no job.</summary>
    [Fact]
    public void Traits_OfLongTests_NameTheirJobInOneForm() =>
        Offenders.None(Sources.Where(static file => Read(file) is var text
            && LongTrait().Count(text) != (file.Split('/')[1].EndsWith(".Tests", StringComparison.Ordinal) ? Job().Count(text) : 0)));

    [Fact]
    public void Jobs_AreThoseOfTheContributorsGuide()
    {
        var jobs = Sources.SelectMany(static file => Job().Matches(Read(file))).Select(static job => job.Groups["job"].Value).Append("lint");
        var table = File.ReadLines(Repository.At("CONTRIBUTING.md"))
            .SkipWhile(static line => !line.StartsWith("| job |", StringComparison.Ordinal)).Skip(2).TakeWhile(static line => line.StartsWith('|'));

        Assert.Equal(jobs.Distinct().Order(), table.Select(static row => row.Split('`')[1]).Order());
    }

    private static string Read(string file) => File.ReadAllText(Repository.At(file));

    [GeneratedRegex(@"Trait[^\n]*""Long""", RegexOptions.IgnoreCase)]
    private static partial Regex LongTrait();

    [GeneratedRegex("\"Long\", \"(?<job>[a-z]+)\"", RegexOptions.ExplicitCapture)]
    private static partial Regex Job();
}
