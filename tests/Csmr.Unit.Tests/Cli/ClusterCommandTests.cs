using Csmr.Cli;

namespace Csmr.Unit.Tests.Cli;

/// <summary>The commands that an operator runs before nodes go, and during an upgrade.</summary>
public sealed class ClusterCommandTests
{
    private static readonly (string, string) Cluster = ("200 OK", """{"nodes":["n1","n2","n3"]}""");

    [Theory]
    [InlineData("\"n1\"", "n3", ExitCode.Good, "n3 has no replicas\n")]
    [InlineData("\"n1\"", "n3,N2", ExitCode.Bad, "n2 has a replica of store: csmr remove-replica store r4\n")]
    [InlineData("\"n1\"", "n9 --allow-unknown", ExitCode.Good, "n9 has no replicas\n")]
    [InlineData("null", "n3", ExitCode.Bad, "store has no leader, so its replicas are not known for sure: see csmr groups store\n")]
    public async Task VerifyEmpty_PassesOnlyIfNoGroupCanHaveAReplicaThere(string leader, string nodes, int exitCode, string expected)
    {
        var groups = $$"""{"groups":[{"group":"store","leader":{{leader}},"replicas":[{"replica":"r0","node":"n1"},{"replica":"r4","node":"n2"}]}]}""";
        var (code, output, _, _) = await GatewayDouble.RunAsync("", [Cluster, ("200 OK", groups)], ["verify-empty", .. nodes.Split(' ')]);

        Assert.Equal((exitCode, expected), (code, output));
    }

    [Fact]
    public async Task Groups_NamesTheLostGroup_AndTheCallThatWaitsForIt()
    {
        const string Groups = """
            {"groups": [
              {"group": "cache", "lost": true, "trouble": "The group is lost.", "replicas": []},
              {"group": "orders", "replicas": [],
               "stuck": {"requestId": "ab-1", "operation": "orders.add", "ageMs": 4200, "waitsFor": "cache"}}
            ]}
            """;
        var (_, output, _, _) = await GatewayDouble.RunAsync("", [("200 OK", Groups)], "groups");

        Assert.Contains("cache: The group is lost.\n", output, StringComparison.Ordinal);
        Assert.Contains("orders: Call ab-1 (orders.add) has waited 4 s for group 'cache'", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task VerifyEmpty_OfAMisspeltNode_IsRefused()
    {
        var (code, _, error, _) = await GatewayDouble.RunAsync("", [Cluster], "verify-empty", "m3");

        Assert.Equal((ExitCode.Usage, "csmr: the composition has no node 'm3'; it has n1, n2, n3\n"), (code, error));
    }

    [Theory]
    [InlineData("status")]
    [InlineData("finish")]
    public async Task Upgrade_AtAGatewayOfTheFirstRelease_SaysSo(string command)
    {
        const string Problem = """{"title":"Unknown operation","detail":"The composition has no operation 'upgrade'.","code":"unknown-operation"}""";
        var (code, _, error, _) = await GatewayDouble.RunAsync("", [("404 Not Found", Problem)], "upgrade", command);

        Assert.Equal(ExitCode.Bad, code);
        Assert.Contains("runs the first release", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task UpgradeStatus_WhileGroupsDoNotAnswer_NamesNoLevel()
    {
        const string Status = """{"level":6,"newest":8,"isFinished":false,"isKnown":false,"obstacles":["n1 does not run"],"groups":[]}""";
        var (_, output, _, _) = await GatewayDouble.RunAsync("", [("200 OK", Status)], "upgrade", "status");

        Assert.Equal("the level is not known, because some groups do not answer\nobstacle: n1 does not run\n", output);
    }

    /// <summary>The gateway is of a later release: it has a member that this program does not know.</summary>
    [Fact]
    public async Task UpgradeStatus_OfAnotherRelease_IsRead_AndItsJsonIsPrintedWhole()
    {
        const string Status = """{"level":7,"newest":9,"isFinished":false,"isKnown":true,"later":{"a":[1]},"obstacles":[],"groups":[]}""";
        var (_, text, _, _) = await GatewayDouble.RunAsync("", [("200 OK", Status)], "upgrade", "status");
        var (_, json, _, _) = await GatewayDouble.RunAsync("", [("200 OK", Status)], "upgrade", "status", "--json");

        Assert.Equal(("level 7, 9 is possible\nto finish the upgrade: csmr upgrade finish\n", $"{Status}\n"), (text, json));
    }
}
