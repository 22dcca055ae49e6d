using System.Text.Json;
using Csmr.Client;
using Csmr.Grains.Hosting;
using Csmr.Grains.Silos;
using Csmr.Hosting.Silos;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Cluster.Tests.Upgrades;

/// <summary>A server with replicas keeps its level in its data directory (V9).</summary>
public sealed class DirectoryLevelTests
{
    /// <summary>Each pod of the chart has <c>--urls</c>.</summary>
    [Fact]
    public async Task ReplicaWithHttp_KeepsItsLevelInItsDirectory()
    {
        await using var cluster = await SiloCluster.StartSomeAsync(Plans.Store());
        var settings = cluster.SettingsOf("n1") with { Urls = "http://127.0.0.1:0" };
        await using (var node = SiloNode.Open(settings))
        {
            Assert.True(LevelOf(node).IsNew);
            LevelOf(node).Raise(SiloLevel.First with { Level = Levels.Newest });
        }

        Assert.Contains($"level {Levels.Newest}", IdentityOf(cluster, "n1"));
        await using var again = SiloNode.Open(settings);
        Assert.Equal((Levels.Newest, false), (LevelOf(again).Current.Level, LevelOf(again).IsNew));
    }

    [Fact]
    public void Level_AskedForBeforeItsJournalIsOpen_IsAnError()
    {
        var ports = new ReplicaPorts(Plans.Store(), _ => throw new NotSupportedException(), _ => throw new NotSupportedException())
        {
            Level = static () => null,
        };
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.UseOrleans(silo => silo.UseLocalhostClustering().AddCsmrReplicas(ports));
        using var host = builder.Build();

        var error = Assert.Throws<InvalidOperationException>(host.Services.GetRequiredService<ISiloLevel>);
        Assert.Contains("Open the journal", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Replicas of release 964f2bb with <c>--urls</c> leave such directories. No server remembers the level.</summary>
    [Fact]
    public async Task DirectoryWithoutALevel_GetsThatOfItsGroups_AndTheUpgradeWaits()
    {
        const int Released = Levels.Floor;
        var isReleased = true;
        await using var cluster = await SiloCluster.StartAsync(Plans.Store(), silo =>
        {
            if (isReleased)
            {
                silo.Services.AddSingleton<ISiloLevel, SiloLevelInMemory>().AddSingleton(new ProtocolVersion(Released, Levels.First));
            }
        });
        await cluster.UntilUpgradeAsync(static status => status is { IsFinished: true, Level: Released });
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 17}""")).Status);
        await cluster.UntilEqualAsync("events", 3);
        string[] silos = [.. cluster.Plan.Nodes, "gateway"];
        await Task.WhenAll(silos.Select(cluster.StopSiloAsync));
        Assert.All(cluster.Plan.Nodes, node => Assert.Equal("csmr-data 2", IdentityOf(cluster, node)[0]));

        foreach (var node in cluster.Plan.Nodes)
        {
            // That release does not mark a first start.
            File.Delete(Path.Combine(cluster.DirectoryOf(node), "first-start.tmp"));
        }

        isReleased = false;
        await Task.WhenAll(cluster.Plan.Nodes.Select(cluster.StartSiloAsync));
        await cluster.StartSiloAsync("gateway");
        Assert.All(cluster.Plan.Nodes, node => Assert.Contains($"level {Released}", IdentityOf(cluster, node)));
        await cluster.UntilReadyAsync();
        var status = await cluster.UntilUpgradeAsync(static status => status is { Obstacles.Count: 0, Level: > Levels.First });
        Assert.Equal((Released, Levels.Newest, false), (status.Level, status.Newest, status.IsFinished));
        var stored = await cluster.CallAsync("get", """{"key": "a"}""");
        Assert.Equal(17, JsonElement.Parse(stored.Body).GetProperty("result").GetInt32());

        await cluster.UntilEveryReplicaFollowsAsync("events");
        status = await cluster.Upgrade.FinishAsync(TestContext.Current.CancellationToken);
        Assert.True(status.IsFinished, string.Join("; ", status.Obstacles));
        Assert.All(cluster.Plan.Nodes, node => Assert.Contains($"level {Levels.Newest}", IdentityOf(cluster, node)));
    }

    private static ISiloLevel LevelOf(SiloNode node) => node.Host.Services.GetRequiredService<ISiloLevel>();

    private static string[] IdentityOf(SiloCluster cluster, string node) =>
        File.ReadAllLines(Path.Combine(cluster.DirectoryOf(node), "identity"));
}
