using Csmr.Client;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>R8 on real servers, with keys that were moved to another group.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "system")]
public sealed class IncrementalBackupRunTests
{
    // The first backup is made as soon as there are data. Only one with all these keys has the 1 MiB of a base.
    private const int Keys = 21;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: club}
        services:
          notes: {machine: kv, partitions: {hash: {buckets: 16, groups: 2}}}
        expose: [notes]
        """;

    private const string Source = "[Entity] public sealed class Unused { [Creates] public void Make() { } }";

    private static readonly string Filler = new('x', 50_000);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task IncrementalBackup_IsSmall_AndRestoresAtTheStart_AndAfterAMerge()
    {
        using var folder = new TemporaryDirectory();
        var changes = await BackUpAsync(folder);
        Assert.InRange(new FileInfo(changes).Length, 1, 2000);

        await using var cluster = await DataCluster.StartAsync(Manifest, Source, options => RestoreFrom(options, changes));
        Assert.Equal(("changed", Filler), (await GetAsync(cluster, "k1"), await GetAsync(cluster, "k2")));

        await PutAsync(cluster, "k1", "later");
        await using var merge = ServerProcess.StartCli("backups", "merge", changes, folder.Sub("merged"));
        Assert.True(await merge.WaitForExitAsync(DataCluster.Limit) == 0, merge.Output);
        var whole = merge.Output.Trim();
        await cluster.CsmrAsync("checkpoint", "upload", Path.GetFileNameWithoutExtension(whole), whole);
        await cluster.CsmrAsync("checkpoint", "restore", Path.GetFileNameWithoutExtension(whole), "--yes");
        Assert.Equal(("changed", Filler), (await GetAsync(cluster, "k1"), await GetAsync(cluster, "k2")));
    }

    private static void RestoreFrom(ServerClusterOptions options, string file) =>
        options.Change("gw1", place => place.With("CSMR_RESTORE_FROM", file));

    private static async Task<string> BackUpAsync(TemporaryDirectory folder)
    {
        await using var cluster = await DataCluster.StartAsync(Manifest, Source, options => options.Change("gw1", place => place
            .With("CSMR_BACKUP_TO", folder.Path)
            .With("CSMR_BACKUP_SCHEDULE", "0 0 29 2 *")
            .With("CSMR_INCREMENTAL_BACKUPS_MIB", "1")));
        await cluster.CsmrAsync("move-keys", "notes.0", "--into", "notes.1", "--to", "k3");
        for (var key = 0; key < Keys; key++)
        {
            await PutAsync(cluster, $"k{key}", Filler);
        }

        await CreateAsync(cluster);
        await CreateAsync(cluster);
        Assert.True(Directory.GetFiles(folder.Sub("club"), "*.checkpoint").Length >= 2, "R9: two backups are whole");
        await PutAsync(cluster, "k1", "changed");
        var id = await CreateAsync(cluster);
        Assert.Matches($@"\n{id} .* changes since ", await cluster.CsmrAsync("backups", "list"));
        return Assert.Single(Directory.GetFiles(folder.Sub("club"), $"{id}.*.changes"));
    }

    private static async Task<string> CreateAsync(DataCluster cluster)
    {
        await Task.Delay(TimeSpan.FromSeconds(1), Cancellation); // pause: backups of the same second replace each other
        return (await cluster.CsmrAsync("backups", "create")).Split(' ', ':')[1];
    }

    private static async Task PutAsync(DataCluster cluster, string key, string value) =>
        await cluster.Client.InvokeAsync("put", new { key, value }, new CallOptions(), Cancellation);

    private static async Task<string?> GetAsync(DataCluster cluster, string key) =>
        (await cluster.Client.InvokeAsync("get", new { key }, new CallOptions(), Cancellation)).Result.GetString();
}
