using System.Text.RegularExpressions;
using Csmr.Composition.Findings;
using Csmr.Harness;

namespace Csmr.Unit.Tests.Composition;

/// <summary>The pages about manifests explain every finding, and their examples hold.</summary>
public sealed partial class ManifestDocumentTests
{
    [Fact]
    public void Table_OfFindings_IsThatOfTheCode() =>
        Assert.Equal(
            FindingCodes.All.Select(static code => (code.Id, code.Severity.ToString().ToLowerInvariant(), code.Title)),
            Row().Matches(Page("findings")).Select(static row => (row.Groups["id"].Value, row.Groups["severity"].Value, row.Groups["title"].Value)));

    [Fact]
    public void Codes_AreInOrderAndGivenOnce() =>
        Assert.Equal(FindingCodes.All.Select(static code => code.Id).Distinct().Order(StringComparer.Ordinal), FindingCodes.All.Select(static code => code.Id));

    [Theory]
    [InlineData("audited-store", "audited-store")]
    [InlineData("guarded-config", "guarded-config")]
    [InlineData("sharded-store", "sharded")]
    [InlineData("payments", "payments")]
    [InlineData("jobs", "jobs")]
    [InlineData("leader", "leader")]
    public void PageOfAUseCase_ShowsItsManifestAsItIs(string page, string manifest)
    {
        var text = File.ReadAllText(Repository.At("docs", "use", "cases", $"{page}.md"));
        var shown = Block().Matches(text).Select(static block => block.Groups["text"].Value.Trim());

        Assert.Contains(File.ReadAllText(Path.Combine(ShippedCompiler.Samples, $"{manifest}.yaml")).Trim(), shown);
    }

    [Fact]
    public void PageOfTheOutbox_ShowsAnOperationOfItsManifest()
    {
        var shown = Block().Match(File.ReadAllText(Repository.At("docs", "use", "cases", "outbox.md"))).Groups["text"].Value.Trim();

        Assert.StartsWith("grain-save:", shown, StringComparison.Ordinal);
        Assert.Contains(
            shown.Replace("\n", "\n      ", StringComparison.Ordinal),
            File.ReadAllText(Path.Combine(ShippedCompiler.Samples, "orleans.yaml")),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Examples_OfWholeManifests_AreGood()
    {
        var examples = Blocks("manifest").Where(static text => text.StartsWith("apiVersion:", StringComparison.Ordinal)).ToArray();

        Assert.NotEmpty(examples);
        Assert.All(examples, static example => Assert.Empty(ShippedCompiler.CompileText(example).Findings));
    }

    [Fact]
    public void Examples_OfCompositions_AreThoseOfTheSamples()
    {
        var samples = Directory.GetFiles(ShippedCompiler.Samples, "*.yaml", SearchOption.AllDirectories).SelectMany(File.ReadAllLines).Select(Plain).ToHashSet(StringComparer.Ordinal);
        var shown = Blocks("composing").Where(static text => text.StartsWith("compose:", StringComparison.Ordinal)).SelectMany(static text => text.Split('\n')).Select(Plain).ToArray();

        Assert.True(shown.Length > 10, "The page shows no compositions.");
        Assert.Empty(shown.Where(line => !samples.Contains(line)));
    }

    /// <summary>The table of atomic and independent operations names the tests that hold it.</summary>
    [Fact]
    public void Tests_ThatThePageNames_Exist()
    {
        var named = TestName().Matches(Page("composing"));

        Assert.NotEmpty(named);
        Assert.All(named, static test => Assert.Contains(
            Directory.GetFiles(Repository.At("tests", "Csmr.Cluster.Tests"), $"{test.Groups["class"].Value}.cs", SearchOption.AllDirectories),
            file => File.ReadAllText(file).Contains($" {test.Groups["method"].Value}()", StringComparison.Ordinal)));
    }

    private static string Page(string name) => File.ReadAllText(Repository.At("docs", "use", $"{name}.md"));

    private static IEnumerable<string> Blocks(string page) => Block().Matches(Page(page)).Select(static block => block.Groups["text"].Value);

    /// <summary>A line without its comment, and without spaces that only align it.</summary>
    private static string Plain(string line) => string.Join(' ', line.Split(" #")[0].Split(' ', StringSplitOptions.RemoveEmptyEntries));

    [GeneratedRegex(@"^\| (?<id>CSMR[0-9]{4}) \| (?<severity>\w+) \| (?<title>[^|]+) \| [^|]+ \|$", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Row();

    [GeneratedRegex("```yaml\n(?<text>.*?)```", RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Block();

    [GeneratedRegex(@"`(?<class>\w+Tests)\.(?<method>\w+)`", RegexOptions.ExplicitCapture)]
    private static partial Regex TestName();
}
