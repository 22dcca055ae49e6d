using Csmr.Chaos.Upgrades;
using Csmr.Harness;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests;

/// <summary>
/// A cluster of each release is upgraded to today's build, process by process, under load; one replica is rolled back on the way. The run with further
/// faults is the command <c>upgrade</c> of <c>tests/Csmr.Chaos</c> (docs/inside/reliability.md).
/// </summary>
[Collection(AloneCollection.Name)]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    public static TheoryData<string> Commits => [.. ReleasedFiles.Commits];

    [Theory]
    [Trait("Long", "upgrade")]
    [MemberData(nameof(Commits))]
    public async Task ReleasedCluster_IsUpgradedUnderLoad(string commit)
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        var options = UpgradeRun.BriefOptionsWith(ReleasedFiles.Of(commit), seed: 103) with { Log = output.WriteLine };
        var report = await UpgradeRun.RunAsync(options, TestContext.Current.CancellationToken);
        output.WriteLine(report.ToString());
        Assert.True(report.IsGood, report.ToString());
        Assert.Equal(options.Faults, report.Faults.Select(static fault => fault.Name));
    }
}
