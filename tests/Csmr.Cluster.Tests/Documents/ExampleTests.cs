using System.Text.RegularExpressions;
using Csmr.Cluster.Tests.UseCases;
using Csmr.Harness;
using Csmr.TestKit.Documents;

namespace Csmr.Cluster.Tests.Documents;

/// <summary>
/// The calls of the pages give the answers that the pages show. A page starts a sample with <c>csmr-server</c> in a block of its own. A
/// shell runs the commands of the following blocks of the language <c>console</c> against that sample.
/// </summary>
public sealed partial class ExampleTests
{
    public static TheoryData<string> Pages =>
        [.. DocumentPage.All.Where(static page => page.Blocks.Any(FindsSample)).Select(static page => page.Name)];

    [Theory]
    [MemberData(nameof(Pages))]
    [Trait("Long", "clients")]
    public async Task Calls_OfAPage_GiveItsAnswers(string page)
    {
        var blocks = DocumentPage.All.Single(one => one.Name == page).Blocks.SkipWhile(static block => !FindsSample(block)).ToArray();
        for (var i = 0; i < blocks.Length; i++)
        {
            if (FindsSample(blocks[i]))
            {
                await RunAsync(blocks[i], blocks.Skip(i + 1).TakeWhile(static block => !FindsSample(block)));
            }
        }
    }

    [Theory]
    [InlineData("""{"a":1,…}""", """{"a": 1, "b": 2}""", true)]
    [InlineData("""{"a":1}""", """{"a":1,"b":2}""", false)]
    [InlineData("""{"a":1}""", """{"a":12}""", false)]
    [InlineData("""{"atMs":1797998397674,"slot":8}""", """{"atMs":1800000000000,"slot":21}""", true)]
    [InlineData("""{"atMs":1797998397674}""", """{"atMs":null}""", false)]
    public void Answer_MayDifferInTimesAndSlotsOnly(string shown, string answer, bool fits) => Assert.Equal(fits, Fits(shown, answer));

    private static bool FindsSample(DocumentBlock block) => block.Language == "sh" && Start().IsMatch(block.Text);

    private static async Task RunAsync(DocumentBlock start, IEnumerable<DocumentBlock> following)
    {
        var calls = following.Where(static block => block.Language == "console")
            .SelectMany(static block => Call().Matches(block.Text).Select(call => (block.Place, call.Groups))).ToArray();
        Assert.NotEmpty(calls);

        await using var sample = await RunningSample.StartAsync(Start().Match(start.Text).Groups["manifest"].Value);
        await sample.Cluster.UntilUpgradeAsync(static status => status.IsFinished);
        var server = sample.Rest.Http.BaseAddress!.Authority;
        foreach (var (place, parts) in calls)
        {
            var (command, shown) = (parts["command"].Value, parts["answer"].Value);
            var answer = await Tool.RunAsync("bash", "-c", $$"""
                cd '{{Repository.Root}}'
                curl() { command curl -s "$@"; }
                csmr() { CSMR_URL=http://{{server}} dotnet '{{Repository.OutputOf("Csmr.Cli")}}/csmr.dll' "$@"; }
                {{command.Replace("localhost:8080", server, StringComparison.Ordinal)}} 2>&1
                true
                """);

            // A page shows only the headers that matter.
            var isWithHeaders = command.StartsWith("curl -i", StringComparison.Ordinal);
            Assert.True(Fits(isWithHeaders ? $"…{shown}" : shown, answer), $"{place}: {command}\nshown: {shown}\nanswer: {answer}");
        }
    }

    /// <summary>In the page's text, <c>…</c> stands for anything. White space, times and slots do not count.</summary>
    private static bool Fits(string shown, string answer)
    {
        var pattern = string.Join(".*", Plain(shown).Split('…').Select(Regex.Escape));
        return Regex.IsMatch(Plain(answer), $"^{pattern}$", RegexOptions.None, Until.Limit);

        static string Plain(string text) => Varying().Replace(string.Concat(text.Where(static sign => !char.IsWhiteSpace(sign))), "0");
    }

    [GeneratedRegex(@"^csmr-server --manifest samples/compositions/(?<manifest>\S+) --data \S+$", RegexOptions.ExplicitCapture)]
    private static partial Regex Start();

    // A command goes on in the next line while a quote is open.
    [GeneratedRegex(@"^\$ (?<command>('[^']*'|[^'\n])+)(?<answer>(\n(?!\$ ).*)*)", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Call();

    [GeneratedRegex("""\b\d{13}\b|(?<="slot":)\d+""")]
    private static partial Regex Varying();
}
