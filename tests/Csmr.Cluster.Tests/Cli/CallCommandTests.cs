using System.Text;
using Csmr.Cli;
using Csmr.Cluster.Tests.UseCases;
using Csmr.Harness;

namespace Csmr.Cluster.Tests.Cli;

/// <summary>The command <c>csmr</c> calls a running cluster (<c>docs/use/cli.md</c>).</summary>
public sealed class CallCommandTests(CallCommandTests.Sample sample) : IClassFixture<CallCommandTests.Sample>
{
    private const string Text = "two lines,\n\tand \u001b[31mred";

    [Fact]
    public async Task Value_IsStored_ReadAndRemoved()
    {
        Assert.Matches("^version [0-9]+\n$", await DoneAsync("put", "@apple", """{"colour": "grün"}"""));
        Assert.Equal("{\"colour\":\"grün\"}\n", await DoneAsync("get", "@apple"));
        Assert.Equal("deleted\n", await DoneAsync("delete", "@apple"));
        Assert.Equal((ExitCode.Bad, "", "csmr: the key '@apple' does not exist\n"), await RunAsync("get", "@apple"));
    }

    [Fact]
    public async Task Text_OfAFile_ComesBackUnchanged()
    {
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Sub("text"), $"{Text}\n", TestContext.Current.CancellationToken);
        await DoneAsync("put", "text", $"@{folder.Sub("text")}");

        Assert.Equal($"{Text}\n", await DoneAsync("get", "text"));
    }

    [Fact]
    public async Task Command_WithTheSameKey_IsExecutedOnce()
    {
        var first = await DoneAsync("put", "once", "1", "--key", "order 7");
        await DoneAsync("put", "once", "2");

        Assert.Equal(first, await DoneAsync("put", "once", "1", "--key", "order 7"));
        Assert.Equal("2\n", await DoneAsync("get", "once"));
    }

    [Fact]
    public async Task Transaction_OneStepSaysNo_ChangesNothing()
    {
        await DoneAsync("put", "kept", "1");
        var (code, output, error) = await RunAsync("transaction", "put", "key=kept", "value=2", "and", "delete", "key=missing");

        Assert.Equal((ExitCode.Bad, ""), (code, output));
        Assert.Equal(
            "csmr: Refused: Step 'delete' does not meet its condition $delete.ok. "
            + "Step 'delete' answered {\"result\":false,\"version\":null}.\n",
            error);
        Assert.Equal("1\n", await DoneAsync("get", "kept"));
        Assert.StartsWith("put     {\"result\":true,", await DoneAsync("transaction", "--allow-no", "put", "key=kept", "value=$in.x", "and", "delete", "key=missing"), StringComparison.Ordinal);
        Assert.Equal("$in.x\n", await DoneAsync("get", "kept"));
    }

    [Fact]
    public async Task Wait_EndsWhenTheKeyExists()
    {
        var waiting = DoneAsync("get", "later", "--wait", "--timeout", "60");
        await DoneAsync("put", "later", "5");

        Assert.Equal("5\n", await waiting);
    }

    [Fact]
    public async Task Operations_AndTheirArguments_AreProposed()
    {
        Assert.Equal("put\tSets the value of a key and appends an entry to the audit log.\n", (await RunAsync("complete", $"csmr call --url {sample.Url} pu")).Output);
        Assert.Equal(["keepTtl=", "key=", "ttlSeconds=", "value="], (await RunAsync("complete", $"csmr call --url {sample.Url} put ")).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Split('\t')[0]));
        Assert.Contains("  put(key, value, ttlSeconds?, keepTtl?)  ", await DoneAsync("operations"), StringComparison.Ordinal);
    }

    private async Task<string> DoneAsync(params string[] command)
    {
        var (code, output, error) = await RunAsync(command);
        Assert.True(code == ExitCode.Good, $"{code}: {output}{error}");
        return output;
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] command) => Task.Run(() =>
    {
        var (output, error) = (new StringWriter(new StringBuilder()), new StringWriter(new StringBuilder()));
        string[] all = command[0] == "complete" ? command : [.. command, "--url", sample.Url];
        return (CommandLine.Run(all, output, error), output.ToString(), error.ToString());
    });

    /// <summary>The sample that the server runs by default.</summary>
    public sealed class Sample : IAsyncLifetime
    {
        private RunningSample _running = null!;

        internal string Url => _running.Rest.Http.BaseAddress!.AbsoluteUri;

        public async ValueTask InitializeAsync() => _running = await RunningSample.StartAsync("audited-store.yaml");

        public async ValueTask DisposeAsync() => await _running.DisposeAsync();
    }
}
