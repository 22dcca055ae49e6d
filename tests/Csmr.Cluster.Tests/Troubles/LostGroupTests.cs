using System.Net;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Grains.Upkeep;

namespace Csmr.Cluster.Tests.Troubles;

/// <summary>A group that has lost its data waits for an operator, who resets it (M12).</summary>
public sealed class LostGroupTests
{
    private static readonly GroupId[] Cache = [TroubledShop.Cache];

    [Theory]
    [InlineData(true)]
    [InlineData(false, Traits = ["Long", "silos"])]
    public async Task Reset_FreesTheKeysInDoubt_AndLeavesMovedKeysWhereTheyAre(bool keeps)
    {
        var lost = new LostCalls();
        await using var cluster = await SiloCluster.StartForFailoverAsync(TroubledShop.Plan, lost.Use);
        await cluster.DoAsync("both", new { key = "z" });
        await cluster.DoAsync("cache.put", new { key = "gone", value = 1 });
        await cluster.MoveAsync("m", TroubledShop.Spare);
        Assert.Contains("is not lost", await RefuseAsync(cluster, Cache), StringComparison.Ordinal);

        lost.DeafGroup = "cache";
        var open = await cluster.TryAsync("both", new { key = "a" }, timeoutMs: 1_000);
        await cluster.WipeAsync("n2");
        lost.DeafGroup = null;
        await Until.TrueAsync(
            async () =>
            {
                var refused = await cluster.TryAsync("cache.get", new { key = "gone" }, timeoutMs: 500);
                Assert.Equal(CallStatus.Unavailable, refused.Status);
                return refused.Message.EndsWith("csmr reset-group cache.", StringComparison.Ordinal);
            },
            "all nodes have told the gateway that they have no data of the group");
        await cluster.DoAsync("shop.put", new { key = "b", value = 1 });

        Assert.Contains($"{open.RequestId} (orders.add, cache.add)", await RefuseAsync(cluster, Cache), StringComparison.Ordinal);
        var ended = Assert.Single((await cluster.Get<IClusterUpkeep>().ResetAsync(Cache, keeps)).Calls, static call => call.InDoubt);
        Assert.Equal((open.RequestId, keeps), (ended.RequestId, ended.Kept));
        Assert.Equal(keeps ? "2" : "1", await cluster.DoAsync("both", new { key = "a" }));
        Assert.Equal("1", await cluster.DoAsync("cache.get", new { key = "z" }));
        Assert.Null((await cluster.CheckpointAsync()).Error);

        await cluster.StopSiloAsync("n2");
        await cluster.StartSiloAsync("n2");
        await cluster.MoveAsync("m", TroubledShop.Cache);
        Assert.Equal("2", await cluster.DoAsync("cache.count", new { }));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Long", "silos")]
    public async Task Reset_OfAllGroupsWithoutAMajority_CanBeRepeated_AndARestoreFollows(int lanes)
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store(lanes: lanes));
        GroupId[] all = [.. cluster.Plan.Groups.Select(static group => group.Id)];
        await cluster.DoAsync("record-atomic", new { key = "a", value = 1 });
        var checkpoint = await cluster.CheckpointAsync();
        await cluster.WipeAsync("n2");
        await cluster.WipeAsync("n3");
        await Task.WhenAll(all.Select(group => UntilLostAsync(cluster, group)));
        Assert.EndsWith("csmr reset-group events kv", await RefuseAsync(cluster, all[..1]), StringComparison.Ordinal);
        await RequireBadRequestsFailAsync(cluster);

        // A first reset breaks off before its last step.
        var replicas = Array.ConvertAll(
            Plans.Nodes, node => cluster.Get<IGrainFactory>().GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, all[1])));
        Assert.All(await Task.WhenAll(replicas.Select(static replica => replica.EmptyAsync(1))), Assert.Null);
        await Task.WhenAll(replicas.Select(static replica => replica.FormAnewAsync(1)));
        await Until.TrueAsync(
            async () => (await cluster.View.GetGroupAsync(all[1]))!.Replicas.Any(static one => one.Status is { AwaitsReset: true }),
            "the new group has a leader");
        Assert.Equal(CallStatus.Unavailable, (await cluster.TryAsync("put", new { key = "b", value = 1 }, timeoutMs: 500)).Status);

        await cluster.Get<IClusterUpkeep>().ResetAsync(all, keepsInDoubt: null);
        Assert.Equal("null", await cluster.DoAsync("get", new { key = "a" }));
        Assert.Null((await cluster.EndAsync(cluster.Get<ICheckpoints>().Restore(checkpoint.Checkpoint!, null, null))).Error);
        Assert.Equal("1", await cluster.DoAsync("get", new { key = "a" }));
        await cluster.UntilEqualAsync("kv", 3);

        // A replica that joins later has not missed the reset.
        await cluster.WipeAsync("n3");
        var gone = cluster.Plan.Groups[1].Replicas.Single(static replica => replica.Node == "n3").Id.Ordinal;
        await ChangeAsync(cluster, all[1], new MemberChange(Node: null, IsWitness: false, gone), members: 2);
        await ChangeAsync(cluster, all[1], new MemberChange("n3", IsWitness: false, Removed: null), members: 3);
        await cluster.StopSiloAsync("n3");
        await cluster.StartSiloAsync("n3");
        await cluster.UntilEqualAsync("kv", 3);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Disk_ThatComesBackAfterTheReset_DoesNotServe()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(TroubledShop.Plan);
        await cluster.DoAsync("both", new { key = "a" });
        await cluster.WipeAsync("n2", keptAs: "old");
        await UntilLostAsync(cluster, TroubledShop.Cache);
        await cluster.Get<IClusterUpkeep>().ResetAsync(Cache, keepsInDoubt: true);
        await cluster.DoAsync("cache.put", new { key = "a", value = 7 });

        await SwapDiskAsync(keptAs: "new", taken: "old");
        await UntilLostAsync(cluster, TroubledShop.Cache);
        var refused = await cluster.TryAsync("cache.put", new { key = "a", value = 8 }, timeoutMs: 500);
        Assert.Equal(CallStatus.Unavailable, refused.Status);
        Assert.Contains("The data on n2 are from before a reset", refused.Message, StringComparison.Ordinal);

        await SwapDiskAsync(keptAs: "old", taken: "new");
        Assert.Equal("7", await cluster.DoAsync("cache.get", new { key = "a" }));

        await SwapDiskAsync(keptAs: "new", taken: "old");
        await UntilLostAsync(cluster, TroubledShop.Cache);
        await cluster.Get<IClusterUpkeep>().ResetAsync(Cache, keepsInDoubt: null);
        Assert.Equal("2", await cluster.DoAsync("both", new { key = "a" }));

        async Task SwapDiskAsync(string keptAs, string taken)
        {
            await cluster.StopSiloAsync("n2");
            Directory.Move(cluster.DirectoryOf("n2"), cluster.DirectoryOf(keptAs));
            Directory.Move(cluster.DirectoryOf(taken), cluster.DirectoryOf("n2"));
            await cluster.StartSiloAsync("n2");
        }
    }

    private static async Task RequireBadRequestsFailAsync(SiloCluster cluster)
    {
        await using var rest = await RestHost.OverAsync(cluster);
        foreach (var body in new[] { "", """{"groups": "kv"}""", """{"groups": ["kw"]}""", """{"groups": ["kv"], "inDoubt": "yes"}""" })
        {
            using var content = new StringContent(body, null, "application/json");
            using var answer = await rest.Http.PostAsync(new Uri("/v1/cluster/reset-groups", UriKind.Relative), content);
            Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        }
    }

    // A leader that has just begun takes no change.
    private static Task ChangeAsync(SiloCluster cluster, GroupId group, MemberChange change, int members) => Until.TrueAsync(
        async () => (await cluster.View.GetGroupAsync(group))!.FindLeader()?.Members.Count == members
            || (await cluster.Get<IClusterAdmin>().ChangeAsync(group, change)).Outcome == ChangeOutcome.Done,
        $"{group} has {members} members");

    private static Task UntilLostAsync(SiloCluster cluster, GroupId group) =>
        Until.TrueAsync(() => cluster.Get<GroupClient>()[group].Leaders.IsLost, $"{group} is lost");

    private static async Task<string> RefuseAsync(SiloCluster cluster, GroupId[] groups) =>
        (await Assert.ThrowsAsync<JobRefusedException>(() => cluster.Get<IClusterUpkeep>().ResetAsync(groups, keepsInDoubt: null))).Message;
}
