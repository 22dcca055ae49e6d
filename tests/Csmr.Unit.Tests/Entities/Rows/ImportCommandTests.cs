using Csmr.Administration.Status;
using Csmr.Cli;
using Csmr.Harness;
using Csmr.TestKit;
using Csmr.Unit.Tests.Cli;

namespace Csmr.Unit.Tests.Entities.Rows;

/// <summary>What <c>csmr import</c> sends, and what it makes of the answers.</summary>
public sealed class ImportCommandTests : IDisposable
{
    private static readonly (string, string) Columns = ("200 OK", """{"service":"store","columns":null}""");

    private static readonly (string, string) Stored = ("200 OK", """{"bad":[]}""");

    private readonly TemporaryDirectory _place = new();

    public void Dispose() => _place.Dispose();

    [Fact]
    public async Task Rows_ThatWereSentBeforeANewBuild_AreNotReplacedTwice_AndAreNotBad()
    {
        var reused = ("422 Unprocessable Entity", """{"title":"Idempotency key reused","outcome":"not-done"}""");
        var exists = ("200 OK", $$"""{"bad":[{"row":0,"reason":"{{BadRow.Exists}}"}]}""");

        var (code, output, error, requests) = await ImportAsync("""{"key":"a","value":1}""", [Columns, reused, exists], "--replace");

        Assert.Equal((ExitCode.Good, "1 row imported"), (code, output.Trim()));
        Assert.Contains("were sent before the class has changed", error, StringComparison.Ordinal);
        Assert.Equal([false, true, false], requests.Select(static one => one.Contains("\"replace\":true", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("""{"key":"a","old":1,"name":"x"}""")]
    [InlineData("""{"key":"a","value":{"old":1,"name":"x"}}""")]
    public async Task Member_ThatIsSkipped_IsNotSent(string line)
    {
        var (_, _, _, requests) = await ImportAsync(line, [Columns, ("200 OK", """{"bad":[]}""")], "--skip-columns", "Old");

        Assert.EndsWith("""{"rows":[{"key":"a","value":{"name":"x"}}]}""", requests[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--date-format", "dd/mm/yyyy", "M for the month")]
    [InlineData("--date-format", "M/d/yy", "--first-year 1950")]
    [InlineData("--separator", ";;", "one sign of ASCII")]
    public async Task Option_ThatIsUnclear_IsRefused(string option, string value, string problem)
    {
        var (code, _, error, _) = await ImportAsync("", [], option, value);

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains(problem, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task File_WithAnAmbiguousLastRow_SendsNoRow()
    {
        var (code, _, error, requests) = await ImportAsync(MakeRows(2500) + """{"key":"r1 ","a":1}""", [Columns]);

        Assert.Equal((ExitCode.Usage, 1), (code, requests.Count));
        Assert.Contains("rows.jsonl:2501: 'r1 ' in column 'key' has a space at an end", error, StringComparison.Ordinal);
        Assert.False(File.Exists(_place.Sub("rows.jsonl.progress")));
    }

    [Theory]
    [InlineData(1, new[] { 250, 250, 250, 250, 100 })]
    [InlineData(3, new[] { 750, 350 })]
    [InlineData(64, new[] { 1000, 100 })]
    public async Task Requests_HaveFewRows_ForEachPartition(int partitions, int[] sizes)
    {
        var answers = sizes.Select(static _ => Stored).Prepend(DescribeStore(partitions));

        var (code, _, _, requests) = await ImportAsync(MakeRows(1100), [.. answers]);

        Assert.Equal(ExitCode.Good, code);
        Assert.Equal(sizes, requests.Skip(1).Select(CountRows));
    }

    [Fact]
    public async Task Import_ThatIsResumedWithMorePartitions_RepeatsItsOpenRequest()
    {
        var refusal = ("403 Forbidden", """{"title":"Forbidden","outcome":"not-done"}""");
        var file = _place.Sub("rows.jsonl");
        await File.WriteAllTextAsync(file, MakeRows(600), TestContext.Current.CancellationToken);

        var (code, _, _, requests) = await GatewayDouble.ServeAsync(
            [DescribeStore(1), Stored, refusal, DescribeStore(4), Stored, Stored],
            (url, output, error) => Task.Run(() =>
            {
                string[] command = ["import", "store", file, "--url", url];
                CommandLine.Run(command, output, error, isTerminal: false, static () => Stream.Null);
                return CommandLine.Run(command, output, error, isTerminal: false, static () => Stream.Null);
            }));

        Assert.Equal(ExitCode.Good, code);
        Assert.Equal([0, 250, 250, 0, 250, 100], requests.Select(CountRows));
        Assert.Equal(requests[2], requests[4]);
    }

    [Fact]
    public async Task Gateway_ThatTellsNoTypes_IsNamedAsTooOld()
    {
        var columns = ("200 OK", """{"service":"store","columns":[{"name":"a","kind":"text","isNullable":false}]}""");

        var (code, _, error, _) = await ImportAsync("""{"key":"k","a":"8"}""", [columns]);

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("Upgrade the servers, or import with csmr 1.3.0", error, StringComparison.Ordinal);
    }

    private static (string, string) DescribeStore(int partitions) =>
        ("200 OK", $$"""{"service":"store","columns":null,"partitions":{{partitions}}}""");

    private static string MakeRows(int count) =>
        string.Concat(Enumerable.Range(0, count).Select(static row => $"{{\"key\":\"k{row}\",\"a\":1}}\n"));

    private static int CountRows(string request) => request.AsSpan().Count("{\"key\":");

    private async Task<(int Code, string Output, string Error, IReadOnlyList<string> Requests)> ImportAsync(
        string line, (string, string)[] answers, params string[] options)
    {
        var file = _place.Sub("rows.jsonl");
        await File.WriteAllTextAsync(file, line, TestContext.Current.CancellationToken);
        return await GatewayDouble.RunAsync("", answers, ["import", "store", file, .. options]);
    }
}
