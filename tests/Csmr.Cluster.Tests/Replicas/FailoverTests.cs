using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>Silos stop, die and come back under load.</summary>
public sealed class FailoverTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Leader_GoesUnderLoad_OthersGoOnAndNothingIsLostOrDoubled(bool isGraceful)
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        var load = AppendLoad.Start(cluster);
        await load.UntilMoreAsync(50);

        var leader = await cluster.LeaderAsync("events");
        await (isGraceful ? cluster.StopSiloAsync(leader) : cluster.KillSiloAsync(leader));
        await load.UntilMoreAsync(200);
        await load.StopAsync();

        await load.CheckAsync();
        Assert.NotEqual(leader, await cluster.LeaderAsync("events"));
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Leader_Dies_OthersNoticeAndDoNotWaitForTheElectionTime()
    {
        // 25 seconds at least: longer than a call waits.
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store(), static silo => silo.Services.Configure<ReplicaOptions>(
            static options => (options.ElectionTicksMin, options.ElectionTicksMax) = (1000, 1040)));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("append", """{"entry": "before"}""")).Status);

        await cluster.KillSiloAsync(await cluster.LeaderAsync("events"));
        var append = await cluster.CallAsync("append", """{"entry": "after"}""", timeoutMs: 20_000);

        Assert.Equal(CallStatus.Done, append.Status);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Silo_StopsAndComesBackUnderLoad_CatchesUpToAnEqualState()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        var load = AppendLoad.Start(cluster);
        await load.UntilMoreAsync(50);
        var leader = await cluster.LeaderAsync("events");
        var follower = Plans.Nodes.First(node => node != leader);

        await cluster.StopSiloAsync(follower);
        await load.UntilMoreAsync(100);
        await cluster.StartSiloAsync(follower);
        await load.UntilMoreAsync(100);
        await load.StopAsync();

        await load.CheckAsync();
        await cluster.UntilEqualAsync("events", Plans.Nodes.Length);
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task AllSilos_StopAndComeBack_EverythingAcknowledgedIsThere()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        var load = AppendLoad.Start(cluster);
        await load.UntilMoreAsync(100);
        await load.StopAsync();

        foreach (var node in Plans.Nodes)
        {
            await cluster.StopSiloAsync(node);
        }

        await Task.WhenAll(Plans.Nodes.Select(cluster.StartSiloAsync));
        await cluster.UntilReadyAsync();

        await load.CheckAsync();
        await cluster.UntilEqualAsync("events", Plans.Nodes.Length);
    }

    /// <summary>The gateways of a composition all see the same: who sends callers to none of them takes every group away.</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task OneGroup_IsGone_TheGatewayTakesCallsOfTheOthers()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Place(Plans.Place(Plans.Store(), "kv", "n1"), "events", "n2"));
        Assert.True(cluster.View.TakesCalls);
        await cluster.StopSiloAsync("n1");
        await Until.TrueAsync(() => !cluster.View.IsReady, "the gateway notices that a group has no leader");
        Assert.True(cluster.View.TakesCalls);
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("append", """{"entry": "e"}""")).Status);

        await cluster.StopSiloAsync("n2");
        await Until.TrueAsync(() => !cluster.View.TakesCalls, "the gateway notices that no group has a replica");
        await cluster.StartSiloAsync("n2");
        await Until.TrueAsync(() => cluster.View.TakesCalls, "one group is back");
        Assert.False(cluster.View.IsReady);
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("append", """{"entry": "f"}""")).Status);
    }

    /// <summary>After a start, too: one lost group would otherwise take everything away with the next restart of the gateways.</summary>
    [Fact]
    public void OneGroup_IsGoneWhenTheGatewayStarts_ItTakesCallsOfTheOthersAfterAWhile()
    {
        var time = new SteppedTime();
        var view = new ClusterView(Plans.Store(), null!, null!, null!, null!, time, new Grains.Calls.GatewayStart());
        view.Note([true, false], isAnswering: true);
        Assert.False(view.TakesCalls);
        time.Advance(TimeSpan.FromMinutes(3));
        view.Note([true, false], isAnswering: true);
        Assert.Equal((false, true), (view.IsReady, view.TakesCalls));
        view.Note([false, false], isAnswering: false);
        Assert.True(view.TakesCalls);
        time.Advance(SteadyReadiness.LapseMax);
        view.Note([false, false], isAnswering: false);
        Assert.False(view.TakesCalls);
    }

    /// <summary>It has forgotten everything then, and nobody is left who could say so.</summary>
    [Fact]
    [Trait("Long", "silos")]
    public async Task GroupInMemory_ItsSilosRestartOneAfterTheOther_BeginsAnew()
    {
        var plan = Plans.Store();
        await using var cluster = await SiloCluster.StartForFailoverAsync(plan with { Groups = [.. plan.Groups.Select(static group => group.Id.Name == "events" ? group with { Durability = Durability.Memory } : group)] });
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("append", """{"entry": "before"}""")).Status);
        foreach (var node in Plans.Nodes)
        {
            await cluster.StopSiloAsync(node);
            await cluster.StartSiloAsync(node);
            var view = cluster.ServicesOf(node).GetRequiredService<IClusterView>();
            await Until.TrueAsync(() => view.LocalReplicas is { Absent.Count: 0 }, "a rolling update may go on");
        }

        await Until.TrueAsync(async () => (await cluster.CallAsync("append", """{"entry": "after"}""", timeoutMs: 1000)).Status == CallStatus.Done, "the group serves again");
        await cluster.UntilEveryReplicaFollowsAsync("events");
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Majority_IsGone_CallsAreNotDoneOrUnknownAndNeverHang()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Status);
        await cluster.StopSiloAsync("n1");
        await cluster.StopSiloAsync("n2");
        await Until.TrueAsync(() => !cluster.View.IsReady, "the gateway notices that the groups have no leader");
        await Until.TrueAsync(
            async () => (await cluster.View.GetStatusAsync()).Groups.All(static group => group.Replicas.Any(static replica => replica is { Node: "n3", Status.IsServing: false })),
            "the replicas that are left do not lead");

        // While the gateway still takes a silo that is gone for a leader's, nobody can tell what becomes of a put sent there.
        InvocationReply? put = null;
        await Until.TrueAsync(
            async () =>
            {
                put = await cluster.CallAsync("put", """{"key": "a", "value": 2}""", timeoutMs: 500);
                Assert.Contains((put.Status, put.Certainty), new[] { (CallStatus.OutcomeUnknown, Certainty.Unknown), (CallStatus.Unavailable, Certainty.NotDone) });
                return put.Certainty == Certainty.NotDone;
            },
            "the gateway knows of no leader, and that a put is not done");
        var get = await cluster.CallAsync("get", """{"key": "a"}""", timeoutMs: 500);
        Assert.Equal((CallStatus.Unavailable, Certainty.NotDone), (get.Status, get.Certainty));
        Assert.True(put!.RetryAfterMs > 0);

        // Who does not wait any more keeps no place.
        using var gone = new CancellationTokenSource(100);
        var left = await cluster.Invoker.InvokeAsync(
            new InvocationRequest { Operation = "put", Arguments = "{\"key\": \"a\", \"value\": 2}"u8.ToArray(), TimeoutMs = 60_000 }, cancellationToken: gone.Token).AsTask().WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal((CallStatus.Unavailable, Certainty.NotDone), (left.Status, left.Certainty));

        await cluster.StartSiloAsync("n1");
        await cluster.UntilReadyAsync();
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 3}""")).Status);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Witness_VotesButDoesNotExecute_GroupOutlivesTheLossOfAnExecutingReplica()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store(witnesses: 1));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Status);
        var leader = await cluster.LeaderAsync("kv");
        Assert.NotEqual("n3", leader);

        await cluster.StopSiloAsync(leader);
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 2}""")).Status);

        var witness = (await cluster.View.GetGroupAsync(new GroupId("kv")))!.Replicas[2];
        Assert.True(witness is { IsWitness: true, Status.AppliedUpTo: 0, Status.Digest: null });
        Assert.True(witness.Status!.LastSlot > 0);
    }
}
