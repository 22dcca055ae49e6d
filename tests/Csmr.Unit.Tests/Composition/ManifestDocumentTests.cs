using System.Text.RegularExpressions;
using Csmr.Composition.Findings;
using Csmr.Harness;

namespace Csmr.Unit.Tests.Composition;

/// <summary>The pages about manifests explain every finding, and their examples hold.</summary>
public sealed partial class ManifestDocumentTests
{
    public static TheoryData<string> UseCases => [.. Directory.GetFiles(Repository.At("docs", "use", "cases"))
        .Select(static file => Path.GetFileNameWithoutExtension(file)).Except(["README"]).Order(StringComparer.Ordinal)];

    [Fact]
    public void Tables_OfFindings_AreThoseOfTheCode()
    {
        var (page, warnings) = (Page("findings"), Page("findings").IndexOf("## Warnings", StringComparison.Ordinal));
        Assert.Equal(
            FindingCodes.All.Select(static code => (code.Id, code.Severity, code.Title)),
            Row().Matches(page).Select(row =>
                (row.Groups["id"].Value, row.Index < warnings ? Severity.Error : Severity.Warning, row.Groups["title"].Value))
                .OrderBy(static row => row.Item1, StringComparer.Ordinal));
    }

    [Fact]
    public void Codes_AreInOrderAndGivenOnce() =>
        Assert.Equal(FindingCodes.All.Select(static code => code.Id).Distinct().Order(StringComparer.Ordinal), FindingCodes.All.Select(static code => code.Id));

    [Theory]
    [MemberData(nameof(UseCases))]
    public void PageOfAUseCase_ShowsAnOperationOfItsManifest(string page)
    {
        var text = Page($"cases/{page}");
        var shown = Block().Match(text).Groups["text"].Value.Trim();

        Assert.Contains("steps:", shown, StringComparison.Ordinal);
        Assert.Contains(
            shown.Replace("\n", "\n      ", StringComparison.Ordinal),
            File.ReadAllText(Repository.At(Sample().Match(text).Value)),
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

    /// <summary>The page about atomic calls names the tests that hold their promises.</summary>
    [Fact]
    public void Tests_ThatThePageNames_Exist()
    {
        var named = TestName().Matches(Page("../inside/multicast"));

        Assert.NotEmpty(named);
        Assert.All(named, static test => Assert.Contains(
            Directory.GetFiles(Repository.At("tests"), $"{test.Groups["class"].Value}.cs", SearchOption.AllDirectories),
            file => File.ReadAllText(file).Contains($" {test.Groups["method"].Value}()", StringComparison.Ordinal)));
    }

    private static string Page(string name) => File.ReadAllText(Repository.At("docs", "use", $"{name}.md"));

    private static IEnumerable<string> Blocks(string page) => Block().Matches(Page(page)).Select(static block => block.Groups["text"].Value);

    /// <summary>A line without its comment, and without spaces that only align it.</summary>
    private static string Plain(string line) => string.Join(' ', line.Split(" #")[0].Split(' ', StringSplitOptions.RemoveEmptyEntries));

    [GeneratedRegex(@"^\| (?<id>CSMR[0-9]{4}) \| (?<title>[^|]+?)(\. [^|]+)? \|$", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Row();

    [GeneratedRegex(@"samples/compositions/[\w-]+\.yaml")]
    private static partial Regex Sample();

    [GeneratedRegex("```yaml\n(?<text>.*?)```", RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Block();

    [GeneratedRegex(@"`(?<class>\w+Tests)\.(?<method>\w+)`", RegexOptions.ExplicitCapture)]
    private static partial Regex TestName();
}
