using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Members;

/// <summary>One node leads all groups on the same nodes, unless an operator has pinned a leader.</summary>
public sealed class LeaderPlacementTests
{
    private const string Nodes = "n1 n2 n3";

    [Fact]
    public async Task Leaders_ComeTogetherAgain_ExceptPinnedOnes()
    {
        var plan = Plans.Store();
        plan = plan with { Groups = [.. plan.Groups, plan.Groups[0].Rename("more"), plan.Groups[0].Rename("most")] };
        await using var cluster = await SiloCluster.StartAsync(plan, silo => silo.Services.Configure<ReplicaOptions>(static options =>
            (options.TickMs, options.ElectionTicksMin, options.ElectionTicksMax) = (5, 1000, 2000)));
        var preferred = await UntilOneLeaderAsync(cluster, "kv", "more", "most", "events");
        var other = Plans.Nodes.First(node => node != preferred);
        var reply = await cluster.ServicesOf("gateway").GetRequiredService<IClusterAdmin>().HandOverAsync(new GroupId("events"), other);
        Assert.Equal((ChangeOutcome.Done, other), (reply.Outcome, reply.Leader));

        // As after an election. When this leader is back, the pinned one has made as many checks.
        await cluster.ServicesOf("gateway").GetRequiredService<IGrainFactory>().GetGrain<IPaxosLogGrain>(ReplicaKey.Of(preferred, new GroupId("more"))).HandOverAsync(other);
        Assert.Equal(preferred, await UntilOneLeaderAsync(cluster, "kv", "most", "more"));
        Assert.Equal(other, await cluster.LeaderAsync("events"));
    }

    [Fact]
    public void FindPreferredLeader_IsWhereMostGroupsOfTheseNodesAreLed_OrTheFirstByName()
    {
        var leaders = new LeaderTable();
        Assert.Null(leaders.FindPreferredLeader(Nodes));
        leaders.Set(new GroupId("a"), Nodes, "n3");
        Assert.Equal("n3", leaders.FindPreferredLeader(Nodes));
        leaders.Set(new GroupId("b"), Nodes, "n2");
        Assert.Equal("n2", leaders.FindPreferredLeader(Nodes));
        leaders.Set(new GroupId("c"), Nodes, "n3");
        Assert.Equal("n3", leaders.FindPreferredLeader(Nodes));

        // Groups that other nodes may lead do not count, nor do groups without a leader.
        leaders.Set(new GroupId("d"), "n1 n2", "n2");
        leaders.Set(new GroupId("e"), "n1 n2", "n2");
        Assert.Equal("n3", leaders.FindPreferredLeader(Nodes));
        leaders.Remove(new GroupId("a"));
        leaders.Set(new GroupId("c"), Nodes, "n1");
        Assert.Equal("n1", leaders.FindPreferredLeader(Nodes));
    }

    /// <summary>Each transfer interrupts the calls of a group for a moment. Fifty at the same time would keep a busy silo at elections.</summary>
    [Fact]
    public void TryStartMove_AllowsOneLeaderAtATime()
    {
        var leaders = new LeaderTable();
        var clock = new FakeTimeProvider();
        foreach (var (laterMs, isAllowed) in new[] { (1_000, true), (1, false), (248, false), (1, true) })
        {
            clock.Advance(TimeSpan.FromMilliseconds(laterMs));
            Assert.Equal(isAllowed, leaders.TryStartMove(clock));
        }
    }

    /// <summary>Ticks and heartbeats of very many groups would take the processors that their elections need.</summary>
    [Theory]
    [InlineData(1, 25, 25)]
    [InlineData(199, 25, 25)]
    [InlineData(200, 25, 50)]
    [InlineData(5_000, 25, 100)]
    [InlineData(5_000, 600, 1_000)]
    [InlineData(5_000, 2_000, 2_000)]
    public void SlowDown_TicksTakeLongerWhereASiloHasVeryManyGroups(int groups, int tickMs, int expectedMs)
    {
        var options = new ReplicaOptions { TickMs = tickMs };
        options.SlowDown(groups);
        Assert.Equal(expectedMs, options.TickMs);
    }

    private static async Task<string> UntilOneLeaderAsync(SiloCluster cluster, params string[] groups)
    {
        string[] leaders = [];
        await Until.TrueAsync(
            async () => (leaders = await Task.WhenAll(groups.Select(cluster.LeaderAsync))).Distinct().Count() == 1, $"{string.Join(", ", groups)} are led at one node");
        return leaders[0];
    }
}
