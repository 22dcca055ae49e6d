using System.Text;
using Csmr.Client;
using Csmr.Cluster.Tests.Atomic;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Hosting;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Upgrades;

/// <summary>A cluster is raised when all its silos know the new level, and never before (V9).</summary>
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
        var status = await cluster.UntilUpgradeAsync(static status => status.Obstacles.Count == 0);
        Assert.Equal((Levels.First, Levels.Newest, false), (status.Level, status.Newest, status.IsFinished));

        await cluster.StopSiloAsync("n3");
        status = await cluster.Upgrade.FinishAsync(TestContext.Current.CancellationToken);
        Assert.False(status.IsFinished);
        Assert.Contains(status.Obstacles, static obstacle => obstacle.StartsWith("n3 does not run and has replicas", StringComparison.Ordinal));
        Assert.All(cluster.Plan.Nodes, node => Assert.Equal("csmr-data 2", File.ReadLines(Path.Combine(cluster.DirectoryOf(node), "identity")).First()));

        await cluster.StartSiloAsync("n3");
        await cluster.UntilEveryReplicaFollowsAsync("events");
        status = await cluster.Upgrade.FinishAsync(TestContext.Current.CancellationToken);
        Assert.True(status.IsFinished, string.Join("; ", status.Obstacles));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 2}""")).Status);
        await cluster.UntilEqualAsync("events", 3);
    }

    [Fact]
    public async Task OperationThatRollsBackSteps_IsNotEnabledBeforeTheClusterIsRaised()
    {
        using var log = new LogLines();
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(UndoneCallTests.Manifest), silo => HaveOldData(silo.ConfigureLogging(logging => logging.AddProvider(log))));
        await Until.TrueAsync(() => log.Messages.Any(static message => message.GetValueOrDefault("ApiVersion") is "csmr/v2"), "a warning of the early manifest");
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "anna", "value": 1000}""")).Status);

        var early = await TransferAsync();
        Assert.Equal((CallStatus.UnknownOperation, Certainty.NotDone, "not-enabled"), (early.Status, early.Certainty, early.Code));
        Assert.Contains($"it needs level {Levels.TakesStepsBack}", early.Message, StringComparison.Ordinal);

        await cluster.UntilUpgradeAsync(static status => status.Obstacles.Count == 0);
        var status = await cluster.Upgrade.FinishAsync(TestContext.Current.CancellationToken);
        Assert.True(status.IsFinished, string.Join("; ", status.Obstacles));
        var done = await TransferAsync();
        Assert.True(done.Status == CallStatus.Done, done.Message);
        Assert.Contains("\"from\":700", Encoding.UTF8.GetString(done.Body), StringComparison.Ordinal);

        Task<InvocationReply> TransferAsync() => cluster.CallAsync("transfer", """{"from": "anna", "to": "carl", "amount": 300}""");
    }

    [Fact]
    public async Task StepsOfTheThirdVersion_AreNotEnabledBeforeTheClusterIsRaised()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Callers.ShopStepTests.Manifest), HaveOldData);

        var early = await cluster.CallAsync("cancel", """{"order": "o1"}""", timeoutMs: 1000);

        Assert.Equal(("not-enabled", Certainty.NotDone), (early.Code, early.Certainty));
        Assert.Contains($"it needs level {Levels.StepsReadMembers}", early.Message, StringComparison.Ordinal);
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

    private sealed class OldData(ISiloLevel kept) : ISiloLevel
    {
        public SiloLevel Current => kept.Current;

        public bool IsNew => false;

        public void Raise(SiloLevel level) => kept.Raise(level);
    }
}
