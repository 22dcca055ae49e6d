using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>Why a group is not served: the reason is one that the user can do something about, and the true one.</summary>
public sealed class GroupTroubleTests
{
    [Theory]
    [InlineData("forming:n3 forming:n3 -", "each of its nodes must run this composition once: start n3.")]
    [InlineData("forming:n3 none forming:n2,n4", "start n2, n3 and n4.")]
    [InlineData("forming forming forming", "is being formed")]
    [InlineData("follower - -", "2 of its 3 replicas must be there, and 1 is: n2 does not answer, n3 does not answer.")]
    [InlineData("follower outcast stopped", "n2 has lost its disk, n3 has stopped.")]
    [InlineData("- - -", "and 0 are: n1 does not answer")]
    [InlineData("follower candidate -", "elect a leader")]
    [InlineData("serving follower -", null)]
    public void Group_WithoutALeader_SaysWhy(string roles, string? reason)
    {
        var group = Plans.Store().Groups[0];
        (string, ReplicaStatus?)[] asked = [.. roles.Split(' ').Select((role, index) => ($"n{index + 1}", role == "-" ? null : StatusOf(group, role, index)))];
        var trouble = GroupTrouble.Of(group, asked);
        Assert.True(reason is null ? trouble is null : trouble?.Contains(reason, StringComparison.Ordinal) == true, trouble);
    }

    [Theory]
    [InlineData(3, "build b1 is missing on n1, n2 and n3. Start n1 once with that build.")]
    [InlineData(2, "elect a leader")]
    public void Group_WhoseReplicasAllLackABuild_NamesItAndTheAdvice(int lacking, string reason)
    {
        var group = Plans.Store().Groups[0];
        var asked = Enumerable.Range(0, 3).Select(id => ($"n{id + 1}", (ReplicaStatus?)(StatusOf(group, "follower", id) with
        {
            Code = new BuildStatus("b2", Named: null) { Missing = id < lacking ? "b1" : null },
        })));
        Assert.Contains(reason, GroupTrouble.Of(group, [.. asked]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, "Its snapshot is missing or damaged on n1, n2 and n3.")]
    [InlineData(2, "elect a leader")]
    public void Group_WhoseReplicasAllLackTheirSnapshot_SaysSo(int lacking, string reason)
    {
        var group = Plans.Store().Groups[0];
        var asked = Enumerable.Range(0, 3)
            .Select(id => ($"n{id + 1}", (ReplicaStatus?)(StatusOf(group, "follower", id) with { HasLostSnapshot = id < lacking })));
        Assert.Contains(reason, GroupTrouble.Of(group, [.. asked]), StringComparison.Ordinal);
    }

    /// <summary>The first replica needs a snapshot of slot 100, and the second one of slot 50.</summary>
    [Theory]
    [InlineData("follower", 100, 0, true)]
    [InlineData("follower", 100, 49, true)]
    [InlineData("outcast", 0, 0, true)]
    [InlineData("follower", 100, 50, false)]
    [InlineData("follower", 0, 0, false)]
    [InlineData("starting", 0, 0, false)]
    [InlineData("stopped", 0, 0, false)]
    [InlineData(null, 0, 0, false)]
    public void Group_IsLost_OnlyIfNoMemberCanGiveAState(string? role, long lostSlot, long snapshotSlot, bool isLost)
    {
        var group = Plans.Store().Groups[0];
        (string, ReplicaStatus?)[] asked =
        [
            ("n1", StatusOf(group, "follower", 0) with { HasLostSnapshot = true, LostSlot = 100 }),
            ("n2", StatusOf(group, "follower", 1) with { HasLostSnapshot = true, LostSlot = 50 }),
            ("n3", role is null ? null : StatusOf(group, role, 2) with { LostSlot = lostSlot, SnapshotSlot = snapshotSlot }),
        ];

        Assert.Equal(isLost, GroupExistence.IsLost(group, asked));
    }

    [Fact]
    public void Group_WhoseLeaderReplaysItsLog_SaysHowFarItIs() => Assert.Contains(
        "n2 replays its log: slot 512 of 1,011",
        GroupTrouble.Of(Plans.Store().Groups[0], [("n1", null), ("n2", new ReplicaStatus { Role = "leader", AppliedUpTo = 512, ChosenUpTo = 1011 })]),
        StringComparison.Ordinal);

    [Fact]
    public void Group_WhoseReplicasAllReplayTheirLogs_SaysHowFarTheFirstIs()
    {
        var group = Plans.Store().Groups[0];
        (string, ReplicaStatus?)[] asked =
        [
            ("n1", StatusOf(group, "follower", 0) with { AppliedUpTo = 100, ChosenUpTo = 9000 }),
            ("n2", StatusOf(group, "follower", 1) with { AppliedUpTo = 4000, ChosenUpTo = 9000 }),
            ("n3", null),
        ];

        Assert.StartsWith("Each replica replays its log: n2 is at slot 4,000 of 9,000.", GroupTrouble.Of(group, asked), StringComparison.Ordinal);
    }

    /// <summary>The first start needs every node, and so does a service that comes into a running composition.</summary>
    [Fact]
    public async Task FirstStart_WithoutOneNode_NamesItInTheRefusal()
    {
        await using var cluster = await SiloCluster.StartSomeAsync(Plans.Store(), "n1", "n2", "gateway");
        InvocationReply? reply = null;
        await Until.TrueAsync(
            async () => (reply = await cluster.CallAsync("put", """{"key": "a", "value": 1}""", timeoutMs: 500)).Message.Contains("start n3.", StringComparison.Ordinal),
            "the caller is told which node is missing");
        Assert.Equal((CallStatus.Unavailable, Certainty.NotDone), (reply!.Status, reply.Certainty));
        await Until.TrueAsync(async () => (await cluster.View.GetStatusAsync()).Groups.All(static group => group.Trouble?.Contains("start n3.", StringComparison.Ordinal) == true), "the status names it too");
        await cluster.StartSiloAsync("n3");
        await cluster.UntilReadyAsync();
        Assert.All((await cluster.View.GetStatusAsync()).Groups, static group => Assert.True(group is { Trouble: null, TimeMs: > 0 }, group.Trouble));
    }

    private static ReplicaStatus StatusOf(GroupPlan group, string role, int id) => new()
    {
        Role = role == "serving" ? "leader" : role.Split(':')[0],
        AwaitedNodes = role.Split(':') is [_, var nodes] ? nodes.Split(',') : [],
        IsServing = role == "serving",
        Level = Levels.Newest,
        Replica = role is "none" or "starting" or "outcast" ? -1 : id,
        Members = role is "follower" or "candidate" or "serving" ? [.. group.Replicas.Select(static replica => new MemberEntry(replica.Id.Ordinal, replica.Node, replica.IsWitness, IsLearner: false))] : [],
    };
}
