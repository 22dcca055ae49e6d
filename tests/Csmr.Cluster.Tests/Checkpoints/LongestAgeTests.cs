using Csmr.Cluster.Tests.Clusters;
using Csmr.Storage.Snapshots;
using Csmr.TestKit;

namespace Csmr.Cluster.Tests.Checkpoints;

/// <summary>With a longest age, deleted values leave the files without a command, at each kind of replica.</summary>
[Trait("Long", "system")]
public sealed class LongestAgeTests
{
    private const string Gone = "Vanishing Lane 7";
    private const string Kept = "Staying Road 9";

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 1)]
    [InlineData(0, 3)]
    public async Task DeletedValue_LeavesEachFile_AndTheOthersStay(int witnesses, int lanes)
    {
        await using var cluster = await SiloCluster.StartAdjustedAsync(
            Plans.Store(witnesses, lanes),
            static settings => settings with { Retention = static kept => kept.EraseWithin = TimeSpan.FromSeconds(8) });
        await cluster.CallAsync("put", $$"""{"key": "ben", "value": "{{Kept}}"}""");

        // A run waits for the snapshot that a witness has read in the run before it, and holds up the next run so long.
        var limit = witnesses == 0 ? Until.Limit : Until.Limit + SnapshotStoreOptions.ReaderTime;

        // The second value comes after a run has ended.
        for (var round = 0; round < 2; round++)
        {
            await cluster.CallAsync("put", $$"""{"key": "anna", "value": "{{Gone}}"}""");
            await Until.TrueAsync(() => Find(cluster, Gone).Length > 0, "the value is in a file");
            await cluster.CallAsync("delete", """{"key": "anna"}""", key: $"delete {round}");
            await Until.TrueAsync(
                () => Task.FromResult(Find(cluster, Gone).Length == 0),
                "no file has the value",
                () => Task.FromResult(string.Join(", ", Find(cluster, Gone))),
                limit);
        }

        await Task.WhenAll(cluster.Plan.Nodes.Select(cluster.KillSiloAsync));
        Assert.Empty(Find(cluster, Gone));
        Assert.All(cluster.Plan.Nodes, node => Assert.NotEmpty(FileSearch.Find(cluster.DirectoryOf(node), Kept)));
    }

    private static string[] Find(SiloCluster cluster, string text) =>
        [.. cluster.Plan.Nodes.SelectMany(node => FileSearch.Find(cluster.DirectoryOf(node), text))];
}
