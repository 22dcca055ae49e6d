using System.Text;
using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Atomic;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Upgrades;

/// <summary>A cluster is raised when all its silos know the new level (V9). Older data go to the floor at once (V12).</summary>
public sealed class UpgradeTests
{
    private static readonly GroupId Kv = new("kv");

    [Fact]
    public async Task NewCluster_IsRaisedByItself_BeforeItIsReady()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store(), static silo => silo.AddIncomingGrainCallFilter<LateAgreement>());
        Assert.Contains($"level {Levels.Newest}", File.ReadLines(Path.Combine(cluster.DirectoryOf("n2"), "identity")));
        var status = await cluster.UntilUpgradeAsync(static status => status.IsFinished);
        Assert.Equal(Levels.Newest, status.Level);
        Assert.All(status.Groups, static group => Assert.Equal(Levels.Newest, group.Level));
        Assert.All(cluster.Plan.Nodes, node => Assert.Contains($"level {Levels.Newest}", File.ReadLines(Path.Combine(cluster.DirectoryOf(node), "identity"))));

        // A restart reads it from the disk, and goes on with it.
        await cluster.StopSiloAsync("n2");
        await cluster.StartSiloAsync("n2");
        await cluster.UntilEqualAsync("events", 3);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3, Traits = ["Long", "silos"])]
    public async Task ClusterWithData_WaitsForACommand_AndForEverySilo(int lanes)
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store(lanes: lanes), HaveOldData);
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Status);
        var status = await cluster.UntilUpgradeAsync(static status => status is { Obstacles.Count: 0, Level: > Levels.First });
        Assert.Equal((Levels.Floor, Levels.Newest, false), (status.Level, status.Newest, status.IsFinished));

        var atFloor = await ListReplicasAsync(cluster);
        Assert.All(atFloor, static replica => Assert.Equal(0, replica.SnapshotSlot));
        await cluster.StopSiloAsync("n3");
        status = await cluster.Upgrade.FinishAsync(TestContext.Current.CancellationToken);
        Assert.False(status.IsFinished);
        Assert.Contains(status.Obstacles, static obstacle => obstacle.StartsWith("n3 does not run and has replicas", StringComparison.Ordinal));
        Assert.All(cluster.Plan.Nodes, node => Assert.Contains($"level {Levels.Floor}", File.ReadLines(Path.Combine(cluster.DirectoryOf(node), "identity"))));

        await cluster.StartSiloAsync("n3");
        await cluster.UntilEveryReplicaFollowsAsync("events");
        status = await cluster.Upgrade.FinishAsync(TestContext.Current.CancellationToken);
        Assert.True(status.IsFinished, string.Join("; ", status.Obstacles));
        await UntilSnapshotsCoverAsync(cluster, atFloor.Max(static replica => replica.ChosenUpTo));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 2}""")).Status);
        await cluster.UntilEqualAsync("events", 3);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false, Traits = ["Long", "system"])]
    public async Task Groups_TakeNoCall_UntilAMajorityHasRaisedThemToTheFloor(bool hasOldData)
    {
        var agreement = new HeldAgreement();
        await using var cluster = await SiloCluster.StartSomeAsync(Plans.Store());
        Action<ISiloBuilder> hold = silo => silo.AddIncomingGrainCallFilter(agreement.Invoke);
        cluster.Adjust = silo => silo with { Further = silo.Further + (hasOldData ? (Action<ISiloBuilder>)HaveOldData : null) + hold };
        await Task.WhenAll(cluster.Plan.Nodes.Append("gateway").Select(cluster.StartSiloAsync));
        InvocationReply early = null!;
        await Until.TrueAsync(
            async () => (early = await PutAsync(timeoutMs: 200)).Message.Contains("It is at level 6", StringComparison.Ordinal),
            "the group has a leader");
        Assert.Equal((CallStatus.Unavailable, Certainty.NotDone, false), (early.Status, early.Certainty, cluster.View.IsReady));

        // Its word is not needed.
        await cluster.StopSiloAsync("n3");
        agreement.IsHeld = false;

        Assert.Equal(1, JsonElement.Parse((await PutAsync(timeoutMs: 60_000)).Body).GetProperty("version").GetInt64());
        await cluster.StartSiloAsync("n3");
        await cluster.UntilEqualAsync("kv", 3);
        await cluster.UntilUpgradeAsync(status => status.Level == (hasOldData ? Levels.Floor : Levels.Newest));

        Task<InvocationReply> PutAsync(int timeoutMs) => cluster.CallAsync("put", """{"key": "a", "value": 1}""", timeoutMs: timeoutMs);
    }

    /// <summary>Only the leader has agreed to the floor, and only its disk has the raise, when all servers are killed.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["Long", "silos"])]
    public async Task OldData_WhoseRaiseToTheFloorIsCutShort_LoseNothing_AndAreRaisedAfterwards(bool isLeaderBack)
    {
        var cut = new CutRaise();
        await using var cluster = await SiloCluster.StartSomeAsync(Plans.Store());
        cluster.Adjust = silo => silo with { Further = silo.Further + HaveOldData + (host => host.AddIncomingGrainCallFilter(cut.Invoke)) };
        await Task.WhenAll(cluster.Plan.Nodes.Append("gateway").Select(cluster.StartSiloAsync));
        var leader = await PutBelowTheFloorAsync(cluster);
        cut.Agreeing = leader;
        await Until.TrueAsync(() => cut.HasLostRaise, "the leader proposes the raise");
        var before = await ListReplicasAsync(cluster);
        Assert.All(before, static replica => Assert.Equal(Levels.First, replica.Level));

        await Task.WhenAll(cluster.Plan.Nodes.Append("gateway").Select(cluster.KillSiloAsync));
        cluster.Adjust = static silo => silo with { Further = silo.Further + HaveOldData };
        var first = cluster.Plan.Nodes.Append("gateway").Where(silo => isLeaderBack || silo != leader);
        await Task.WhenAll(first.Select(cluster.StartSiloAsync));

        var reply = await cluster.CallAsync("get", """{"key": "old"}""", timeoutMs: 60_000);
        Assert.Equal(7, JsonElement.Parse(reply.Body).GetProperty("result").GetInt32());
        if (!isLeaderBack)
        {
            await cluster.StartSiloAsync(leader);
        }

        await cluster.UntilUpgradeAsync(static status => status.Groups.All(static group => group.Level == Levels.Floor));
        await cluster.UntilEqualAsync("kv", 3);
        await UntilSnapshotsCoverAsync(cluster, before.Max(static replica => replica.ChosenUpTo));
    }

    /// <summary>After an outage, a gateway may start before the replicas. Clients repeat a call that is unavailable, but none that is not enabled.</summary>
    [Fact]
    public async Task Gateway_ThatHasHeardOfNoLevel_SaysThatTheGroupIsUnavailable()
    {
        const string Transfer = """{"from": "anna", "to": "carl", "amount": 300}""";
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(UndoneCallTests.Manifest));
        await cluster.UntilUpgradeAsync(static status => status.IsFinished);
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "anna", "value": 1000}""")).Status);
        await Task.WhenAll(cluster.Plan.Nodes.Append("gateway").Select(cluster.StopSiloAsync));
        await cluster.StartSiloAsync("gateway");

        var early = await cluster.CallAsync("transfer", Transfer, timeoutMs: 300);
        Assert.Equal((CallStatus.Unavailable, Certainty.NotDone, "unavailable"), (early.Status, early.Certainty, early.Code));

        var patient = cluster.CallAsync("transfer", Transfer, timeoutMs: 60_000);
        await Task.WhenAll(cluster.Plan.Nodes.Select(cluster.StartSiloAsync));
        Assert.Contains("\"from\":700", Encoding.UTF8.GetString((await patient).Body), StringComparison.Ordinal);
    }

    private static async Task<ReplicaStatus[]> ListReplicasAsync(SiloCluster cluster) =>
        [.. (await cluster.View.GetGroupAsync(Kv))!.Replicas.Select(static replica => replica.Status).OfType<ReplicaStatus>()];

    /// <summary>V13: no replica will execute the entries up to this slot again.</summary>
    private static Task UntilSnapshotsCoverAsync(SiloCluster cluster, long slot) => Until.TrueAsync(
        async () => (await ListReplicasAsync(cluster)).Count(replica => replica.SnapshotSlot > slot) == cluster.Plan.Nodes.Count,
        $"each replica has a snapshot behind slot {slot}");

    /// <summary>Writes as the gateway of an older release did. Returns the leader.</summary>
    private static async Task<string> PutBelowTheFloorAsync(SiloCluster cluster)
    {
        var put = new WireWriter();
        Invocation.Pack(put, "put", [Value.Of("old"), Value.OfJson("7"u8.ToArray())]);
        var batch = new WireWriter();
        var expiresAtMs = DateTimeOffset.UtcNow.AddMinutes(2).ToUnixTimeMilliseconds();
        var id = new RequestId(new SessionId(1, 2), 1);
        CommandBatch.Write([new Command(id, expiresAtMs, 0, IsCallerSession: false, put.ToArray())], batch);

        // The replicas on the first node stand first, and the leadership returns there.
        var leader = cluster.Plan.Nodes[0];
        var grain = cluster.ServicesOf("gateway").GetRequiredService<IGrainFactory>().GetGrain<IPaxosLogGrain>(ReplicaKey.Of(leader, Kv));
        await Until.TrueAsync(async () => await cluster.LeaderAsync(Kv.Name) == leader, $"{leader} leads");
        await cluster.UntilEveryReplicaFollowsAsync(Kv.Name);
        var answer = await grain.ProposeAsync(batch.ToArray());
        Assert.True(CommandBatch.ReadReplies(answer.Replies, 1).Single().Outcome?.IsDone);
        return leader;
    }

    /// <summary>The silo takes its directory for one that an older program has made.</summary>
    private static void HaveOldData(ISiloBuilder silo) =>
        silo.Services.AddSingleton<ISiloLevel>(static services => new OldData(services.GetService<ReplicaPorts>()?.Level?.Invoke() ?? new SiloLevelInMemory()));

    /// <summary>A silo that agrees to a level only when it is asked for the third time.</summary>
    private sealed class LateAgreement : IIncomingGrainCallFilter
    {
        private int _calls;

        public Task Invoke(IIncomingGrainCallContext context) =>
            context.MethodName == "AgreeAsync" && Interlocked.Increment(ref _calls) < 3 ? throw new TimeoutException() : context.Invoke();
    }

    private sealed class HeldAgreement
    {
        public volatile bool IsHeld = true;

        public Task Invoke(IIncomingGrainCallContext context) =>
            context.MethodName == "AgreeAsync" && IsHeld ? throw new TimeoutException() : context.Invoke();
    }

    /// <summary>Lets one silo agree to a level, and loses each message with a configuration.</summary>
    private sealed class CutRaise
    {
        public volatile string? Agreeing;
        public volatile bool HasLostRaise;

        public Task Invoke(IIncomingGrainCallContext context)
        {
            ReplicaKey.TryRead(context.TargetId.Key.ToString(), out var silo, out var group);
            if (context.MethodName == "AgreeAsync" && silo != Agreeing)
            {
                throw new TimeoutException();
            }

            if (context.MethodName != "DeliverAsync" || MessageCodec.Read((byte[])context.Request.GetArgument(2)!) is not Accept accept
                || !Array.Exists(accept.Entries, Entry.IsConfiguration))
            {
                return context.Invoke();
            }

            if (group == Kv)
            {
                HasLostRaise = true;
            }

            context.Result = null;
            return Task.CompletedTask;
        }
    }

    private sealed class OldData(ISiloLevel kept) : ISiloLevel
    {
        public SiloLevel Current => kept.Current;

        public bool IsNew => false;

        public void Raise(SiloLevel level) => kept.Raise(level);
    }
}
