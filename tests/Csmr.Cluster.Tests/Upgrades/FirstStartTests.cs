using Csmr.Client;
using Csmr.Cluster.Tests.Atomic;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Upgrades;

/// <summary>A new cluster is raised at once, also if its first start was cut short. No other cluster is (V11).</summary>
[Trait("Long", "system")]
public sealed class FirstStartTests
{
    [Fact]
    public async Task Cluster_WhoseFirstStartWasCutShort_HasAllOperationsWhenItIsReady()
    {
        // Without the third node, no silo agrees to a level.
        await using var cluster = await SiloCluster.StartSomeAsync(SamplePlan.OfText(UndoneCallTests.Manifest), "n1", "n2");
        await Task.WhenAll(cluster.StopSiloAsync("n1"), cluster.StopSiloAsync("n2"));

        await Task.WhenAll(cluster.Plan.Nodes.Append("gateway").Select(cluster.StartSiloAsync));
        await cluster.UntilReadyAsync();

        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "anna", "value": 1000}""")).Status);
        var transfer = await cluster.CallAsync("transfer", """{"from": "anna", "to": "carl", "amount": 300}""");
        Assert.True(transfer.Status == CallStatus.Done, transfer.Message);
    }

    /// <summary>Else the cluster would count as new when all its disks have been replaced.</summary>
    [Fact]
    public async Task EmptyDisk_ThatJoinsOldNodes_IsNotNew_AlsoAfterARestart()
    {
        await using var cluster = await SiloCluster.StartSomeAsync(Plans.Store(), "n1");
        LevelOf(cluster, "n1").NoteOldCluster();

        await cluster.StartSiloAsync("n2");
        await Until.TrueAsync(() => !LevelOf(cluster, "n2").IsNew, "n2 has asked n1");

        await Task.WhenAll(cluster.StopSiloAsync("n1"), cluster.StopSiloAsync("n2"));
        await cluster.StartSiloAsync("n2");
        Assert.False(LevelOf(cluster, "n2").IsNew);
    }

    private static ISiloLevel LevelOf(SiloCluster cluster, string node) => cluster.ServicesOf(node).GetRequiredService<ISiloLevel>();
}
