using System.Text.Json;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests;

/// <summary>The real program in a network of its own, as a container has it.</summary>
[Trait("Long", "system")]
public sealed class OwnNetworkTests
{
    private const string Address = "fd00::7";

    /// <summary>There is no IPv4, not even on loopback. The server finds its address by itself, and whoever collects its log reads every line.</summary>
    [Fact]
    public async Task Server_WithIPv6Alone_ServesAndLogsEveryLineAsJson()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "a network namespace needs root");
        using var data = new TemporaryDirectory();
        var network = new Place
        {
            Wrapper = ["unshare", "--net", "sh", "-c", $"ip link set lo up && ip address delete 127.0.0.1/8 dev lo && ip address add {Address}/128 dev lo nodad && exec \"$0\" \"$@\""],
        };
        await using var server = ServerProcess.Start(
            null, network, null, "--data", data.Path, "--advertise", "auto", "--urls", $"http://[{Address}]:8080", "--log-format", "json",
            "--open", "rest,servers");
        string[] get = ["nsenter", $"--net=/proc/{server.Id}/ns/net", "curl", "--silent", "--fail", "--globoff", "--max-time", "10"];
        var isReady = await Wait.UntilAsync(
            TimeSpan.FromMinutes(2),
            async () => !server.HasExited && await SucceedsAsync([.. get, $"http://[{Address}]:8080/health/ready"]),
            TestContext.Current.CancellationToken);
        Assert.True(isReady, server.Output);
        Assert.Equal(0, await server.TerminateAsync());

        var messages = server.Output.Split('\n').Where(static line => line.Length > 0).Select(MessageOf).ToArray();
        Assert.Contains(messages, static message => message.StartsWith($"server gateway: {Address}:", StringComparison.Ordinal));
        Assert.Contains("Stopping ...", messages);
    }

    [Theory]
    [InlineData("--manifest", "/nowhere.yaml")]
    [InlineData("--nothing", "at all")]
    public async Task Server_ThatCannotStart_SaysSoAsJson(string flag, string value)
    {
        await using var server = ServerProcess.Start(null, "--log-format", "json", flag, value);
        Assert.Equal(2, await server.WaitForExitAsync(TimeSpan.FromMinutes(1)));

        // The test run's own variables are told of besides.
        var messages = server.Output.Split('\n').Select(MessageOf).ToArray();
        var reason = Assert.Single(messages, static message => !message.StartsWith("These environment variables", StringComparison.Ordinal));
        Assert.Contains(flag == "--nothing" ? flag : value, reason, StringComparison.Ordinal);
    }

    private static string MessageOf(string line)
    {
        const string Errors = "stderr: "; // the harness's own
        using var json = JsonDocument.Parse(line.StartsWith(Errors, StringComparison.Ordinal) ? line[Errors.Length..] : line);
        Assert.True(json.RootElement.GetProperty("Timestamp").GetDateTimeOffset() > default(DateTimeOffset));
        return json.RootElement.GetProperty("Message").GetString()!;
    }

    private static async Task<bool> SucceedsAsync(string[] command)
    {
        await using var process = OwnedProcess.Start(command);
        return await process.WaitForExitAsync(TimeSpan.FromMinutes(1)) == 0;
    }
}
