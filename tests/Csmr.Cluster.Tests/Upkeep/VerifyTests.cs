using Csmr.Cli;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Upkeep;
using Csmr.Grains.Groups;
using Csmr.Grains.Silos;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Upkeep;

/// <summary>A replica's state is changed behind the back of its log (<c>docs/operate/verify.md</c>).</summary>
public sealed class VerifyTests
{
    private static readonly GroupId Events = new("events");

    private readonly WatchedMachines _machines = new();
    private readonly Plan _plan = Plans.Store();

    [Fact]
    public async Task WrongReplica_IsReplacedOnDemand_ButOnlyOnceInADay()
    {
        await using var cluster = await _machines.StartAsync(_plan);
        await using var rest = await RestHost.OverAsync(cluster);
        await rest.RequireAsync(ExitCode.Good, @"^events at slot \d+: 3 replicas are equal.\nkv at slot \d+: 3 replicas are equal.\n$",
            "verify");

        // A wrong leader gives wrong answers. So the leader is pinned, or it may move to the node that leads the other group.
        var (leader, wrong) = (Plans.Nodes[0], Plans.Nodes[1]);
        await cluster.UntilEveryReplicaFollowsAsync("events");
        await rest.RequireAsync(ExitCode.Good, leader, "move-leader", "events", "--node", leader);

        // The wrong state gets into a snapshot, which the next replica on that node must not find.
        _machines.Corrupt(wrong, "events", "append", Value.OfJson("0"u8.ToArray()));
        var load = AppendLoad.Start(cluster, workers: 4);
        await Until.TrueAsync(
            async () => (await cluster.View.GetGroupAsync(Events))!.Replicas.Single(one => one.Node == wrong).Status?.SnapshotSlot > 0,
                "it has a snapshot");
        await rest.RequireAsync(ExitCode.Bad, $@"r\d@{wrong} differs from r\d@n\d and r\d@n\d. Nothing is changed, because repair is off",
            "verify", "events", "--no-repair");
        Assert.True((await cluster.View.GetGroupAsync(Events))!.Differs);
        await rest.RequireAsync(ExitCode.Good, $"The replica on {wrong} is replaced, and all are equal now", "verify", "events");
        Assert.False((await cluster.View.GetGroupAsync(Events))!.Differs);
        await load.UntilMoreAsync(20);
        await load.StopAsync();
        await load.CheckAsync();
        await cluster.UntilEqualAsync("events", 3);

        _machines.Corrupt(wrong, "events", "append", Value.OfJson("0"u8.ToArray()));
        await rest.RequireAsync(ExitCode.Good, wrong, "move-leader", "events", "--node", wrong);
        await rest.RequireAsync(ExitCode.Bad, $"r3@{wrong} differs .* replaced less than 24 hours ago", "verify", "events");
        await Until.TrueAsync(async () => await cluster.LeaderAsync("events") != wrong, "a right replica leads");

        _machines.Corrupt("n1", "kv", "put", Value.Of("a"), Value.OfJson("1"u8.ToArray()));
        _machines.Corrupt("n2", "kv", "put", Value.Of("a"), Value.OfJson("2"u8.ToArray()));
        await rest.RequireAsync(ExitCode.Bad, "the replicas differ: r0@n1 against r1@n2 against r2@n3. Too few", "verify", "kv");
        await rest.RequireAsync(ExitCode.Bad, "no group 'kw'; did you mean 'kv'", "verify", "kw");
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task WrongReplica_ThatIsNotRepaired_GetsNoLeadershipWhenLeadersGather()
    {
        await using var cluster =
            await _machines.StartAsync(_plan with { Groups = [.. _plan.Groups, _plan.Groups[0].Rename("more")] });
        await using var rest = await RestHost.OverAsync(cluster);
        foreach (var group in (string[])["events", "more"])
        {
            await cluster.UntilEveryReplicaFollowsAsync(group);
            await rest.RequireAsync(ExitCode.Good, "n2", "move-leader", group, "--node", "n2");
        }

        await ElectAsync(cluster, "kv", "n1");
        _machines.Corrupt("n1", "events", "append", Value.OfJson("0"u8.ToArray()));
        await rest.RequireAsync(ExitCode.Bad, "r0@n1 differs", "verify", "events", "--no-repair");

        // N1 leads most groups, or is the first of those that lead one. When 'more' has gone there, 'events' has made as many checks.
        await ElectAsync(cluster, "events", "n3");
        await ElectAsync(cluster, "more", "n1");
        await ElectAsync(cluster, "more", "n2");
        await Until.TrueAsync(async () => await cluster.LeaderAsync("more") == "n1", "the leaders gather at n1");
        Assert.Equal("n3", await cluster.LeaderAsync("events"));
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task LostAnnouncement_IsSentAgain_AndAMissingDigestNamesItsCause()
    {
        await using var cluster = await _machines.StartAsync(_plan);
        await using var rest = await RestHost.OverAsync(cluster);
        await cluster.UntilEveryReplicaFollowsAsync("events");

        FailAtThirdNode(nameof(IUpkeepGrain.ExpectAsync), times: 1);
        await rest.RequireAsync(ExitCode.Good, "3 replicas are equal", "verify", "events");

        FailAtThirdNode(nameof(IUpkeepGrain.ExpectAsync), times: 3);
        await rest.RequireAsync(ExitCode.Bad, "no digest from r2@n3. The server n3 does not answer. The others", "verify", "events");

        FailAtThirdNode(nameof(IUpkeepGrain.GetDigestAsync), times: 1);
        await rest.RequireAsync(ExitCode.Bad, "no digest from r2@n3. At n3: It is lost. The others", "verify", "events");

        void FailAtThirdNode(string method, int times) => _machines.Filter = call =>
            call.MethodName == method && $"{call.TargetId.Key}" == ReplicaKey.OfSilo("n3") && Interlocked.Decrement(ref times) >= 0
                ? throw new TimeoutException("It is lost.")
                : call.Invoke();
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task WrongReplica_WhoseServerStops_StaysASuspect_UntilAllAreEqual()
    {
        await using var cluster = await _machines.StartAsync(_plan);
        await using var rest = await RestHost.OverAsync(cluster);
        await cluster.UntilEveryReplicaFollowsAsync("events");
        await rest.RequireAsync(ExitCode.Good, "n1", "move-leader", "events", "--node", "n1");
        _machines.Corrupt("n3", "events", "append", Value.OfJson("0"u8.ToArray()));
        await rest.RequireAsync(ExitCode.Bad, "r2@n3 differs", "verify", "events", "--no-repair");

        await cluster.StopSiloAsync("n3");
        await rest.RequireAsync(
            ExitCode.Bad, "no digest from r2@n3. .* An earlier verification has found that r2@n3 may be wrong", "verify", "events");
        Assert.Equal([2], (await cluster.View.GetGroupAsync(Events))!.Suspects);

        // The wrong state was only in memory.
        await cluster.StartSiloAsync("n3");
        await cluster.UntilEveryReplicaFollowsAsync("events");
        await rest.RequireAsync(ExitCode.Good, "3 replicas are equal", "verify", "events");
        Assert.Empty((await cluster.View.GetGroupAsync(Events))!.Suspects);
    }

    [Fact]
    public async Task WrongLeader_IsReplacedWithoutACommand()
    {
        await using var cluster =
            await _machines.StartAsync(_plan with { Verify = new VerifySettings { Period = TimeSpan.FromSeconds(1) } });
        _machines.Corrupt(await cluster.LeaderAsync("kv"), "kv", "put", Value.Of("a"), Value.OfJson("8"u8.ToArray()));

        await Until.TrueAsync(
            async () => await cluster.View.GetGroupAsync(new GroupId("kv")) is { Differs: false, Replicas: [_, _, { Id.Ordinal: 3 }] },
            "the group has a new replica, and is verified again");
        var reply = await cluster.CallAsync("get", """{"key": "a"}""");
        Assert.Equal(CallStatus.Done, reply.Status);
        Assert.StartsWith("""{"result":null""", System.Text.Encoding.UTF8.GetString(reply.Body), StringComparison.Ordinal);
        await cluster.UntilEqualAsync("kv", 3);
    }

    [Fact]
    public async Task Start_PutsOffTheRegularVerification_ButNotThatOfADifference()
    {
        await using var cluster = await _machines.StartAsync(_plan with { Verify = new VerifySettings() });
        await using var rest = await RestHost.OverAsync(cluster);
        await cluster.UntilEveryReplicaFollowsAsync("kv");
        _machines.Corrupt("n2", "kv", "put", Value.Of("a"), Value.OfJson("8"u8.ToArray()));
        await rest.RequireAsync(ExitCode.Bad, "differs from", "verify", "kv", "--no-repair");

        // Each round looks at the other group first.
        await Until.TrueAsync(
            async () => await cluster.View.GetGroupAsync(new GroupId("kv")) is { Differs: false, Replicas: [_, _, { Id.Ordinal: 3 }] },
            "the wrong replica is replaced");
        Assert.All((await cluster.View.GetGroupAsync(Events))!.Replicas, static replica => Assert.Null(replica.Status!.Verification));
    }

    /// <summary>Moves a leader without pinning it.</summary>
    private static Task ElectAsync(SiloCluster cluster, string group, string node) => Until.TrueAsync(
        async () =>
        {
            var leader = await cluster.LeaderAsync(group);
            var grains = cluster.ServicesOf("gateway").GetRequiredService<IGrainFactory>();
            if (leader != node)
            {
                await grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(leader, new GroupId(group))).HandOverAsync(node);
            }

            return leader == node;
        },
        $"{node} leads {group}");
}
