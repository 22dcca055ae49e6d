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
    [InlineData("""{"at":"2030-01-31T12:10:00+00:00"}""", """{"at":"2027-01-02T10:27:14.459+00:00"}""", true)]
    [InlineData("""{"result":true}""", """{"result":null}""", false)]
    public void Answer_MayDifferInTimesAndSlotsOnly(string shown, string answer, bool fits) =>
        Assert.Equal(fits, new ShownCall("curl", shown).Fits(answer));

    private static bool FindsSample(DocumentBlock block) => block.Language == "sh" && Start().IsMatch(block.Text);

    private static async Task RunAsync(DocumentBlock start, IEnumerable<DocumentBlock> following)
    {
        var calls = following.Where(static block => block.Language == "console")
            .SelectMany(static block => ShownCall.ReadAll(block.Text).Select(call => (block.Place, call))).ToArray();
        Assert.NotEmpty(calls);

        await using var sample = await RunningSample.StartAsync(Start().Match(start.Text).Groups["manifest"].Value);
        await sample.Cluster.UntilUpgradeAsync(static status => status.IsFinished);
        var server = sample.Rest.Http.BaseAddress!.Authority;
        foreach (var (place, call) in calls)
        {
            var answer = await Tool.RunAsync("bash", "-c", $$"""
                cd '{{Repository.Root}}'
                curl() { command curl -s "$@"; }
                csmr() { CSMR_URL=http://{{server}} dotnet '{{Repository.OutputOf("Csmr.Cli")}}/csmr.dll' "$@"; }
                {{call.Command.Replace("localhost:8080", server, StringComparison.Ordinal)}} 2>&1
                true
                """);
            Assert.True(call.Fits(answer), $"{place}: {call}\nanswer: {answer}");
        }
    }

    [GeneratedRegex(@"^csmr-server --manifest samples/compositions/(?<manifest>\S+) --data \S+$", RegexOptions.ExplicitCapture)]
    private static partial Regex Start();
}
