using System.Text;
using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Atomic;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Hosting;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Upgrades;

/// <summary>A cluster is raised when all its silos know the new level (V9). Older data go to the floor at once (V12).</summary>
public sealed class UpgradeTests
{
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

        await cluster.StopSiloAsync("n3");
        status = await cluster.Upgrade.FinishAsync(TestContext.Current.CancellationToken);
        Assert.False(status.IsFinished);
        Assert.Contains(status.Obstacles, static obstacle => obstacle.StartsWith("n3 does not run and has replicas", StringComparison.Ordinal));
        Assert.All(cluster.Plan.Nodes, node => Assert.Contains($"level {Levels.Floor}", File.ReadLines(Path.Combine(cluster.DirectoryOf(node), "identity"))));

        await cluster.StartSiloAsync("n3");
        await cluster.UntilEveryReplicaFollowsAsync("events");
        status = await cluster.Upgrade.FinishAsync(TestContext.Current.CancellationToken);
        Assert.True(status.IsFinished, string.Join("; ", status.Obstacles));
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

    private sealed class OldData(ISiloLevel kept) : ISiloLevel
    {
        public SiloLevel Current => kept.Current;

        public bool IsNew => false;

        public void Raise(SiloLevel level) => kept.Raise(level);
    }
}
