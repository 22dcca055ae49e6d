using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Members;

/// <summary>What an operator is told about a cluster that cannot do what is asked.</summary>
[Trait("Long", "system")]
public sealed class RefusalTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: refusals}
        nodes: [n1, n2, n3]
        services:
          single: {machine: kv, f: 0}
          locks: {machine: lock}
        expose: [single, locks]
        """;

    [Fact]
    public async Task Refusals_NameTheCause_AndAnOutageIsNoUpgrade()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest));
        var admin = cluster.ServicesOf("gateway").GetRequiredService<IClusterAdmin>();
        var (single, stop) = (new GroupId("single"), TestContext.Current.CancellationToken);
        var last = await admin.ChangeAsync(single, new MemberChange(Node: null, IsWitness: false, Removed: 0), stop);
        Assert.StartsWith("r0 is the last replica", last.Reason, StringComparison.Ordinal);
        Assert.Equal("There is no node n9. The composition has n1, n2, n3.", (await admin.HandOverAsync(single, "n9", stop)).Reason);

        // The locks lose their majority, and then the other group loses its only replica.
        await cluster.UntilUpgradeAsync(static status => status.IsFinished);
        await cluster.UntilEqualAsync("locks", 3);
        var home = await cluster.LeaderAsync("single");
        await Task.WhenAll(Plans.Nodes.Where(node => node != home).Select(cluster.StopSiloAsync));
        await Until.TrueAsync(async () => (await cluster.View.GetStatusAsync(stop)).Groups.Any(static group => group.Leader is null), "the locks have no leader");
        var leaderless = await cluster.Upgrade.GetStatusAsync(stop);
        Assert.Equal((true, true, Levels.Newest), (leaderless.IsKnown, leaderless.IsFinished, leaderless.Level));
        await cluster.StopSiloAsync(home);
        Assert.False((await cluster.Upgrade.GetStatusAsync(stop)).IsKnown);
    }
}
