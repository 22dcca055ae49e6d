using Csmr.Chaos.Audit;
using Csmr.Chaos.Upgrades;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.TestKit.Released;

namespace Csmr.EndToEnd.Tests.Builds;

/// <summary>SH3: without a manifest, new classes share a group, and each server finds the groups of the stored ones.</summary>
[Collection(AloneCollection.Name)]
public sealed class DefaultGroupTests(ITestOutputHelper output) : IDisposable
{
    private const string Learned = "Starting again with these groups";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly object Booking = new { account = "anna", teller = "one" };

    private readonly TemporaryDirectory _programs = new();
    private ServerCluster _cluster = null!;
    private int _booked;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private ClusterServer Gateway => _cluster["gw1"];

    [Fact]
    [Trait("Long", "system")]
    public async Task NewCluster_SharesAGroup_AndAClassThatWasApart_StaysApart()
    {
        var apart = BankProgram.Report.Replace("[Entity,", "[Entity(Group = \"reports\"),", StringComparison.Ordinal);
        await using var cluster = await StartAsync(BankProgram.Lay(_programs.Sub("first"), BankProgram.Compile(apart)), usesSeeds: true);
        await AssertServesAsync("entities", "reports");
        Assert.Equal(1, await CallAsync("note", new { key = "daily" }));
        Assert.DoesNotContain(Learned, cluster.Tails());

        var next = BankProgram.Lay(_programs.Sub("next"), BankProgram.Compile(BankProgram.Report));
        await RestartAsync(Gateway, next);
        await cluster["n1"].KillAsync();
        Directory.Delete(cluster["n1"].Directory, recursive: true);
        await RestartAsync(cluster["n1"], next);

        Assert.All([Gateway, cluster["n1"]], static server => Assert.Contains("report in 'reports'", server.Process!.Output));
        await AssertServesAsync("entities", "reports");
        Assert.Equal(2, await CallAsync("note", new { key = "daily" }));
    }

    [Fact]
    [Trait("Long", "upgrade")]
    public async Task ClusterOfARelease_KeepsItsGroups_InARollingUpgrade_AndIfServersWithoutDataStartFirst()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        await using var release = new ReleasedServer(ReleasedFiles.Latest);
        var program = BankProgram.Compile(release: release.Folder);
        await using var cluster = await StartAsync(BankProgram.Lay(_programs.Sub("released"), program, release.Folder), usesSeeds: false);
        await AssertServesAsync("account", "teller");

        var today = BankProgram.Lay(_programs.Sub("today"), program);
        foreach (var server in cluster.Members.Reverse())
        {
            await RestartAsync(server, today);
            await cluster.WaitWholeAsync(Limit, Cancellation);
            await AssertServesAsync("account", "teller");
            Assert.Equal(server == Gateway, server.Process!.Output.Contains(Learned, StringComparison.Ordinal));
        }

        Assert.StartsWith("20", await cluster.AdministerAsync(HttpMethod.Post, "/v1/upgrade/finish", body: null, Cancellation));
        Assert.True(await Wait.SparinglyAsync(Limit, IsUpgradedAsync, Cancellation), cluster.Tails());
        await StartWithoutDataFirstAsync(BankProgram.Lay(_programs.Sub("next"), BankProgram.Compile(BankProgram.Report)));
        await AssertServesAsync("account", "entities", "teller");
        Assert.Equal(1, await CallAsync("note", new { key = "daily" }));
    }

    [Fact]
    [Trait("Long", "upgrade")]
    public async Task OneProcess_OpensTheDataOfARelease_AndFindsARenamedClassOfTheSharedGroup()
    {
        await using var release = new ReleasedServer(ReleasedFiles.Latest);
        var first = BankProgram.Lay(_programs.Sub("released"), BankProgram.Compile(release: release.Folder), release.Folder);
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        await using (var released = Start(first))
        {
            await released.WaitReadyAsync(Cancellation);
            Assert.Equal(2, await CallAsync(released, "book", Booking));
            await released.TerminateAsync();
        }

        await using (var today = Start(BankProgram.Lay(_programs.Sub("next"), BankProgram.Compile(BankProgram.Report))))
        {
            await Wait.SparinglyAsync(Limit, () => Task.FromResult(!today.IsStarting), Cancellation);
            await using var finish = ServerProcess.StartCli("upgrade", "finish", "--url", url.OriginalString);
            Assert.True(await finish.WaitForExitAsync(Limit) == 0, finish.Output + today.Tail);
            await today.WaitReadyAsync(Cancellation);
            Assert.Equal(4, await CallAsync(today, "book", Booking));
            Assert.Equal(1, await CallAsync(today, "note", new { key = "daily" }));
            await today.TerminateAsync();
        }

        var other = BankProgram.Report.Replace("class Report", "class Summary", StringComparison.Ordinal);
        await using var renamed = Start(BankProgram.Lay(_programs.Sub("renamed"), BankProgram.Compile(other)));
        Assert.Equal(2, await renamed.WaitForExitAsync(Limit));
        Assert.Contains("""give it its old name: [Entity("report")]""", renamed.Output);

        ServerProcess Start(Place program) =>
            ServerProcess.Start(url, program, null, "--data", _programs.Sub("data"), "--urls", url.OriginalString, "--gateway-port", "0");
    }

    public void Dispose() => _programs.Dispose();

    private async Task<ServerCluster> StartAsync(Place program, bool usesSeeds)
    {
        var options = new ServerClusterOptions
        {
            Manifest = static _ => "",
            UsesManifest = false,
            UsesSeeds = usesSeeds,
            Gateways = 1,
            IsArchived = false,
            Log = output.WriteLine,
        };
        options.ReplicaNames.Concat(options.GatewayNames).ToList().ForEach(name => options.Places[name] = program);
        _cluster = await ServerCluster.StartAsync(options, Cancellation);
        return _cluster;
    }

    private async Task StartWithoutDataFirstAsync(Place program)
    {
        foreach (var server in _cluster.Members.Reverse())
        {
            await server.TerminateAsync();
            server.Place = program;
        }

        Directory.Delete(_cluster["n1"].Directory, recursive: true);
        ClusterServer[] empty = [_cluster["n1"], Gateway];
        foreach (var server in empty)
        {
            await server.StartAsync();
            await WaitForLineAsync(server, "to learn the groups of its classes");
        }

        await _cluster["n2"].StartAsync();
        await Task.WhenAll(empty.Select(server => WaitForLineAsync(server, Learned)));
        await _cluster["n3"].StartAsync();
        await _cluster.WaitReadyAsync(Limit, Cancellation);
    }

    private async Task RestartAsync(ClusterServer server, Place program)
    {
        await server.TerminateAsync();
        server.Place = program;
        await server.StartAsync();
        await WaitForLineAsync(server, ", version ");
    }

    private async Task WaitForLineAsync(ClusterServer server, string text)
    {
        bool HasLine() => server.Process!.Output.Contains(text, StringComparison.Ordinal);
        await Wait.SparinglyAsync(Limit, () => Task.FromResult(HasLine() || _cluster.Members.Any(HasFailed)), Cancellation);
        Assert.True(HasLine(), _cluster.Tails());
    }

    private async Task<bool> IsUpgradedAsync() => (await _cluster.AdministerAsync(HttpMethod.Get, "/v1/upgrade", body: null, Cancellation))
        .Contains("\"isFinished\":true", StringComparison.Ordinal);

    private async Task AssertServesAsync(params string[] groups)
    {
        await _cluster.WaitReadyAsync(Limit, Cancellation);
        Assert.Equal(groups, (await _cluster.GroupsAsync(Cancellation)).Select(static view => view.Group).Order(StringComparer.Ordinal));
        _booked++;
        Assert.Equal(2 * _booked, await CallAsync("book", Booking));
        Assert.False(_cluster.Members.Any(HasFailed), _cluster.Tails());
    }

    private Task<long> CallAsync(string operation, object arguments) => CallAsync(Gateway.Process!, operation, arguments);

    private static async Task<long> CallAsync(ServerProcess server, string operation, object arguments) =>
        (await server.Http.CallAsync(operation, arguments)).GetProperty("result").GetInt64();

    private static bool HasFailed(ClusterServer server) => server.UnaskedExits > 0;
}
