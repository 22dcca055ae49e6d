using Csmr.Chaos.Audit;
using Csmr.Chaos.Clocks;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.EndToEnd.Tests;

/// <summary>All processes die at once: the membership in PostgreSQL has them all for alive, and some never come back to where they were.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "chaos")]
public sealed class PowerLossTests(ITestOutputHelper output)
{
    private static readonly TimeSpan BackLimit = TimeSpan.FromMinutes(3);

    /// <summary>
    /// The clocks of the replicas were two hours ahead when they started, as those of machines that have just booted may be. Once they were dead, they looked alive for
    /// two hours, and nobody could take their places.
    /// </summary>
    [Fact]
    public async Task AllProcesses_KilledAfterStartsWithClocksAhead_HaveEachWriteOnceWithoutOneAndAtOtherPorts()
    {
        Assert.SkipWhen((PostgresServer.WhyNot ?? FakeClocks.WhyNot) is not null, PostgresServer.WhyNot ?? FakeClocks.WhyNot ?? "");
        var options = new ServerClusterOptions { Manifest = _ => File.ReadAllText(ServerProcess.Manifest("audited-store.yaml")), Log = output.WriteLine };
        await FakeClocks.PrepareAsync(options);
        var clocks = options.Belongings.OfType<FakeClocks>().Single();
        foreach (var replica in options.ReplicaNames)
        {
            clocks.Set(replica, TimeSpan.FromHours(2));
        }

        await using var cluster = await ServerCluster.StartAsync(options, TestContext.Current.CancellationToken);
        foreach (var replica in options.ReplicaNames)
        {
            clocks.SetRight(replica);
        }

        await using var load = new Load(() => cluster["gw1"].Process!.Http);
        load.Start(writers: 4);
        await load.WaitForAsync(100, BackLimit);
        await Task.WhenAll(cluster.Members.Select(static member => member.KillAsync()));
        await load.StopAsync();
        cluster["n2"].Move();
        cluster["gw2"].Move();
        await Task.WhenAll(cluster.Members.Where(static member => member.Name != "n3").Select(static member => member.StartAsync()));
        await cluster.WaitReadyAsync(BackLimit, TestContext.Current.CancellationToken);
        await AuditedStore.CheckNothingLostNothingDoubledAsync(cluster["gw2"].Process!.Http, load);
    }
}
