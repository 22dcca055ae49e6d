using System.Diagnostics;
using Csmr.Client;
using Csmr.Grains.Administration;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Paxos;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Members;

/// <summary>Replicas are added, removed and replaced, and leaderships handed over, while clients write.</summary>
public sealed class MembershipTests
{
    private static readonly GroupId Events = new("events");

    [Theory]
    [InlineData(1 << 30, 1, Traits = ["Long", "system"])]
    [InlineData(64 << 10, 1)]
    [InlineData(64 << 10, 3, Traits = ["Long", "silos"])]
    public async Task Replica_IsAddedAndAnotherOneRemovedUnderLoad_NothingIsLostAndTheNewOneCounts(int journalBytes, int lanes)
    {
        await using var cluster = await StartAsync(journalBytes, lanes: lanes);
        var load = AppendLoad.Start(cluster);
        await load.UntilMoreAsync(200);
        var leader = await cluster.LeaderAsync("events");
        var follower = Plans.Nodes.First(node => node != leader);

        await DoneAsync(cluster, Add("n4"));
        await UntilVotersAsync(cluster, ["n1", "n2", "n3", "n4"]);
        await DoneAsync(cluster, Remove(await IdOfAsync(cluster, follower)));
        await UntilVotersAsync(cluster, [.. Plans.Nodes.Where(node => node != follower), "n4"]);
        await cluster.StopSiloAsync(follower);
        await load.UntilMoreAsync(50);

        // Without the new one there is no quorum any more.
        await cluster.KillSiloAsync(leader);
        await load.UntilMoreAsync(50);
        await cluster.StartSiloAsync(leader);
        await cluster.StartSiloAsync(follower);
        await load.UntilMoreAsync(50);
        await load.StopAsync();
        await load.CheckAsync();
        await cluster.UntilEqualAsync("events", 3);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Trait("Long", "silos")]
    public async Task Members_OutliveARestartOfAll_AndChangeOn(int lanes)
    {
        await using var cluster = await StartAsync(64 << 10, lanes: lanes);
        var load = AppendLoad.Start(cluster);
        await DoneAsync(cluster, Add("n4"));
        await UntilVotersAsync(cluster, ["n1", "n2", "n3", "n4"]);
        await load.UntilMoreAsync(300);
        await load.StopAsync();
        string[] all = [.. Plans.Nodes, "n4"];
        foreach (var node in all)
        {
            await cluster.KillSiloAsync(node);
        }

        await Task.WhenAll(all.Select(cluster.StartSiloAsync));
        await cluster.UntilReadyAsync();
        await UntilVotersAsync(cluster, all);
        await DoneAsync(cluster, Remove(0));
        await UntilVotersAsync(cluster, ["n2", "n3", "n4"]);
        await load.CheckAsync();
        await cluster.UntilEqualAsync("events", 3);
    }

    /// <summary>Where none of the nodes that it names knows the group, they would form a second one of its name, which knows nothing.</summary>
    [Fact]
    [Trait("Long", "silos")]
    public async Task Manifest_PlacesAGroupWhereNothingOfItIs_ThereIsNoSecondOne()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Place(Plans.Store(), "kv", "n1"));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": "first"}""")).Status);
        cluster.Plan = Plans.Place(cluster.Plan, "kv", "n2");
        await cluster.StopSiloAsync("n1");
        await cluster.StopSiloAsync("n2");
        await cluster.StartSiloAsync("n2");
        var replica = cluster.ServicesOf("gateway").GetRequiredService<IGrainFactory>().GetGrain<IPaxosLogGrain>(ReplicaKey.Of("n2", new GroupId("kv")));
        await Until.TrueAsync(async () => (await replica.StatusAsync(withDigest: false)).Role != "starting", "n2 asks whether there is such a group");
        await cluster.StartSiloAsync("n1");
        await Until.TrueAsync(async () => (await replica.StatusAsync(withDigest: false)).Role == "none", "n2 hears that the group is elsewhere");
        await cluster.UntilReadyAsync();
        Assert.Contains("first", System.Text.Encoding.UTF8.GetString((await cluster.CallAsync("get", """{"key": "a"}""")).Body), StringComparison.Ordinal);
    }

    /// <summary>An addition that failed may leave a replica with an id that another node gets afterwards: what it says counts for nothing (A5).</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task Message_InTheIdOfAMember_FromAnotherNode_CountsForNothing()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        await cluster.UntilEveryReplicaFollowsAsync("events");
        var leader = await cluster.LeaderAsync("events");
        var (node, other) = (Plans.Nodes.First(node => node != leader), Plans.Nodes.Last(node => node != leader));
        var id = await IdOfAsync(cluster, other);
        var replica = cluster.ServicesOf("gateway").GetRequiredService<IGrainFactory>().GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, Events));
        await replica.DeliverAsync(id, "n9", Prepare(round: 1_000_000));

        // From the member itself a ballot is promised: so much for the message.
        await replica.DeliverAsync(id, other, Prepare(round: 1000));
        await Until.TrueAsync(async () => await RoundAsync() >= 1000, "the replica promises the ballot of the member");
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("append", """{"entry": "after"}""")).Status);
        Assert.InRange(await RoundAsync(), 1000, 999_999);

        byte[] Prepare(long round) => MessageCodec.Pack(new Prepare(new Ballot(round, new ReplicaId(id)), new Slot(1)));
        async Task<long> RoundAsync() => long.Parse((await replica.StatusAsync(withDigest: false)).Promised.Split('.')[0], System.Globalization.CultureInfo.InvariantCulture);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task LostDisk_IsReplacedByAReplicaWithANewId()
    {
        await using var cluster = await StartAsync();
        var load = AppendLoad.Start(cluster);
        await load.UntilMoreAsync(50);
        var leader = await cluster.LeaderAsync("events");
        var lost = Plans.Nodes.First(node => node != leader);
        var id = await IdOfAsync(cluster, lost);
        await cluster.StopSiloAsync(lost);
        Directory.Delete(cluster.DirectoryOf(lost), recursive: true);
        await cluster.StartSiloAsync(lost);
        await Until.TrueAsync(async () => (await StatusOfAsync(cluster, lost))?.Role == "outcast", "the replica with the empty disk stays out");

        var refused = await Admin(cluster).ChangeAsync(Events, Add(lost));
        Assert.Equal(ChangeOutcome.Refused, refused.Outcome);
        Assert.Contains($"has replica r{id} of the group already", refused.Reason, StringComparison.Ordinal);
        await DoneAsync(cluster, Remove(id));
        await DoneAsync(cluster, Add(lost));
        await UntilVotersAsync(cluster, Plans.Nodes);
        Assert.Equal(3, await IdOfAsync(cluster, lost));
        await load.UntilMoreAsync(50);
        await load.StopAsync();
        await load.CheckAsync();
        await cluster.UntilEqualAsync("events", 3);
    }

    /// <summary>A witness asks for no votes, so no message tells it of a removal that it has missed.</summary>
    [Fact]
    [Trait("Long", "silos")]
    public async Task Replicas_AreRemoved_TheirServersDeleteThem_AlsoAWitnessThatWasDown()
    {
        await using var cluster = await StartAsync(64 << 10, witnesses: 1);
        await DoneAsync(cluster, Add("n4"));
        await UntilVotersAsync(cluster, [.. Plans.Nodes, "n4"]);
        var load = AppendLoad.Start(cluster);
        await Until.TrueAsync(() => CountSnapshots("n3") > 0 && CountSnapshots("n4") > 0, "both have a snapshot");
        await load.StopAsync();
        await cluster.StopSiloAsync("n3");
        await DoneAsync(cluster, Remove(2));
        await DoneAsync(cluster, Remove(3));
        await cluster.StartSiloAsync("n3");
        await UntilFreedAsync("n3");
        await UntilFreedAsync("n4");

        // The manifest has a replica on n3. The server must not form a second group.
        await cluster.StopSiloAsync("n3");
        await cluster.StartSiloAsync("n3");
        await UntilFreedAsync("n3");
        await DoneAsync(cluster, Add("n3"));
        await UntilVotersAsync(cluster, Plans.Nodes);
        await load.CheckAsync();
        await cluster.UntilEqualAsync("events", 3);

        int CountSnapshots(string node) => Directory.GetFiles(Path.Combine(cluster.DirectoryOf(node), "snapshots"), "events@*").Length;

        async Task UntilFreedAsync(string node)
        {
            var (grains, key) = (cluster.ServicesOf(node).GetRequiredService<IGrainFactory>(), ReplicaKey.Of(node, Events));
            await Until.TrueAsync(
                async () => await grains.GetGrain<IPaxosLogGrain>(key).StatusAsync(withDigest: false) is { Role: "removed", Replica: -1 },
                $"{node} has no replica");
            Assert.Equal((0, Slot.None), (CountSnapshots(node), (await grains.GetGrain<IReplicaGrain>(key).CaptureAsync()).View!.Slot));
        }
    }

    /// <summary>Its data directory, which has other groups too, is not emptied.</summary>
    [Theory]
    [Trait("Long", "silos")]
    [InlineData(1 << 30)]
    [InlineData(64 << 10)]
    public async Task Node_OfARemovedReplica_GetsAnotherOneUnderLoad_AndItCountsAfterARestartOfAll(int journalBytes)
    {
        await using var cluster = await StartAsync(journalBytes);
        var load = AppendLoad.Start(cluster);
        for (var round = 0; round < 2; round++)
        {
            await load.UntilMoreAsync(200);
            var leader = await cluster.LeaderAsync("events");
            var node = Plans.Nodes.First(node => node != leader);
            await DoneAsync(cluster, Remove(await IdOfAsync(cluster, node)));
            await load.UntilMoreAsync(100);
            await DoneAsync(cluster, Add(node));
            await UntilVotersAsync(cluster, Plans.Nodes);
            Assert.Equal(3 + round, await IdOfAsync(cluster, node));
        }

        await load.UntilMoreAsync(50);
        await load.StopAsync();
        foreach (var node in Plans.Nodes)
        {
            await cluster.KillSiloAsync(node);
        }

        await Task.WhenAll(Plans.Nodes.Select(cluster.StartSiloAsync));
        await cluster.UntilReadyAsync();
        await load.CheckAsync();
        await cluster.UntilEqualAsync("events", 3);
    }

    /// <summary>With other nodes in the manifest its rule puts the replicas of a group that is formed long since elsewhere: that counts for nothing.</summary>
    [Fact]
    [Trait("Long", "silos")]
    public async Task Node_OfANewManifest_WhichPutsReplicasThere_GetsOneOfTheFormedGroup()
    {
        await using var cluster = await StartAsync();
        var load = AppendLoad.Start(cluster);
        await load.UntilMoreAsync(50);
        await load.StopAsync();
        cluster.Plan = Plans.OnNodes(cluster.Plan, "n5", "n6", "n1") with { Nodes = ["n6", "n5", .. cluster.Plan.Nodes] };
        await cluster.StopSiloAsync("gateway");
        await Task.WhenAll(new[] { "n5", "n6", "gateway" }.Select(cluster.StartSiloAsync));
        await cluster.UntilReadyAsync();
        await UntilVotersAsync(cluster, Plans.Nodes);

        await DoneAsync(cluster, Add("n5"));
        await UntilVotersAsync(cluster, [.. Plans.Nodes, "n5"]);
        await DoneAsync(cluster, Add("n6"));
        await UntilVotersAsync(cluster, [.. Plans.Nodes, "n5", "n6"]);
        await cluster.KillSiloAsync("n1");
        await cluster.KillSiloAsync("n2");
        load = AppendLoad.Start(cluster);
        await load.UntilMoreAsync(50);
        await load.StopAsync();
        await cluster.UntilEqualAsync("events", 3);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Witness_IsPromoted_AndAnotherReplicaDemoted_OnTheirNodes()
    {
        await using var cluster = await StartAsync(64 << 10, witnesses: 1);
        var load = AppendLoad.Start(cluster);
        await load.UntilMoreAsync(300);
        await DoneAsync(cluster, Remove(2));
        await DoneAsync(cluster, Add("n3"));
        await UntilVotersAsync(cluster, Plans.Nodes);
        await load.UntilMoreAsync(50);
        var leader = await cluster.LeaderAsync("events");
        var demoted = Plans.Nodes.First(node => node != leader);
        await DoneAsync(cluster, Remove(await IdOfAsync(cluster, demoted)));
        await DoneAsync(cluster, new MemberChange(demoted, IsWitness: true, Removed: null));
        await UntilVotersAsync(cluster, Plans.Nodes);
        Assert.True((await cluster.View.GetGroupAsync(Events))!.Replicas.Single(replica => replica.Node == demoted).IsWitness);
        await load.UntilMoreAsync(200);

        // The witness votes: without it there would be no quorum.
        await cluster.KillSiloAsync(Plans.Nodes.Single(node => node != demoted && node != leader));
        await load.UntilMoreAsync(50);
        await load.StopAsync();
        await load.CheckAsync();
    }

    [Fact]
    public async Task Leader_IsRemoved_AnotherOneLeads()
    {
        await using var cluster = await StartAsync();
        await DoneAsync(cluster, Add("n4"));
        await UntilVotersAsync(cluster, ["n1", "n2", "n3", "n4"]);
        var leader = await cluster.LeaderAsync("events");
        await DoneAsync(cluster, Remove(await IdOfAsync(cluster, leader)));
        Assert.NotEqual(leader, await cluster.LeaderAsync("events"));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("append", """{"entry": "after"}""")).Status);
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Leadership_IsHandedToTheNodeThatIsNamed_OrKept()
    {
        await using var cluster = await SiloCluster.StartAsync(Plans.Store() with { Nodes = [.. Plans.Nodes, "n4"] });
        var leader = await cluster.LeaderAsync("events");
        var next = Plans.Nodes.First(node => node != leader);
        var reply = await Admin(cluster).HandOverAsync(Events, next);
        Assert.Equal((ChangeOutcome.Done, next), (reply.Outcome, reply.Leader));
        Assert.Equal(next, await cluster.LeaderAsync("events"));

        // The gateway has not heard that the leadership is elsewhere by now, and moves it all the same.
        await cluster.ServicesOf("gateway").GetRequiredService<IGrainFactory>().GetGrain<IPaxosLogGrain>(ReplicaKey.Of(next, Events)).HandOverAsync(leader);
        reply = await Admin(cluster).HandOverAsync(Events, next);
        Assert.Equal((ChangeOutcome.Done, next), (reply.Outcome, reply.Leader));
        Assert.Equal(next, await cluster.LeaderAsync("events"));

        // A node without a replica of the group cannot lead it.
        Assert.Equal(ChangeOutcome.Refused, (await Admin(cluster).HandOverAsync(Events, "n4")).Outcome);
        Assert.Equal(next, await cluster.LeaderAsync("events"));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("append", """{"entry": "after"}""")).Status);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Changes_ThatWouldCostTheQuorum_OrMakeNoSense_AreRefused()
    {
        await using var cluster = await StartAsync();
        var leader = await cluster.LeaderAsync("events");
        var down = Plans.Nodes.First(node => node != leader);
        var other = Plans.Nodes.First(node => node != leader && node != down);
        await cluster.StopSiloAsync(down);
        var id = await IdOfAsync(cluster, other);
        await RefusedAsync(cluster, Remove(id), "lose its quorum");

        // Looking whether it would takes a while: when the leadership moves meanwhile, the next leader says it.
        var next = await cluster.LeaderAsync("events") == leader ? other : leader;
        var refused = RefusedAsync(cluster, Remove(await IdOfAsync(cluster, next)), "lose its quorum");
        Assert.Equal(ChangeOutcome.Done, (await Admin(cluster).HandOverAsync(Events, next)).Outcome);
        await refused;
        await RefusedAsync(cluster, Remove(17), "has no replica r17");
        await RefusedAsync(cluster, Add(leader), "already");
        await RefusedAsync(cluster, Add("nowhere"), "is no node of the composition");
        await RefusedAsync(cluster, Add(down), "already");
    }

    private static MemberChange Add(string node) => new(node, IsWitness: false, Removed: null);

    private static MemberChange Remove(int id) => new(Node: null, IsWitness: false, id);

    private static Task<SiloCluster> StartAsync(int journalBytes = 1 << 30, int witnesses = 0, int lanes = 1) =>
        SiloCluster.StartForFailoverAsync(
            Plans.Store(witnesses, lanes) with { Nodes = [.. Plans.Nodes, "n4"] },
            silo => silo.Services.Configure<ReplicaOptions>(
                options => (options.SnapshotJournalBytes, options.RetainedLogBytes) = (journalBytes, 0)));

    private static IClusterAdmin Admin(SiloCluster cluster) => cluster.ServicesOf("gateway").GetRequiredService<IClusterAdmin>();

    // A change that finds another one under way, or a leader that has just begun, is asked for again, and after one of unknown outcome the members are looked at: as people do.
    private static async Task DoneAsync(SiloCluster cluster, MemberChange change)
    {
        var last = new ChangeReply(ChangeOutcome.NotLeader);
        var mayBeDone = false;
        await Until.TrueAsync(
            async () =>
            {
                last = await Admin(cluster).ChangeAsync(Events, change);
                mayBeDone |= last.Outcome == ChangeOutcome.Unknown;
                return last.Outcome == ChangeOutcome.Done
                    || (last.Reason?.Contains("try again", StringComparison.Ordinal) != true && last.Outcome == ChangeOutcome.Refused);
            },
            $"{change} is done");
        var isDone = last.Outcome == ChangeOutcome.Done || (mayBeDone && await ShowsAsync(cluster, change));
        Assert.True(isDone, $"{change}: {last.Outcome}, {last.Reason}");
    }

    private static async Task<bool> ShowsAsync(SiloCluster cluster, MemberChange change)
    {
        var members = (await cluster.View.GetGroupAsync(Events))!.Replicas;
        return change.Removed is { } id ? members.All(member => member.Id.Ordinal != id) : members.Any(member => member.Node == change.Node);
    }

    private static async Task RefusedAsync(SiloCluster cluster, MemberChange change, string reason)
    {
        // On a busy machine the group may be without a leader for longer than the gateway looks for one. Nothing is changed then, and people ask again.
        var reply = new ChangeReply(ChangeOutcome.NotLeader);
        await Until.TrueAsync(
            async () =>
            {
                var begun = Stopwatch.GetTimestamp();
                reply = await Admin(cluster).ChangeAsync(Events, change);
                Assert.True(reply.Outcome != ChangeOutcome.NotLeader || Stopwatch.GetElapsedTime(begun) >= ClusterAdmin.Patience, "The gateway stopped looking for a leader too early.");
                return reply.Outcome != ChangeOutcome.NotLeader;
            },
            $"a leader answers to {change}");
        Assert.Equal(ChangeOutcome.Refused, reply.Outcome);
        Assert.Contains(reason, reply.Reason, StringComparison.Ordinal);
    }

    private static async Task<int> IdOfAsync(SiloCluster cluster, string node) =>
        (await cluster.View.GetGroupAsync(Events))!.Replicas.First(replica => replica.Node == node).Id.Ordinal;

    private static async Task<ReplicaStatus?> StatusOfAsync(SiloCluster cluster, string node) =>
        (await cluster.View.GetGroupAsync(Events))!.Replicas.FirstOrDefault(replica => replica.Node == node)?.Status;

    private static Task UntilVotersAsync(SiloCluster cluster, IReadOnlyCollection<string> nodes) => Until.TrueAsync(
        async () =>
        {
            var replicas = (await cluster.View.GetGroupAsync(Events))!.Replicas;
            return replicas.Select(static replica => replica.Node).Order().SequenceEqual(nodes.Order())
                && replicas.All(static replica => replica.Status is { Role: "leader" or "follower" });
        },
        $"{string.Join(", ", nodes)} vote");
}
