using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Csmr.Chaos.Upgrades;
using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.Mutation;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests.Builds;

/// <summary>Real servers change their build one after another, forth and back, while clients write and servers are killed.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "upgrade")]
public sealed class RolloutTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly ConcurrentBag<long[]> _booked = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Build_RolledForthAndBack_UnderLoadKillsAndALostDisk_HasOneHistory()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        using var place = new TemporaryDirectory();
        SourceAssembly.Write(place.Sub("Ledger.dll"), LedgerSource.With(1));
        var options = new ServerClusterOptions
        {
            Manifest = static _ => LedgerSource.Manifest,
            Directory = place.Path,
            Gateways = 1,
            IsArchived = false,
            Log = output.WriteLine,
        };
        await using var cluster = await ServerCluster.StartAsync(options, Cancellation);
        await using var client = new CsmrRestClient(new CsmrRestClientOptions { Address = $"{cluster["gw1"].Url}" });
        using var stop = new CancellationTokenSource();
        var load = Task.WhenAll(Enumerable.Range(0, 2).Select(_ => BookAsync(cluster, client, stop.Token)));
        await WaitForBookingAsync(cluster, load, amount: 1);

        // n1 comes back with an empty disk and the new build, so it lacks the one that the group has.
        SourceAssembly.Write(place.Sub("Ledger.dll"), LedgerSource.With(1000, "public int Greet() => 1;"));
        await ReplaceDiskAsync(cluster, "n1");
        await WaitForStatusAsync(cluster, "n1 lacks build");
        await RestartAsync(cluster, "gw1", "n2");
        var early = await cluster.AdministerAsync(HttpMethod.Post, "/v1/greet", JsonContent.Create(new { key = "k" }), Cancellation);
        Assert.Contains("which lacks 'greet' in this form", early);
        await WaitForBookingAsync(cluster, load, amount: 1);
        Assert.DoesNotContain(_booked, static booking => booking[1] != 1);
        await RestartAsync(cluster, "n3");
        await WaitForBookingAsync(cluster, load, amount: 1000);
        await WaitForStatusAsync(cluster, """{"group":"ledgers","build":"?","obstacles":[]}""");

        // The way back, with all servers killed at once: each replays its log or snapshot of the other build.
        SourceAssembly.Write(place.Sub("Ledger.dll"), LedgerSource.With(1));
        await RestartAsync(cluster, "n1", "n2", "n3");
        await WaitForBookingAsync(cluster, load, amount: 1);
        await stop.CancelAsync();
        await load;

        var history = _booked.OrderBy(static booking => booking[0]).ToArray();
        var total = 0L;
        Assert.Equal(history.Select((booking, i) => new[] { i + 1, booking[1], total += booking[1] }).ToArray(), history);
        Assert.Equal(2, history.Zip(history.Skip(1)).Count(static pair => pair.First[1] != pair.Second[1]));
        Assert.True(await Wait.UntilAsync(Limit, () => HaveOneStateAsync(cluster), Cancellation), cluster.Tails());
    }

    [Fact]
    public async Task RefusedBuild_ThatTheGroupRuns_AlsoRunsOnANewDisk()
    {
        using var place = new TemporaryDirectory();
        await using var release = new ReleasedServer(ReleasedFiles.Of("1.1.0"));
        await using var cluster = await StartRefusedBuildAsync(place, release.Folder);
        Assert.Contains("[1,1,1]", await BookOnceAsync(cluster));

        foreach (var server in cluster.Members)
        {
            server.Build = null;
        }

        await RestartAsync(cluster, "n1", "n2", "n3", "gw1");
        await ReplaceDiskAsync(cluster, "n1");

        Assert.Contains("[2,1,2]", await BookOnceAsync(cluster));
        Assert.Contains("uses Enumerable.Shuffle.", cluster["n1"].Process!.Output);
        Assert.True(await Wait.UntilAsync(Limit, () => HaveOneStateAsync(cluster), Cancellation), cluster.Tails());
    }

    [Fact]
    public async Task RefusedBuild_OnNewDisksOnly_ExecutesNoCall_UntilItIsMended()
    {
        using var place = new TemporaryDirectory();
        await using var cluster = await StartRefusedBuildAsync(place, server: null);
        await WaitForStatusAsync(cluster, "the check refuses build ?");
        await RestartAsync(cluster, "n1", "n2", "n3");
        await WaitForStatusAsync(cluster, "the check refuses build ?");
        Assert.Contains("uses Enumerable.Shuffle.", await BookOnceAsync(cluster));

        SourceAssembly.Write(place.Sub("Ledger.dll"), LedgerSource.With(1));
        await RestartAsync(cluster, "n1", "n2", "n3");
        await WaitForStatusAsync(cluster, """{"group":"ledgers","build":"?","obstacles":[]}""");
        Assert.Contains("[1,1,1]", await BookOnceAsync(cluster));
    }

    private static Task<ServerCluster> StartRefusedBuildAsync(TemporaryDirectory place, string? server)
    {
        const string Draw = "public int[] Draw() => [.. System.Linq.Enumerable.Shuffle([1, 2])];";
        var source = LedgerSource.With(1, Draw).Replace("[Creates]", server is null ? "[Creates]" : "", StringComparison.Ordinal);
        SourceAssembly.Write(place.Sub("Ledger.dll"), source, libraries: SourceAssembly.ListOfRelease(server));
        var options = new ServerClusterOptions
        {
            Manifest = static _ => LedgerSource.Manifest,
            Directory = place.Path,
            Gateways = 1,
            IsArchived = false,
            UsesSeeds = true,
        };
        foreach (var name in options.ReplicaNames.Concat(options.GatewayNames))
        {
            options.Places[name] = new Place { Build = server, DataDirectory = place.Sub($"disk-{name}") };
        }

        return ServerCluster.StartAsync(options, Cancellation);
    }

    private static Task<string> BookOnceAsync(ServerCluster cluster) =>
        cluster.AdministerAsync(HttpMethod.Post, "/v1/book", JsonContent.Create(new { key = "k" }), Cancellation);

    private static async Task<bool> HaveOneStateAsync(ServerCluster cluster)
    {
        var group = await cluster["gw1"].Process!.Http.GetFromJsonAsync<JsonElement>("/v1/groups/ledgers", Cancellation);
        var digests = group.GetProperty("replicas").EnumerateArray()
            .Select(static replica => replica.TryGetProperty("digest", out var digest) ? digest.GetString() : null);
        return digests.ToArray() is [{ } first, var second, var third] && first == second && first == third;
    }

    private static async Task RestartAsync(ServerCluster cluster, params string[] names)
    {
        await Task.WhenAll(names.Select(name => cluster[name].KillAsync()));
        await Task.WhenAll(names.Select(name => cluster[name].StartAsync()));
        await cluster.WaitWholeAsync(Limit, Cancellation);
    }

    private static async Task ReplaceDiskAsync(ServerCluster cluster, string name)
    {
        var groups = await cluster.GroupsAsync(Cancellation);
        await cluster[name].KillAsync();
        Directory.Delete(cluster[name].Directory, recursive: true);
        await cluster[name].StartAsync();
        foreach (var group in groups)
        {
            await Replacement.RunAsync(cluster, group.Group, group.Replicas.Single(replica => replica.Node == name), Limit, Cancellation);
        }
    }

    /// <summary>A question mark stands for the id of a build.</summary>
    private static async Task WaitForStatusAsync(ServerCluster cluster, string expected)
    {
        var (status, pattern) = ("", Regex.Escape(expected).Replace(@"\?", "[0-9a-f]+"));
        async Task<bool> IsThereAsync() => Regex.IsMatch(
            status = await cluster.AdministerAsync(HttpMethod.Get, "/v1/upgrade", body: null, Cancellation), pattern);
        Assert.True(await Wait.SparinglyAsync(Limit, IsThereAsync, Cancellation), $"{status}\n{cluster.Tails()}");
    }

    private async Task WaitForBookingAsync(ServerCluster cluster, Task load, long amount)
    {
        var before = _booked.Count;
        bool IsThere() => load.IsCompleted || _booked.Count(booking => booking[0] > before && booking[1] == amount) >= 20;
        Assert.True(await Wait.UntilAsync(Limit, () => Task.FromResult(IsThere()), Cancellation), cluster.Tails());
        await (load.IsCompleted ? load : Task.CompletedTask);
    }

    private async Task BookAsync(ServerCluster cluster, CsmrRestClient client, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            if (cluster.Members.Any(static member => member.IsStarting))
            {
                await Task.Delay(200, Cancellation); // pause: leaves the processors to a server that starts
            }

            var options = new CallOptions { IdempotencyKey = $"{Guid.NewGuid()}", Timeout = Limit };
            _booked.Add((await client.InvokeAsync("book", new { key = "k" }, options, Cancellation)).ResultAs<long[]>()!);
        }
    }
}
