using System.Text.Json;
using Csmr.Cli;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Upkeep;
using Csmr.Grains.Routing;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>What users see of lanes. The tests of snapshots, members, checkpoints and upgrades have cases with lanes too.</summary>
[Trait("Long", "silos")]
public sealed class LaneTests
{
    private static readonly GroupId Kv = new("kv");

    [Fact]
    public async Task Lanes_AreSpread_ShownToOperators_AndEachReadSeesTheLastWrite()
    {
        using var log = new LogLines();
        await using var cluster = await SiloCluster.StartForFailoverAsync(
            Plans.Store(lanes: 3), silo => silo.ConfigureLogging(logging => logging.AddProvider(log)));
        await using var rest = await RestHost.OverAsync(cluster);
        await Until.TrueAsync(
            async () => (await cluster.View.GetGroupAsync(Kv))!.FindLaneLeaders(3).Order().SequenceEqual(Plans.Nodes),
            "each node leads a lane");

        await rest.RequireAsync(ExitCode.Good, @"(?m)^kv .* lanes led by n\d, n\d, n\d$", "groups");
        await rest.RequireAsync(ExitCode.Good, @"^kv: kv, configuration \d+, lanes led by n\d, n\d, n\d\n", "groups", "kv");
        await rest.RequireAsync(ExitCode.Good, @"follower, leads lane 3, committed", "groups", "kv");
        await Until.TrueAsync(() => log.Messages.Any(static line => line.GetValueOrDefault("Lane") is 3), "lane 3 is in the log");

        // The server of each replica writes through its own lane.
        for (var value = 0; value < 90; value++)
        {
            var arguments = JsonSerializer.SerializeToUtf8Bytes(new { key = "a", value });
            var put = new InvocationRequest { Operation = "put", Arguments = arguments };
            var writer = cluster.ServicesOf(Plans.Nodes[value % 3]).GetRequiredService<IInvoker>();
            Assert.Equal(CallStatus.Done, (await writer.InvokeAsync(put)).Status);
            var read = await cluster.CallAsync("get", """{"key": "a"}""");
            Assert.Equal(value, JsonElement.Parse(read.Body).GetProperty("result").GetInt32());
        }
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(1, 2)]
    public async Task Manifest_WithOtherLanes_IsRefused_AndTheDataStay(int before, int after)
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store(lanes: before));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Status);
        var kept = Path.Combine(cluster.DirectoryOf("n3"), "groups.json");
        await Until.TrueAsync(
            () => File.Exists(kept) && File.ReadAllText(kept).Contains("\"kv\"", StringComparison.Ordinal), "n3 has noted kv");
        await cluster.StopSiloAsync("n3");

        var changed = cluster.SettingsOf("n3") with { Plan = Plans.Store(lanes: after) };
        var refused = Assert.Throws<StartException>(() => SiloNode.Open(changed));

        Assert.Contains($"lanes {before}, but now has {after}", refused.Message, StringComparison.Ordinal);
        await cluster.StartSiloAsync("n3");
        await cluster.UntilEqualAsync("kv", 3);
    }
}
