using System.Net;
using System.Net.Sockets;
using System.Text;
using Csmr.Cli;

namespace Csmr.Unit.Tests.Cli;

/// <summary>What a command makes of a gateway's answer.</summary>
public sealed class GatewayAnswerTests
{
    [Theory]
    [InlineData("200 OK", """{"outcome":"done","leader":"n2"}""", ExitCode.Good)]
    [InlineData("409 Conflict", """{"title":"Refused","detail":"why","outcome":"not-done"}""", ExitCode.Bad)]
    [InlineData("503 Service Unavailable", """{"title":"Unavailable","detail":"why","outcome":"not-done"}""", ExitCode.Bad)]
    [InlineData("500 Internal Server Error", """{"title":"Fault","detail":"why","outcome":"unknown"}""", ExitCode.Unknown)]
    [InlineData("409 Conflict", """{"title":"Expired","detail":"why","outcome":"unknown"}""", ExitCode.Unknown)]
    [InlineData("504 Gateway Timeout", """{"title":"Outcome unknown","detail":"why","outcome":"unknown"}""", ExitCode.Unknown)]
    [InlineData("504 Gateway Timeout", """{"message":"of a proxy"}""", ExitCode.Unknown)]
    [InlineData("502 Bad Gateway", """{"message":"of a proxy"}""", ExitCode.Unknown)]
    [InlineData("502 Bad Gateway", """["no object"]""", ExitCode.Unknown)]
    public async Task Answer_DecidesAboutTheExitCode(string status, string body, int expected)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var served = ServeAsync(listener, $"HTTP/1.1 {status}\r\nContent-Type: application/json\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n{body}");
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = await Task.Run(() => CommandLine.Run(["move-leader", "locks", "--url", $"http://{listener.LocalEndpoint}"], output, error));

        await served;
        Assert.True(code == expected, $"{code}: {output}{error}");
    }

    [Fact]
    public async Task Keys_ThatWouldActOnTheTerminal_AreShownEscaped()
    {
        const string Group = """
            {"group":"locks","machine":"lock","configuration":0,"replicas":[],
             "moved":[{"home":"locks","from":"a\u001b[31mRED","to":"b\n\u202ec","group":"spare"}]}
            """;
        var (code, output, error, _) = await GatewayDouble.RunAsync("", [("200 OK", Group)], "groups", "locks");

        Assert.Equal((ExitCode.Good, ""), (code, error));
        Assert.Equal("locks: lock, configuration 0\nkeys of locks [a\\u001b[31mRED, b\\n\\u202ec) are in spare\n", output);
    }

    [Fact]
    public async Task Problem_TextOfTheServer_IsShownEscaped()
    {
        var (code, _, error, _) = await GatewayDouble.RunAsync("", [("409 Conflict", """{"title":"Refused","detail":"a\u0007b\nc","outcome":"not-done"}""")], "groups");

        Assert.Equal((ExitCode.Bad, "csmr: Refused: a\\u0007b\\nc\n"), (code, error));
    }

    [Theory]
    [InlineData("", "GET /v1/groups/locks HTTP/1.1")]
    [InlineData("/", "GET /v1/groups/locks HTTP/1.1")]
    [InlineData("/ops/csmr", "GET /ops/csmr/v1/groups/locks HTTP/1.1")]
    [InlineData("/ops/csmr/", "GET /ops/csmr/v1/groups/locks HTTP/1.1")]
    public async Task Url_OfAProxyWithAPath_IsKept(string path, string expected)
    {
        var (_, _, _, requests) = await GatewayDouble.RunAsync(path, [("404 Not Found", "{}")], "groups", "locks");

        Assert.StartsWith(expected, Assert.Single(requests), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Names_WithCapitals_AreTheSame()
    {
        var (_, _, _, requests) = await GatewayDouble.RunAsync("", [("404 Not Found", "{}")], "remove-replica", "Locks", "R2");

        Assert.StartsWith("DELETE /v1/groups/locks/replicas/r2 ", Assert.Single(requests), StringComparison.Ordinal);
    }

    /// <summary>Who removes replicas hears what the group can still lose.</summary>
    [Theory]
    [InlineData(1, "locks has 1 voting replica left. While it is down, calls fail. If its disk is lost, the data are lost. To add a replica: csmr add-replica locks --node NODE\n")]
    [InlineData(2, "locks has 2 voting replicas left. While one of them is down, calls fail. To add a replica: csmr add-replica locks --node NODE\n")]
    [InlineData(4, "locks has 4 voting replicas left. Calls go on while 1 of them is down.\n")]
    [InlineData(5, "locks has 5 voting replicas left. Calls go on while 2 of them are down.\n")]
    public async Task RemovedReplica_LeavesAGroupThatCanLoseLess_WhichIsSaid(int voters, string expected)
    {
        var replicas = Enumerable.Range(0, voters).Select(static id => $$"""{"replica":"r{{id}}","witness":false,"reachable":true,"role":"follower"}""").Append("""{"replica":"r9","role":"learner"}""");
        var (code, output, error, requests) = await GatewayDouble.RunAsync(
            "",
            [("200 OK", """{"outcome":"done","replica":"r2"}"""), ("200 OK", $$"""{"group":"locks","replicas":[{{string.Join(',', replicas)}}]}""")],
            "remove-replica",
            "locks",
            "r2");

        Assert.Equal((ExitCode.Good, "r2 is removed\n", expected), (code, output, error));
        Assert.StartsWith("GET /v1/groups/locks ", requests[1], StringComparison.Ordinal);
    }

    /// <summary>What answers may be a web page, another service, or a proxy.</summary>
    [Theory]
    [InlineData("200 OK", "<html>", ExitCode.Usage, "is no gateway of a cluster")]
    [InlineData("200 OK", "[]", ExitCode.Usage, "is no gateway of a cluster")]
    [InlineData("200 OK", """{"groups":3}""", ExitCode.Usage, "is no gateway of a cluster")]
    [InlineData("403 Forbidden", "<html>", ExitCode.Bad, "answers 403 Forbidden, but not in the format of a gateway")]
    [InlineData("502 Bad Gateway", "<html>", ExitCode.Usage, "answers 502 Bad Gateway, but not in the format of a gateway")]
    [InlineData("308 Permanent Redirect\r\nLocation: https://ops.example/", "", ExitCode.Usage, "redirects to https://ops.example/. Nothing was changed.")]
    [InlineData("401 Unauthorized", """{"title":"Not authenticated","detail":"send it"}""", ExitCode.Bad, "Not authenticated: set the variable CSMR_TOKEN")]
    public async Task Answer_ThatIsNotOfAGateway_IsSaidToBe(string status, string body, int expected, string complaint)
    {
        var (code, output, error, _) = await GatewayDouble.RunAsync("", [(status, body)], "groups");

        Assert.Equal((expected, ""), (code, output));
        Assert.Contains(complaint, error, StringComparison.Ordinal);
    }

    /// <summary>One address stands for several gateways; the job is known to one of them.</summary>
    [Fact]
    public async Task Job_OtherGatewaysDoNotKnowIt_IsFollowedToItsEnd()
    {
        const string Unknown = """{"type":"/problems/unknown-job","title":"Unknown job","detail":"This gateway has no job 'j 1'.","outcome":"not-done"}""";
        var (code, output, error, requests) = await GatewayDouble.RunAsync(
            "",
            [
                ("202 Accepted", """{"job":"j 1","kind":"create","checkpoint":"rng","state":"running"}"""),
                ("404 Not Found", Unknown),
                ("502 Bad Gateway", "<html>"),
                ("200 OK", """{"job":"j 1","kind":"create","checkpoint":"rng","state":"done"}"""),
                ("404 Not Found", """{"title":"Unknown checkpoint"}"""),
                ("200 OK", """{"checkpoint":"rng","groups":[{"service":"audit"},{"service":"audit"}]}"""),
            ],
            "checkpoint",
            "create",
            "--service",
            "audit",
            "rng");

        Assert.Equal((ExitCode.Good, "create rng: done\nservices: audit\n", ""), (code, output, error));
        Assert.EndsWith("""{"id":"rng","services":["audit"]}""", requests[0], StringComparison.Ordinal);
        Assert.StartsWith("GET /v1/jobs/j%201 ", requests[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Job_MayNotBeLookedAt_IsOfUnknownOutcome()
    {
        var (code, _, error, _) = await GatewayDouble.RunAsync(
            "",
            [("202 Accepted", """{"job":"j1","kind":"move","state":"running"}"""), ("403 Forbidden", """{"title":"Forbidden","detail":"no role"}""")],
            "move-keys",
            "locks",
            "--into",
            "spare");

        Assert.Equal((ExitCode.Unknown, "csmr: Forbidden: no role\ncsmr: the job may have been executed. Check the current state before you retry it.\n"), (code, error));
    }

    [Theory]
    [InlineData("200 OK", """{"status":"ready"}""", ExitCode.Good)]
    [InlineData("200 OK", "<html>", ExitCode.Bad)]
    [InlineData("503 Service Unavailable", """{"detail":"no leader"}""", ExitCode.Bad)]
    public async Task Ready_OnlyAGatewayIs(string status, string body, int expected)
    {
        var (code, _, _, requests) = await GatewayDouble.RunAsync("/csmr", [(status, body)], "ready");

        Assert.Equal(expected, code);
        Assert.StartsWith("GET /csmr/health/ready ", requests[0], StringComparison.Ordinal);
    }

    /// <summary>The request arrived, and may have been done, whatever comes of another connection.</summary>
    [Theory]
    [InlineData("remove-replica", "locks", "r2")]
    [InlineData("checkpoint", "restore", "daily")]
    public async Task GatewayIsKilledBeforeItAnswers_IsOfUnknownOutcome(params string[] command)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var url = $"http://{listener.LocalEndpoint}";
        var killed = KillAsync(listener);
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = await Task.Run(() => CommandLine.Run([.. command, "--url", url], output, error));

        await killed;
        Assert.True(code == ExitCode.Unknown, $"{code}: {output}{error}");
    }

    private static async Task KillAsync(TcpListener listener)
    {
        using var client = await listener.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
        await ReadUntilAsync(client.GetStream(), "\r\n\r\n");
        listener.Stop();
    }

    private static async Task ServeAsync(TcpListener listener, string answer)
    {
        using var client = await listener.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
        var stream = client.GetStream();
        await ReadUntilAsync(stream, "{}");
        await stream.WriteAsync(Encoding.ASCII.GetBytes(answer), TestContext.Current.CancellationToken);
    }

    private static async Task ReadUntilAsync(NetworkStream stream, string end)
    {
        var request = new StringBuilder();
        var buffer = new byte[4096];
        while (!request.ToString().EndsWith(end, StringComparison.Ordinal))
        {
            request.Append(Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer, TestContext.Current.CancellationToken)));
        }
    }
}
