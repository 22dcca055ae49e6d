using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Backups;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Hosting;
using Csmr.Grains.Moves;
using Csmr.Harness;
using Csmr.Replication.Ports;
using Csmr.Storage.Backups;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Checkpoints;

/// <summary>Backups by schedule, and the restore of a new cluster, over real silos that are killed at work.</summary>
public sealed class BackupTests : IDisposable
{
    private const int Fillers = 80;

    private static readonly Plan Shop = SamplePlan.OfText("""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        services:
          store: {machine: kv, spares: 1}
        compose:
          api: {partition: {by: {get: key, put: key}, ranges: [{service: store}]}}
        expose: [api]
        """);

    private readonly TemporaryDirectory _directory = new();
    private volatile DateTimeOffset[] _times = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private BackupStore Store => new(new DirectoryFolder(_directory.Path));

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("Long", "silos")]
    public async Task List_OfASlowFolder_IsTheLastKnownOne_WithItsTime()
    {
        var (folder, slow) = (new FaultyFolder(_directory.Path), new TaskCompletionSource());
        await using var cluster =
            await SiloCluster.StartAdjustedAsync(Shop, silo => silo.Name == "n1" ? silo with { Backups = Options(folder) } : silo);
        await PutAsync(cluster, "apple", "1");
        await Until.TrueAsync(async () => (await Backups(cluster).ListAsync()).Backups.Count > 0, "the first backup is made");
        var known = await Backups(cluster).ListAsync();

        folder.BeforeList = slow.Task;
        var slowSince = DateTimeOffset.UtcNow;
        var late = await Backups(cluster).ListAsync();
        Assert.Equal(known.Backups, late.Backups);
        Assert.True(late.ListedAt <= slowSince);

        slow.SetResult();
        await Until.TrueAsync(async () => (await Backups(cluster).ListAsync()).ListedAt is null, "the list is new again");
    }

    /// <summary>A silo leaves its work half done in both cases. After a kill, the others need some seconds to notice.</summary>
    [Theory]
    [InlineData(false, Traits = ["Long", "silos"])]
    [InlineData(true, Traits = ["Long", "chaos"])]
    public async Task Backups_OfSilosThatEndAtWork_AreMadeOnce_AndANewClusterRestoresOneOnce(bool kills)
    {
        var old = await BackUpAsync(kills);

        // The newest one is damaged at its end, when most of it is loaded already.
        await File.AppendAllTextAsync(_directory.Sub(old[0].Id + BackupStore.Extension), "x", Cancellation);
        var hanging = new FaultyFolder(_directory.Path) { HangsFrom = 1 };
        await using var cluster = await SiloCluster.StartSomeAsync(Shop, "n1");

        // After this restart, the cluster does not raise its level by itself.
        await cluster.StopSiloAsync("n1");
        cluster.Backups = silo => silo == "gateway-a"
            ? Restoring(hanging)
            : new BackupOptions { AwaitsRestore = true, Pause = Options(hanging).Pause };
        await Task.WhenAll(Shop.Nodes.Append("gateway").Append("gateway-a").Select(cluster.StartSiloAsync));
        await hanging.Hung.WaitAsync(Until.Limit, Cancellation);
        var refused = await cluster.CallAsync("put", """{"key": "early", "value": 1}""");
        Assert.Equal((CallStatus.Unavailable, Certainty.NotDone, false), (refused.Status, refused.Certainty, cluster.View.TakesCalls));
        var tried = await Backups(cluster).CreateAsync();
        Assert.Contains("has no data yet", (await EndAsync(cluster, tried)).Error, StringComparison.Ordinal);

        await (kills ? cluster.KillSiloAsync("gateway-a") : cluster.StopSiloAsync("gateway-a"));
        cluster.Backups = _ => Restoring(new FaultyFolder(_directory.Path));
        await cluster.StartSiloAsync("gateway-b");
        await cluster.UntilReadyAsync();
        Assert.Equal(("2", "0"), (await GetAsync(cluster, "apple"), await GetAsync(cluster, "zebra")));

        // It is another cluster: it keeps one backup, and leaves the old ones alone.
        await PutAsync(cluster, "apple", "4");
        Assert.Equal(JobState.Done, (await EndAsync(cluster, await Backups(cluster).CreateAsync())).State);
        var list = await Backups(cluster).ListAsync();
        Assert.Equal(list.Identity, list.Backups[0].Identity);
        Assert.Equal(old.Select(static backup => backup.Id), list.Backups.Skip(1).Select(static backup => backup.Id));
        await PutAsync(cluster, "apple", "5");

        foreach (var silo in new[] { "gateway-b", "gateway" })
        {
            await cluster.StopSiloAsync(silo);
        }

        await cluster.StartSiloAsync("gateway");
        await cluster.UntilReadyAsync();
        Assert.Equal("5", await GetAsync(cluster, "apple"));
    }

    /// <summary>Makes three backups of which two stay. Their key 'apple' was moved, and has the values 3 and 2.</summary>
    private async Task<StoredBackup[]> BackUpAsync(bool kills)
    {
        FaultyFolder first = new(_directory.Path), second = new(_directory.Path);
        await using var cluster = await SiloCluster.StartAsync(Shop);
        await RequireWarningOfAWrongFolderAsync(cluster);
        await PutAsync(cluster, "apple", "1");
        await PutAsync(cluster, "zebra", "0");
        await Filling.RunAsync(Fillers, i => PutAsync(cluster, $"x{i}", $"\"{new string('x', 60_000)}\""));
        var move = cluster.ServicesOf("gateway").GetRequiredService<IKeyMoves>()
            .Move(new GroupId("store"), "a", "m", new GroupId("store.spare0"));
        Assert.Equal(JobState.Done, (await EndAsync(cluster, move)).State);
        Assert.Equal(JobRefusal.NotHere, (await Assert.ThrowsAsync<JobRefusedException>(Backups(cluster).ListAsync)).Reason);

        cluster.Backups = silo => Options(silo == "gateway-a" ? first : second) with { KeptMax = 2 };
        await Task.WhenAll(cluster.StartSiloAsync("gateway-a"), cluster.StartSiloAsync("gateway-b"));
        var start = (await UntilNewestAsync(DateTimeOffset.MinValue))[0].DueAt;
        await UntilIdleAsync(cluster);

        // The first silo has written the file, and dies before it is verified.
        await PutAsync(cluster, "apple", "2");
        first.HangsFrom = 0;
        var due = await MakeDueAsync(start);
        await first.Hung.WaitAsync(Until.Limit, Cancellation);
        Assert.Equal(start, (await Store.ListAsync(Cancellation))[0].DueAt);
        await (kills ? cluster.KillSiloAsync("gateway-a") : cluster.StopSiloAsync("gateway-a"));
        await UntilNewestAsync(due);
        await UntilIdleAsync(cluster);

        // Two due times pass while the folder is down. One backup makes up for both.
        var gauges = cluster.ServicesOf("gateway-b").GetRequiredService<BackupMaker>().Gauges;
        second.IsDown = true;
        await Until.TrueAsync(() => gauges.Failures > 0, "the failure is counted");
        await PutAsync(cluster, "apple", "3");
        var last = await MakeDueAsync(await MakeDueAsync(due));
        Assert.Equal("the folder is down", (await Assert.ThrowsAsync<JobRefusedException>(Backups(cluster).ListAsync)).Message);
        second.IsDown = false;
        await UntilNewestAsync(last);
        await UntilIdleAsync(cluster);
        var kept = await Store.ListAsync(Cancellation);
        Assert.Equal([last, due], kept.Select(static backup => backup.DueAt));
        Assert.Equal((4, 0), (Directory.GetFiles(_directory.Path).Length, gauges.OverdueSeconds));
        return [.. kept];
    }

    /// <summary>The cluster has no data yet.</summary>
    private async Task RequireWarningOfAWrongFolderAsync(SiloCluster cluster)
    {
        var file = _directory.Sub("file");
        await File.WriteAllTextAsync(file, "", Cancellation);
        cluster.Backups = _ => Options(new FaultyFolder(Path.Combine(file, "shop")));
        await cluster.StartSiloAsync("gateway-c");
        var maker = cluster.ServicesOf("gateway-c").GetRequiredService<BackupMaker>();
        await Until.TrueAsync(
            async () => (await maker.ListAsync()).Failure?.EndsWith("is a file. Name a directory", StringComparison.Ordinal) == true,
            "the list names the failure");
        await cluster.StopSiloAsync("gateway-c");
        File.Delete(file);
    }

    private BackupOptions Options(FaultyFolder folder) => new()
    {
        Target = new BackupStore(folder),
        FindNext = after => _times.Where(time => time > after).Cast<DateTimeOffset?>().FirstOrDefault(),
        Pause = TimeSpan.FromMilliseconds(50),
    };

    private BackupOptions Restoring(FaultyFolder folder) =>
        Options(folder) with { AwaitsRestore = true, Source = new BackupStore(folder), KeptMax = 1 };

    private async Task<DateTimeOffset> MakeDueAsync(DateTimeOffset after)
    {
        var due = after.AddSeconds(1);
        await Until.TrueAsync(() => DateTimeOffset.UtcNow >= due, "the time has come");
        _times = [.. _times, due];
        return due;
    }

    private async Task<IReadOnlyList<StoredBackup>> UntilNewestAsync(DateTimeOffset due)
    {
        IReadOnlyList<StoredBackup> all = [];
        await Until.TrueAsync(
            async () => (all = await Store.ListAsync(Cancellation)) is [var newest, ..] && newest.DueAt >= due, $"{due} has a backup");
        return all;
    }

    private static IClusterBackups Backups(SiloCluster cluster) => cluster.ServicesOf("gateway").GetRequiredService<IClusterBackups>();

    private static IClusterCheckpoints Jobs(SiloCluster cluster) => cluster.ServicesOf("gateway").GetRequiredService<IClusterCheckpoints>();

    private static Task UntilIdleAsync(SiloCluster cluster) => Until.TrueAsync(
        async () => (await Jobs(cluster).ListJobsAsync()).Items.All(static job => job.State != JobState.Running), "no job runs");

    private static async Task<JobStatus> EndAsync(SiloCluster cluster, JobStatus job)
    {
        await Until.TrueAsync(async () => (job = (await Jobs(cluster).FindJobAsync(job.Id))!).State != JobState.Running, $"{job} ends");
        return job;
    }

    private static async Task PutAsync(SiloCluster cluster, string key, string value) =>
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", $$"""{"key": "{{key}}", "value": {{value}}}""")).Status);

    private static async Task<string> GetAsync(SiloCluster cluster, string key)
    {
        using var body = JsonDocument.Parse((await cluster.CallAsync("get", $$"""{"key": "{{key}}"}""")).Body);
        return body.RootElement.GetProperty("result").GetRawText();
    }
}
