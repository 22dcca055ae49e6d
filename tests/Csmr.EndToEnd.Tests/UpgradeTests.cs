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
    public static TheoryData<string> OlderCommits => [.. ReleasedFiles.Commits.SkipLast(1)];

    [Fact]
    [Trait("Long", "upgrade")]
    public Task ClusterOfTheLatestRelease_IsUpgradedUnderLoad() => UpgradeAsync(ReleasedFiles.Latest);

    [Theory]
    [Trait("Long", "older")]
    [MemberData(nameof(OlderCommits))]
    public Task ClusterOfAnOlderRelease_IsUpgradedUnderLoad(string commit) => UpgradeAsync(ReleasedFiles.Of(commit));

    private async Task UpgradeAsync(ReleasedFiles release)
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        var options = UpgradeRun.BriefOptionsWith(release, seed: 103) with { Log = output.WriteLine };
        var report = await UpgradeRun.RunAsync(options, TestContext.Current.CancellationToken);
        output.WriteLine(report.ToString());
        Assert.True(report.IsGood, report.ToString());
        Assert.Equal(options.Faults, report.Faults.Select(static fault => fault.Name));
    }
}
