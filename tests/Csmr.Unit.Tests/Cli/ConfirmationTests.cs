using System.Text;
using Csmr.Cli;
using Csmr.Harness;

namespace Csmr.Unit.Tests.Cli;

/// <summary>Commands that destroy something ask a person at a terminal, and never a script.</summary>
public sealed class ConfirmationTests
{
    private const string Question = "Go on? [y/N]";

    private static readonly (string, string) Refusal = ("409 Conflict", """{"title":"Refused","detail":"for the test","outcome":"not-done"}""");

    public static TheoryData<string, string> Commands => new()
    {
        { "checkpoint restore one", "Checkpoint one replaces the data of all its services at http://127.0.0.1:" },
        { "checkpoint restore one --service early=late", "replaces the data of late at" },
        { "checkpoint delete one", "This deletes checkpoint one at" },
        { "upgrade finish", "cannot run the older version" },
        { "move-keys early --into late", "This moves all keys of early into late" },
    };

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task Command_AtATerminal_IsSentOnlyAfterAYes(string command, string loss)
    {
        foreach (var no in new[] { "n\n", "\n", "", "yesterday\n" })
        {
            var (code, output, error, _) = await RunAsync([], isTerminal: true, no, command);
            Assert.Equal((ExitCode.Bad, ""), (code, output));
            Assert.Contains(loss, error, StringComparison.Ordinal);
            Assert.EndsWith($"{Question} csmr: nothing was changed. --yes skips the question.\n", error, StringComparison.Ordinal);
        }

        foreach (var yes in new[] { "y\n", " YES\r\n" })
        {
            Assert.EndsWith($"{Question} csmr: Refused: for the test\n", (await RunAsync([Refusal], isTerminal: true, yes, command)).Error, StringComparison.Ordinal);
        }

        Assert.Equal("csmr: Refused: for the test\n", (await RunAsync([Refusal], isTerminal: true, "n\n", $"{command} --yes")).Error);
        Assert.Equal("csmr: Refused: for the test\n", (await RunAsync([Refusal], isTerminal: false, "n\n", command)).Error);
    }

    [Theory]
    [InlineData("move-keys early --into early")]
    [InlineData("move-keys early --into late --to g")]
    [InlineData("checkpoint verify one")]
    public async Task Command_ThatDestroysNothing_DoesNotAsk(string command) =>
        Assert.Equal("csmr: Refused: for the test\n", (await RunAsync([Refusal], isTerminal: true, "n\n", command)).Error);

    [Fact]
    public async Task RemoveReplica_AtATerminal_WarnsBeforeIt()
    {
        const string Group = """{"group":"early","replicas":[{"replica":"r1","node":"n3","role":"leader"},{"replica":"r2","node":"n1","role":"follower"}]}""";
        var (code, _, error, requests) = await RunAsync([("200 OK", Group)], isTerminal: true, "n\n", "remove-replica early r1");

        Assert.Equal(ExitCode.Bad, code);
        Assert.StartsWith("GET ", Assert.Single(requests), StringComparison.Ordinal);
        Assert.Contains("It is on n3. The group then has 1 voting replica left. While it is down, calls fail.", error, StringComparison.Ordinal);
        Assert.StartsWith("DELETE ", (await RunAsync([("200 OK", Group), Refusal], isTerminal: true, "y\n", "remove-replica early r1")).Requests[1], StringComparison.Ordinal);
        Assert.StartsWith("DELETE ", (await RunAsync([Refusal], isTerminal: true, "", "remove-replica early r1 -y")).Requests[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("my notes", "y\n", ExitCode.Usage, "exists and is no checkpoint")]
    [InlineData("CSMRCKPT and more", "n\n", ExitCode.Bad, "This replaces the checkpoint in")]
    public async Task Download_OverAFile_LeavesItAtATerminal(string content, string typed, int exitCode, string message)
    {
        using var folder = new TemporaryDirectory();
        var file = folder.Sub("keep.txt");
        await File.WriteAllTextAsync(file, content, TestContext.Current.CancellationToken);
        var (code, _, error, _) = await RunAsync([], isTerminal: true, typed, $"checkpoint download one {file}");

        Assert.Equal((exitCode, content), (code, await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken)));
        Assert.Contains(message, error, StringComparison.Ordinal);
        Assert.Single((await RunAsync([Refusal], isTerminal: true, "", $"checkpoint download one {file} --yes")).Requests);
    }

    [Fact]
    public async Task Restore_WithSaveFirst_NamesTheSavedState()
    {
        const string Job = """{"job":"j","kind":"restore","checkpoint":"one","state":"done","savedAs":"before-restore-1"}""";
        var (_, output, _, requests) = await RunAsync([("202 Accepted", Job)], isTerminal: false, "", "checkpoint restore one --save-first");

        Assert.EndsWith("""{"saveFirst":true}""", requests[0], StringComparison.Ordinal);
        Assert.Equal("restore one: done\nthe state before it is in checkpoint before-restore-1\n", output);
    }

    private static Task<(int Code, string Output, string Error, IReadOnlyList<string> Requests)> RunAsync(
        (string, string)[] answers, bool isTerminal, string typed, string command) =>
        GatewayDouble.RunAsync("", answers, isTerminal, Encoding.UTF8.GetBytes(typed), command.Split(' '));
}
