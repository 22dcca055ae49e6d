using System.Diagnostics;
using Csmr.Cli;
using Csmr.Cli.Commands;
using Csmr.Harness;

namespace Csmr.Unit.Tests.Cli;

/// <summary>The ways in which a command gets the address of its gateway, and its key.</summary>
public sealed class AddressTests
{
    private static readonly (string, string) Empty = ("200 OK", """{"groups":[],"checkpoints":[]}""");

    [Theory]
    [InlineData("--url URL groups", "GET /v1/groups ")]
    [InlineData("--url=URL groups", "GET /v1/groups ")]
    [InlineData("--url URL checkpoint list", "GET /v1/checkpoints ")]
    [InlineData("checkpoint --url URL list", "GET /v1/checkpoints ")]
    [InlineData("--url URL/alias groups --url URL/own", "GET /own/v1/groups ")]
    public async Task Option_BeforeTheCommand_Counts(string line, string request)
    {
        var (code, _, error, requests) = await GatewayDouble.ServeAsync(
            [Empty], (url, output, errors) => Task.Run(() => CommandLine.Run(line.Replace("URL", url, StringComparison.Ordinal).Split(' '), output, errors)));

        Assert.Equal((ExitCode.Good, ""), (code, error));
        Assert.StartsWith(request, requests[0], StringComparison.Ordinal);
    }

    /// <summary>An alias puts it before every command.</summary>
    [Fact]
    public void Option_BeforeACommandWithoutACluster_IsIgnored() =>
        Assert.Equal(ExitCode.Good, CommandLine.Run(["--url", "http://127.0.0.1:1", "new-key"], TextWriter.Null, TextWriter.Null));

    [Theory]
    [InlineData("\"URL/variable\"\r", "groups", "GET /variable/v1/groups ")]
    [InlineData("no address", "groups --url URL", "GET /v1/groups ")]
    public async Task Variable_IsTheDefault(string variable, string line, string request)
    {
        var (code, _, error, requests) = await GatewayDouble.ServeAsync([Empty], (url, _, errors) => StartAsync(
            variable.Replace("URL", url, StringComparison.Ordinal), line.Replace("URL", url, StringComparison.Ordinal), errors));

        Assert.Equal((ExitCode.Good, ""), (code, error));
        Assert.StartsWith(request, requests[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Variable_WithoutAScheme_IsNamedInTheError()
    {
        using var error = new StringWriter();
        Assert.Equal(ExitCode.Usage, await StartAsync("127.0.0.1:1", "groups", error));
        Assert.StartsWith("CSMR_URL '127.0.0.1:1' is no address of a gateway", error.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("csmr call --url ")]
    [InlineData("csmr call --url htt")]
    [InlineData("csmr operations --url ")]
    [InlineData("csmr transaction --url ")]
    [InlineData("csmr --url ")]
    public void Completion_OfAnAddress_HasNoWords(string line)
    {
        using var output = new StringWriter();
        Assert.Equal((ExitCode.Good, ""), (CommandLine.Run(["complete", line], output, output), output.ToString()));
    }

    [Theory]
    [InlineData("csmr call --url nonsense ")]
    [InlineData("csmr call --url= ")]
    [InlineData("csmr --url nonsense call ")]
    [InlineData("csmr call --url nonsense --timeout ")]
    [InlineData("csmr call --url nonsense --timeout x put ")]
    [InlineData("csmr call --url nonsense . ")]
    [InlineData("csmr operations --url nonsense . ")]
    [InlineData("csmr transaction --url nonsense . ")]
    public void Completion_OfALineWithErrors_EndsWell(string line) => Assert.Equal(ExitCode.Good, CommandLine.Run(["complete", line], TextWriter.Null, TextWriter.Null));

    [Fact]
    public async Task Key_InAFile_IsRead()
    {
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Sub("key"), "csmr_abc\n", TestContext.Current.CancellationToken);

        Assert.Equal("csmr_abc", GatewayKey.Find(name => name == GatewayKey.FileVariable ? folder.Sub("key") : null, out _)?.Parameter);
        Assert.Null(GatewayKey.Find(name => name == GatewayKey.FileVariable ? folder.Sub("none") : null, out var problem));
        Assert.StartsWith("CSMR_TOKEN_FILE cannot be used", problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connection_ThatEndsWithoutAnAnswer_MayNeedTls() =>
        Assert.Contains("its address begins with https://", (await GatewayDouble.RunAsync("", [("", "")], "move-leader", "early")).Error, StringComparison.Ordinal);

    private static async Task<int> StartAsync(string variable, string line, TextWriter errors)
    {
        var start = new ProcessStartInfo(Path.Combine(Repository.OutputOf("Csmr.Cli"), "csmr"), line.Split(' ')) { RedirectStandardError = true, UseShellExecute = false };
        start.Environment[GatewayAddress.Variable] = variable;
        using var process = Process.Start(start)!;
        await errors.WriteAsync(await process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken));
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return process.ExitCode;
    }
}
