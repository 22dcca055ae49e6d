using System.Text.RegularExpressions;
using Csmr.Chaos.Audit;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.Mutation;

namespace Csmr.EndToEnd.Tests.Builds;

/// <summary>The rule G11 with real servers.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "chaos")]
public sealed class EmptyDiskRolloutTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Rollout_OfANewBuildOntoEmptyDisks_StopsAtTheSecondServer_AndNamesTheAdvice()
    {
        using var place = new TemporaryDirectory();
        var library = place.Sub("Ledger.dll");
        SourceAssembly.Write(library, LedgerSource.With(1));
        var options = new ServerClusterOptions
        {
            Manifest = static _ => LedgerSource.Manifest + "\nbalance: {}",
            Directory = place.Path,
            Gateways = 1,
            UsesSeeds = true,
            ReplicasServeHttp = true,
            IsArchived = false,
            Log = output.WriteLine,
        };
        await using var cluster = await ServerCluster.StartAsync(options, Cancellation);
        var gateway = cluster["gw1"].Process!;
        await gateway.Http.CallAsync("book", new { key = "k" });
        var build = Regex.Match(cluster["n1"].Process!.Output, "Build ([0-9a-f]+) has").Groups[1].Value;

        SourceAssembly.Write(library, LedgerSource.With(1000));
        await (await RestartAsync(cluster["n3"], wipes: true)).WaitReadyAsync(Cancellation);
        Assert.All(await cluster.GroupsAsync(Cancellation), static group =>
            Assert.Contains(group.Replicas, static replica => replica.Node == "n3" && replica.Id != "r2"));

        var second = await RestartAsync(cluster["n2"], wipes: true);
        await UntilAsync(async () =>
        {
            Assert.False(await second.IsReadyAsync(Cancellation));
            return (await cluster.GroupsAsync(Cancellation))
                .All(static group => group.Replicas.Any(static replica => replica is { Node: "n2", Role: "follower" }));
        });
        await UntilSaysAsync(second, "/health/ready", $"ledgers: lacks build {build}, and too few other replicas execute. Start this");
        await UntilSaysAsync(second, "/health/ready?groups=any", "\"ready\"");
        await UntilSaysAsync(gateway, "/v1/overview", $"once with build {build}");

        SourceAssembly.Write(library, LedgerSource.With(1));
        await (await RestartAsync(cluster["n2"], wipes: false)).WaitReadyAsync(Cancellation);
        await cluster["n1"].KillAsync();
        await UntilAsync(async () => await cluster.LeaderOfAsync("ledgers", Cancellation) == cluster["n2"]);
        Assert.Equal("[2,1,2]", (await gateway.Http.CallAsync("book", new { key = "k" })).GetProperty("result").GetRawText());

        async Task UntilAsync(Func<Task<bool>> condition) =>
            Assert.True(await Wait.SparinglyAsync(Limit, condition, Cancellation), cluster.Tails());

        Task UntilSaysAsync(ServerProcess server, string path, string text) => UntilAsync(async () =>
        {
            using var answer = await server.Http.GetAsync(new Uri(path, UriKind.Relative), Cancellation);
            return (await answer.Content.ReadAsStringAsync(Cancellation)).Contains(text, StringComparison.Ordinal);
        });
    }

    private static async Task<ServerProcess> RestartAsync(ClusterServer server, bool wipes)
    {
        await server.KillAsync();
        if (wipes)
        {
            Directory.Delete(server.Directory, recursive: true);
        }

        await server.StartAsync();
        return server.Process!;
    }
}
