using System.Text.Json;
using Csmr.Hosting.Options;

namespace Csmr.Cluster.Tests.Seeds;

/// <summary>The failures of processes and disks in <c>docs/operate/seeds.md</c>, with real journals and connections.</summary>
public sealed class SeedFailureTests
{
    [Fact]
    [Trait("Long", "system")]
    public async Task FirstStart_WithoutOneSeed_WaitsAndNamesIt_AndALaterStartNeedsTwo()
    {
        await using var cluster = new SeedCluster();
        var two = cluster.StartAsync("n1", "n2");
        var failure = await Assert.ThrowsAsync<StartException>(
            () => cluster.StartAsync("early", static settings => settings with { StartLimit = TimeSpan.FromSeconds(1) }));
        Assert.Equal(StartException.Trouble, failure.ExitCode);
        Assert.Contains($"n3 at {cluster.List.Find("n3")!.Address}", failure.Message, StringComparison.Ordinal);
        Assert.False(two.IsCompleted);

        await Task.WhenAll(two, cluster.StartAsync("n3", "gw"));
        var joined = await cluster.JoinAsync();
        await cluster.KillAsync("n1", "n2", "n3", "gw");
        await cluster.StartAsync("n2", "n3", "gw");
        Assert.Equal(joined.SiloAddress, Assert.Single((await cluster.ReadAsync()).Members).Item1.SiloAddress);
    }

    /// <summary>Each seed dies once, so the leader does too.</summary>
    [Fact]
    public async Task Seed_ThatDies_IsNotNeeded_AndComesBackWithItsDisk()
    {
        await using var cluster = await SeedCluster.StartWholeAsync(static settings => settings with { MissingLimit = TimeSpan.Zero });
        foreach (var seed in SeedCluster.Seeds)
        {
            await cluster.KillAsync(seed);
            await cluster.JoinAsync();
            await Until.TrueAsync(
                async () => await cluster.ReadAsync() is not null && !cluster["gw"].Voting.Contains(seed), "it is missed");
            await cluster.StartAsync(seed);
            await cluster.UntilAllVoteAsync();
        }

        Assert.Equal(3, (await cluster.ReadAsync()).Members.Count);
        Assert.Contains("gw: These seeds do not vote: ", cluster.Log, StringComparison.Ordinal);
        Assert.Contains("gw: All seeds vote again.", cluster.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("data", cluster.Log, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task TwoSeeds_Gone_LetNoSiloJoinUntilOneIsBack()
    {
        await using var cluster = await SeedCluster.StartWholeAsync(static settings => settings with { SilenceLimit = 30 * settings.Tick });
        await cluster.KillAsync("n1", "n3");
        var joining = cluster.JoinAsync();
        await cluster.UntilLoggedAsync("gw: The seeds do not answer");
        Assert.False(joining.IsCompleted);
        Assert.Empty(cluster["gw"].Voting);

        await cluster.StartAsync("n3");
        await joining;
        Assert.Contains("gw: The seeds answer again", cluster.Log, StringComparison.Ordinal);
    }

    /// <summary>In the end, no seed has its first disk. The logs are short, so the new replicas begin with snapshots.</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task Seeds_WithALostADamagedAndARestoredDisk_AreReplacedAndKeepTheTable()
    {
        await using var cluster = await SeedCluster.StartWholeAsync(
            static settings => settings with { Tune = static options => options with { SnapshotSlots = 4, RetainedBytes = 0 } });
        await HarmAsync("n1", directory => Directory.Delete(directory, recursive: true));
        await HarmAsync("n2", directory => File.WriteAllText(Path.Combine(directory, "identity"), "damaged"));
        var backup = $"{cluster.DirectoryOf("n3")}-backup";
        await HarmAsync("n3", directory => Copy(directory, backup));
        await UntilRememberedAsync();
        await HarmAsync("n3", directory =>
        {
            Directory.Delete(directory, recursive: true);
            Directory.Move(backup, directory);
        });
        await cluster.UntilLoggedAsync("n3: Seed n3 has no data. It copies");
        await cluster.UntilAllVoteAsync();

        Assert.Equal(20, (await cluster.ReadAsync()).Members.Count);
        Assert.Contains("Seed n1 has lost its data. The seeds replace it.", cluster.Log, StringComparison.Ordinal);
        Assert.Contains("identity is damaged", cluster.Log, StringComparison.Ordinal);
        Assert.Contains("n3: Seed n3 does not use its data: they are an older copy", cluster.Log, StringComparison.Ordinal);
        await Until.TrueAsync(
            () => SeedCluster.Seeds.All(seed => Directory.GetFiles(Path.Combine(cluster.DirectoryOf(seed), "snapshots")).Length == 1),
            "each seed keeps one snapshot");

        async Task HarmAsync(string seed, Action<string> harm)
        {
            await cluster.KillAsync(seed);
            harm(cluster.DirectoryOf(seed));
            for (var i = 0; i < 5; i++)
            {
                await cluster.JoinAsync();
            }

            await cluster.StartAsync(seed);
            await cluster.UntilAllVoteAsync();
        }

        // The second start of n3's disk is the first mark that the backup lacks.
        Task UntilRememberedAsync() => Until.TrueAsync(
            () => ReadStarts("n3").GetProperty("Disk").GetString() is { } disk && SeedCluster.Seeds[..2].All(seed =>
                ReadStarts(seed).GetProperty("Others").TryGetProperty(disk, out var mark) && mark.GetString()![0] == '2'),
            "the others remember the start of n3");

        JsonElement ReadStarts(string seed) =>
            JsonElement.Parse(File.ReadAllText(Path.Combine(cluster.DirectoryOf(seed), "starts.json")));
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task MostDisks_Lost_MakeANewTable_AndServersThatKnowTheOldOneEnd()
    {
        await using var cluster = await SeedCluster.StartWholeAsync();
        await cluster.JoinAsync();
        await cluster.KillAsync("n1", "n2");
        Directory.Delete(cluster.DirectoryOf("n1"), recursive: true);
        Directory.Delete(cluster.DirectoryOf("n2"), recursive: true);
        await cluster.StartAsync("n1", "n2");

        Assert.Contains("n3: Seed n3 does not use its data: too many seeds have lost their data", cluster.Log, StringComparison.Ordinal);
        var entry = cluster.MakeEntry(SiloStatus.Active);
        var signOfLife = cluster["gw"].Table.UpdateIAmAliveAsync(entry, TestContext.Current.CancellationToken);
        Assert.Same(await Assert.ThrowsAsync<StartException>(() => signOfLife), await cluster["gw"].Failed);
        Assert.Empty((await cluster.ReadAsync("n1")).Members);
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task List_ChangedWhileAllAreStopped_MakesANewTable()
    {
        await using var cluster = new SeedCluster();
        await cluster.StartAsync("n1", settings => settings with { List = new SeedList([cluster.List.Seeds[0]]) });
        await cluster.JoinAsync("n1");
        await cluster.KillAsync("n1");
        await cluster.StartAsync("n1", "n2", "n3");

        Assert.Contains("n1: Seed n1 does not use its data: they belong to the seeds n1.", cluster.Log, StringComparison.Ordinal);
        Assert.Empty((await cluster.ReadAsync("n1")).Members);
    }

    private static void Copy(string from, string to)
    {
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }
}
