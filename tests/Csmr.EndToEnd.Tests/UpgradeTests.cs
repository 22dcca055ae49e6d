using Csmr.Chaos.Upgrades;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests;

/// <summary>
/// A cluster of the latest release is upgraded to today's build, process by process, under load; one replica is rolled back on the way.
/// The run with further faults is the command <c>upgrade</c> of <c>tests/Csmr.Chaos</c> (docs/inside/reliability.md).
/// </summary>
[Collection(AloneCollection.Name)]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Long", "upgrade")]
    public async Task ClusterOfTheLatestRelease_IsUpgradedUnderLoad()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        var options = UpgradeRun.BriefOptionsWith(seed: 103) with { Log = output.WriteLine };
        var report = await UpgradeRun.RunAsync(options, TestContext.Current.CancellationToken);
        output.WriteLine(report.ToString());
        Assert.True(report.IsGood, report.ToString());
        Assert.Equal(options.Faults, report.Faults.Select(static fault => fault.Name));
    }
}
