using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Chaos.Upgrades;
using Csmr.Harness;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests;

/// <summary>Today's server opens what a released one has stored, and answers as that one did. It may say more.</summary>
public sealed class ReleasedDataTests
{
    public static TheoryData<string> Commits => [.. ReleasedFiles.Commits];

    public static TheoryData<string> CommitsWithTables =>
        [.. ReleasedFiles.All.Where(static release => release.Level >= ReleasedFiles.Of("1.3.0").Level).Select(static release => release.Commit)];

    /// <summary>The released server was killed in the midst of its work: snapshots, journals behind them, moved keys, every shipped machine.</summary>
    [Theory]
    [Trait("Long", "system")]
    [MemberData(nameof(Commits))]
    public async Task Data_OfAKilledServer_AreOpenedAgainAndAgain(string commit)
    {
        var (release, manifest) = Open(commit);
        using var folder = new TemporaryDirectory();
        release.UnpackData(folder.Path);
        for (var start = 0; start < 2; start++)
        {
            await using var server = await ServerProcess.StartReadyAsync("--manifest", manifest, "--data", folder.Sub("data"));
            await CheckAnswersAsync(server.Http, release);
            Assert.Equal(0, await server.TerminateAsync());
        }
    }

    /// <summary>The tables have migrated entities and indexes. Tables that the server builds again would get other ids.</summary>
    [Theory]
    [Trait("Long", "system")]
    [MemberData(nameof(CommitsWithTables))]
    public async Task Tables_AreOpenedWhereTheyAre_AndTakeWrites(string commit)
    {
        var (release, manifest) = Open(commit);
        using var folder = new TemporaryDirectory();
        release.UnpackData(folder.Path);
        var stored = ListTables(folder.Sub("data"));
        Assert.Contains(stored, static table => table.Contains("/products/", StringComparison.Ordinal));

        await using var server = await ServerProcess.StartReadyAsync(
            "--manifest", manifest, "--data", folder.Sub("data"), "--state-on-disk", "always");
        await CheckAnswersAsync(server.Http, release);
        Assert.DoesNotContain(ListTables(folder.Sub("data")), IsOfWork);
        await FinishUpgradeAsync(server.Http);
        Assert.True(await Wait.SparinglyAsync(TimeSpan.FromMinutes(2), HasWorkMovedAsync, TestContext.Current.CancellationToken));
        await CheckAnswersAsync(server.Http, release);
        var offer = new { key = "later", price = 1.5m, tag = "new" };
        using var offered = await server.Http.PostAsJsonAsync("/v1/offer", offer, TestContext.Current.CancellationToken);

        Assert.True(offered.IsSuccessStatusCode, server.Output);
        Assert.Equal(0, await server.TerminateAsync());
        var kept = stored.Where(table => !IsCopied(table)).ToArray();
        Assert.True(2 * kept.Length > stored.Length, server.Output);
        Assert.Equal(kept, ListTables(folder.Sub("data")).Where(table => !IsOfWork(table) && !IsCopied(table)));

        // The release was killed, so some replicas do not know that the entries before another one's snapshot are chosen. Whether they
        // copy that snapshot depends on who is elected, and how soon.
        bool IsCopied(string table) => table.Split('/') is [.., var node, "tables", var group, _, _]
            && server.Output.Contains($"group {group} at {node} has copied the state", StringComparison.Ordinal);

        static bool IsOfWork(string table) => table.Split('/')[^3] is "flows" or "jobs" or "times";

        // Workflows, queues and schedules get their first tables when the upgrade is finished, at each of the three replicas.
        Task<bool> HasWorkMovedAsync() => Task.FromResult(ListTables(folder.Sub("data")).Count(IsOfWork) == 3 * 3);
    }

    /// <summary>The newest backup has only the changes since its base.</summary>
    [Theory]
    [Trait("Long", "upgrade")]
    [MemberData(nameof(CommitsWithTables))]
    public async Task IncrementalBackup_IsRestoredAtTheStart(string commit)
    {
        var (release, manifest) = Open(commit);
        using var folder = new TemporaryDirectory();
        release.UnpackData(folder.Path);
        var backups = folder.Sub("data/backups/released");
        var newest = Path.GetFileName(Assert.Single(Directory.GetFiles(backups, "*.changes"))).Split('.')[0];

        await using var server = await ServerProcess.StartReadyAsync(
            "--manifest", manifest, "--data", folder.Sub("empty"), "--restore-from", backups);

        await CheckAnswersAsync(server.Http, release);
        Assert.Contains($"Restored backup {newest}", server.Output, StringComparison.Ordinal);
    }

    /// <summary>The groups of a release cannot say whether they have data.</summary>
    [Theory]
    [Trait("Long", "upgrade")]
    [MemberData(nameof(Commits))]
    public async Task RestoreAtTheStart_LeavesReleasedDataAlone_AndTakesAReleasedCheckpoint(string commit)
    {
        var (release, manifest) = Open(commit);
        using var folder = new TemporaryDirectory();
        release.UnpackData(folder.Path);
        foreach (var (data, line) in new[] { ("data", "--restore-from has no effect"), ("empty", "Restored backup whole") })
        {
            await using var server = await ServerProcess.StartReadyAsync(
                "--manifest", manifest, "--data", folder.Sub(data), "--restore-from", folder.Sub("data/checkpoints/whole.checkpoint"));
            await CheckAnswersAsync(server.Http, release);
            Assert.Contains(line, server.Output, StringComparison.Ordinal);
            Assert.DoesNotContain("AWSSDK", await File.ReadAllTextAsync($"/proc/{server.Id}/maps", TestContext.Current.CancellationToken));
        }
    }

    /// <summary>A new cluster has the newest level, so the latest release refuses its directory.</summary>
    [Theory]
    [Trait("Long", "upgrade")]
    [MemberData(nameof(Commits))]
    public async Task Checkpoint_IsRestoredIntoAnEmptyServer(string commit)
    {
        var (release, manifest) = Open(commit);
        using var folder = new TemporaryDirectory();
        release.UnpackData(folder.Path);
        var checkpoints = Directory.CreateDirectory(folder.Sub("empty/checkpoints"));
        File.Move(folder.Sub("data/checkpoints/whole.checkpoint"), Path.Combine(checkpoints.FullName, "whole.checkpoint"));
        await using var server = await ServerProcess.StartReadyAsync("--manifest", manifest, "--data", folder.Sub("empty"));
        await DoJobAsync(server.Http, "/v1/checkpoints/whole/restore", new { });
        await CheckAnswersAsync(server.Http, release);

        await AwaitUpgradeAsync(server.Http);
        await server.KillAsync();
        await using var released = new ReleasedServer(ReleasedFiles.Latest);
        await using var old = ServerProcess.Start(
            null, new Place { Build = released.Folder }, null,
            "--manifest", manifest, "--data", folder.Sub("empty"), "--urls", $"http://127.0.0.1:{PortAllocator.Next()}");
        Assert.NotEqual(0, await old.WaitForExitAsync(TimeSpan.FromMinutes(2)));
        Assert.Contains(ReleasedServer.RefusalOfNewerData, old.Output, StringComparison.Ordinal);
    }

    /// <summary>The way back from an upgrade that is not finished: the released server restores what today's has saved.</summary>
    [Fact]
    [Trait("Long", "upgrade")]
    public async Task Checkpoint_OfTodaysServerBeforeTheFinish_IsRestoredIntoTheReleasedOne()
    {
        var (release, manifest) = Open(ReleasedFiles.Latest.Commit);
        using var folder = new TemporaryDirectory();
        release.UnpackData(folder.Path);
        await using (var server = await ServerProcess.StartReadyAsync("--manifest", manifest, "--data", folder.Sub("data"), "--finish-upgrade-hours", "never"))
        {
            await DoJobAsync(server.Http, "/v1/checkpoints", new { id = "back" });
            Assert.Equal(0, await server.TerminateAsync());
        }

        var checkpoints = Directory.CreateDirectory(folder.Sub("empty/checkpoints"));
        File.Move(folder.Sub("data/checkpoints/back.checkpoint"), Path.Combine(checkpoints.FullName, "back.checkpoint"));
        await using var released = new ReleasedServer(release);
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        await using var old = ServerProcess.Start(url, new Place { Build = released.Folder }, null, "--manifest", manifest, "--data", folder.Sub("empty"), "--urls", url.OriginalString);
        await old.WaitReadyAsync(TestContext.Current.CancellationToken);
        await DoJobAsync(old.Http, "/v1/checkpoints/back/restore", new { });
        await CheckAnswersAsync(old.Http, release);
    }

    [Fact]
    [Trait("Long", "upgrade")]
    public async Task Checkpoint_WithIdempotencyKeys_IsRestoredOnlyAfterTheUpgrade()
    {
        var (release, manifest) = Open("1.1.0");
        using var folder = new TemporaryDirectory();
        await using (var newer = await ServerProcess.StartReadyAsync("--manifest", manifest, "--data", folder.Sub("newer")))
        {
            await AwaitUpgradeAsync(newer.Http);
            newer.Http.DefaultRequestHeaders.Add("Idempotency-Key", "once");
            using var paid = await newer.Http.PostAsJsonAsync("/v1/pay", new { key = "new" }, TestContext.Current.CancellationToken);
            Assert.True(paid.IsSuccessStatusCode);
            newer.Http.DefaultRequestHeaders.Remove("Idempotency-Key");
            await DoJobAsync(newer.Http, "/v1/checkpoints", new { id = "later", services = (string[])["carts"] });
        }

        release.UnpackData(folder.Path);
        File.Move(folder.Sub("newer/checkpoints/later.checkpoint"), folder.Sub("data/checkpoints/later.checkpoint"));
        await using var server = await ServerProcess.StartReadyAsync(
            "--manifest", manifest, "--data", folder.Sub("data"), "--finish-upgrade-hours", "never");
        var refused = await RunJobAsync(server.Http, "/v1/checkpoints/later/restore", new { });
        Assert.Contains("finish the upgrade first", refused.GetProperty("error").GetString(), StringComparison.Ordinal);
        await CheckAnswersAsync(server.Http, release);

        await FinishUpgradeAsync(server.Http);
        await DoJobAsync(server.Http, "/v1/checkpoints/later/restore", new { });
    }

    private static (ReleasedFiles Release, string Manifest) Open(string commit) =>
        (ReleasedFiles.Of(commit), Path.Combine(ReleasedFiles.Of(commit).Manifests, "released.yaml"));

    /// <summary>Lists the databases of RocksDB, each with the id that it got when it was made.</summary>
    private static string[] ListTables(string data) =>
    [
        .. Directory.GetFiles(data, "IDENTITY", SearchOption.AllDirectories)
            .Select(static file => $"{file}: {File.ReadAllText(file)}").Order(StringComparer.Ordinal),
    ];

    private static async Task AwaitUpgradeAsync(HttpClient http) => Assert.True(await Wait.UntilAsync(TimeSpan.FromMinutes(2), async () =>
        (await http.GetFromJsonAsync<JsonElement>("/v1/upgrade", TestContext.Current.CancellationToken))
        .GetProperty("isFinished").GetBoolean()));

    // The route refuses with 409, and says to try again, while a group has no leader or a server is slow to answer.
    private static async Task FinishUpgradeAsync(HttpClient http)
    {
        var answer = "";
        var isFinished = await Wait.SparinglyAsync(TimeSpan.FromMinutes(2), TryAsync, TestContext.Current.CancellationToken);
        Assert.True(isFinished, answer);

        async Task<bool> TryAsync()
        {
            using var response = await http.PostAsJsonAsync("/v1/upgrade/finish", new { }, TestContext.Current.CancellationToken);
            answer = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
            TestContext.Current.TestOutputHelper!.WriteLine(answer);
            Assert.True(response.IsSuccessStatusCode || response.StatusCode == System.Net.HttpStatusCode.Conflict, answer);
            return response.IsSuccessStatusCode;
        }
    }

    private static async Task DoJobAsync(HttpClient http, string path, object body)
    {
        var job = await RunJobAsync(http, path, body);
        Assert.True(job.GetProperty("state").GetString() == "done", job.ToString());
    }

    private static async Task<JsonElement> RunJobAsync(HttpClient http, string path, object body)
    {
        using var accepted = await http.PostAsJsonAsync(path, body, TestContext.Current.CancellationToken);
        var job = await accepted.Content.ReadFromJsonAsync<JsonElement>(TestContext.Current.CancellationToken);
        Assert.True(accepted.IsSuccessStatusCode, job.ToString());
        var isOver = await Wait.UntilAsync(TimeSpan.FromMinutes(2), async () =>
        {
            job = await http.GetFromJsonAsync<JsonElement>($"/v1/jobs/{job.GetProperty("job").GetString()}", TestContext.Current.CancellationToken);
            return job.GetProperty("state").GetString() != "running";
        });
        Assert.True(isOver, job.ToString());
        return job;
    }

    private static async Task CheckAnswersAsync(HttpClient http, ReleasedFiles release)
    {
        var differences = new List<string>();
        foreach (var line in release.ReadAnswers())
        {
            using var call = JsonDocument.Parse(line);
            if (call.RootElement.TryGetProperty("until", out var until) && until.GetDateTime() <= DateTime.UtcNow.Date)
            {
                // Leases and times to live end.
                continue;
            }

            var (operation, body) = (call.RootElement.GetProperty("operation").GetString(), call.RootElement.GetProperty("body"));
            using var answer = await http.PostAsJsonAsync($"/v1/{operation}", body, TestContext.Current.CancellationToken);
            var now = await answer.Content.ReadFromJsonAsync<JsonElement>(TestContext.Current.CancellationToken);
            if (ToldThen.FindMissing(call.RootElement.GetProperty("answer"), now) is { } missing)
            {
                differences.Add($"{operation} {body}: {missing}");
            }
        }

        Assert.Empty(differences);
    }
}
