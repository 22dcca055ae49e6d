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

    [Fact]
    public async Task DateFormat_WithMinutesForTheMonth_IsRefused()
    {
        var (code, _, error, _) = await ImportAsync("", [], "--date-format", "dd/mm/yyyy");

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("M for the month", error, StringComparison.Ordinal);
    }

    private async Task<(int Code, string Output, string Error, IReadOnlyList<string> Requests)> ImportAsync(
        string line, (string, string)[] answers, params string[] options)
    {
        var file = _place.Sub("rows.jsonl");
        await File.WriteAllTextAsync(file, line, TestContext.Current.CancellationToken);
        return await GatewayDouble.RunAsync("", answers, ["import", "store", file, .. options]);
    }
}
