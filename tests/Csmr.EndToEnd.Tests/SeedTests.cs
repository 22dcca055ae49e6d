using Csmr.Chaos.Audit;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.EndToEnd.Tests;

/// <summary>The failures of <c>docs/operate/seeds.md</c> that need real silos. The three replicas are the seeds.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "chaos")]
public sealed class SeedTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Cluster_ThatChangesFromPostgresToSeeds_SurvivesTheirFailuresAndKeepsEachWrite()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");

        // The locks have one replica, so they need no other seed's server.
        var manifest = (await File.ReadAllTextAsync(ServerProcess.Manifest("audited-store.yaml"), Cancellation))
            .Replace("{machine: lock}", "{machine: lock, f: 0}", StringComparison.Ordinal);
        await using var cluster = await ServerCluster.StartAsync(
            new ServerClusterOptions { Manifest = _ => manifest, Gateways = 1, IsArchived = false, Log = output.WriteLine }, Cancellation);
        var gateway = cluster.Gateways[0];
        await using var load = new Load(() => gateway.Process!.Http);
        load.Start(writers: 2);
        await load.WaitForAsync(20, Limit);
        await load.StopAsync();

        await Task.WhenAll(cluster.Members.Select(static member => member.KillAsync()));
        await cluster.Postgres.StopAsync();
        cluster.UsesSeeds = true;
        await StartAsync(cluster, cluster.Members);
        await LoseMostSeedsAsync(cluster);

        await Task.WhenAll(cluster.Members.Select(static member => member.KillAsync()));
        cluster.Members.ToList().ForEach(static member => member.Move());
        Directory.Delete(Path.Combine(cluster["n2"].Directory, "seeds"), recursive: true);
        await StartAsync(cluster, cluster.Members);
        Assert.Contains("Seed n2 has no data", cluster["n2"].Process!.Output, StringComparison.Ordinal);
        await AuditedStore.CheckNothingLostNothingDoubledAsync(gateway.Process!.Http, load);

        // The gateway stops last, when no seed is left.
        Assert.All(await Task.WhenAll(cluster.Replicas.Select(static replica => replica.TerminateAsync())), code => Assert.Equal(0, code));
        Assert.Equal(0, await gateway.TerminateAsync());
        output.WriteLine(cluster.Tails());
        Assert.All(cluster.Members, static member => Assert.DoesNotContain("has not stopped", member.Process!.Output));
        Assert.All(cluster.Replicas, static member => Assert.DoesNotContain("The seeds do not answer", member.Process!.Output));
        Assert.All(cluster.Members, static member => Assert.Equal(0, member.UnaskedExits));
    }

    private static async Task LoseMostSeedsAsync(ServerCluster cluster)
    {
        var (gateway, locks) = (cluster.Gateways[0].Process!, await cluster.LeaderOfAsync("locks", Cancellation));
        ClusterServer[] others = [.. cluster.Replicas.Where(replica => replica != locks)];
        await Task.WhenAll(others.Select(static replica => replica.KillAsync()));
        await UntilVotingAsync(cluster, 0);
        Assert.Contains("The seeds do not answer", gateway.Output, StringComparison.Ordinal);
        Assert.True((await gateway.Http.CallAsync("acquire", new { key = "a" })).GetProperty("result").GetBoolean());
        await StartAsync(cluster, others[..1], voting: 2);
    }

    private static async Task StartAsync(ServerCluster cluster, IEnumerable<ClusterServer> members, int voting = 3)
    {
        await Task.WhenAll(members.Select(static member => member.StartAsync()));
        await cluster.WaitReadyAsync(Limit, Cancellation);
        await UntilVotingAsync(cluster, voting);
    }

    private static async Task UntilVotingAsync(ServerCluster cluster, int count) => Assert.True(
        await Wait.SparinglyAsync(
            Limit,
            async () => (await cluster.Gateways[0].Process!.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative), Cancellation))
                .Split('\n').Count(static line => line.StartsWith("csmr_seed_voting{", StringComparison.Ordinal) && line.Contains("} 1"))
                == count,
            Cancellation),
        cluster.Tails());
}
