using Csmr.Chaos.Loads;
using Csmr.Chaos.Runs;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests;

/// <summary>
/// Real replica and gateway processes with seeds or PostgreSQL, under load and faults one after the other; judged by their disks and
/// by a search (docs/inside/reliability.md). The long run is <c>tests/Csmr.Chaos</c>'s command.
/// </summary>
[Collection(AloneCollection.Name)]
public sealed class ChaosTests(ITestOutputHelper output)
{
    /// <summary>Enough to meet every fault with calls under way, and little enough that the processes soon come back on two cores.</summary>
    internal static readonly LoadOptions Light = new() { PauseMs = 150 };

    [Theory]
    [InlineData(100, 3, "kill-leader,move-keys", Traits = ["Long", "system"])]
    [InlineData(102, 3, "kill-all,double-name,pause-leader-long,stop-postgres", Traits = ["Long", "chaos"])]
    [InlineData(103, 3, "kill-lane-leader,move-keys,kill-lane-leader,lost-disk,kill-gateways", Traits = ["Long", "chaos"])]
    public async Task Cluster_UnderLoadAndFaults_KeepsItsPromises(int seed, int replicas, string faults)
    {
        var usesSeeds = !faults.Contains("postgres", StringComparison.Ordinal);
        Assert.SkipWhen(!usesSeeds && PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        var report = await ChaosRun.RunAsync(
            new RunOptions
            {
                Duration = TimeSpan.FromHours(1),
                IsScripted = true,
                Seed = seed,
                Replicas = replicas,
                UsesSeeds = usesSeeds,
                Faults = faults.Split(','),
                Log = output.WriteLine,
                Load = Light,
                IsBrief = true,
            },
            TestContext.Current.CancellationToken);
        output.WriteLine(report.ToString());
        Assert.True(report.IsGood, report.ToString());
        Assert.Equal(faults.Split(',').Length, report.Faults.Count);
    }
}
