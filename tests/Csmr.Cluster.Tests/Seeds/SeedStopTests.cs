using Csmr.Harness;
using Csmr.Hosting;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Seeds;

/// <summary>All seeds stop at once. Each silo needs a majority of them to sign off.</summary>
[Trait("Long", "system")]
public sealed class SeedStopTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Seed_ThatStops_StaysUntilOtherSilosHaveSignedOff()
    {
        await using var cluster = await SeedCluster.StartWholeAsync();
        var other = await cluster.JoinAsync(status: SiloStatus.ShuttingDown);
        var leaving = Task.WhenAll(SeedCluster.Seeds.Select(cluster.LeaveAsync));
        for (var i = 0; i < 20; i++)
        {
            await cluster.JoinAsync();
        }

        Assert.False(leaving.IsCompleted);
        await SignOffAsync(cluster, other);
        await leaving;
    }

    [Fact]
    public async Task Seed_ThatStops_StaysDuringAnElection()
    {
        await using var cluster = await SeedCluster.StartWholeAsync();
        var other = await cluster.JoinAsync(status: SiloStatus.ShuttingDown);
        var leader = await cluster.FindLeaderAsync();
        await cluster.KillAsync(leader);

        var leaving = Task.WhenAll(SeedCluster.Seeds.Except([leader]).Select(cluster.LeaveAsync));
        await SignOffAsync(cluster, other);
        await leaving;
    }

    /// <summary>A server stops its services and background loops before its silo. That can take seconds.</summary>
    [Fact]
    public async Task Seed_ThatStops_StaysForAServerWhoseSiloHasNotBegunToStop()
    {
        using var directory = new TemporaryDirectory();
        await using var output = new StringWriter();
        var log = new ServerLog(LogFormat.Line, TextWriter.Synchronized(output), TextWriter.Null);
        var seeds = string.Join(',', SeedCluster.Seeds.Select(static name => $"{name}=127.0.0.1:{PortAllocator.Next()}"));
        var servers = Array.ConvertAll(SeedCluster.Seeds, name => MakeServer(name, seeds, directory.Path, log));
        var (quick, slow) = (servers[..2], servers[2]);
        await Task.WhenAll(servers.Select(static server => server.StartAsync(Cancellation)));

        await Task.WhenAll(servers.Select(static server => server.DrainAsync()));
        var leaving = Task.WhenAll(quick.Select(static server => server.DisposeAsync().AsTask()));
        var table = slow.Silos.Services.GetRequiredService<IMembershipTable>();
        await Until.TrueAsync(async () => await CountSignedOffAsync(table) == quick.Length, "two silos have signed off");
        await Task.Delay(TimeSpan.FromSeconds(2), Cancellation); // pause: the slow server stops its own services
        await slow.DisposeAsync();
        await leaving;
        Assert.DoesNotContain("The seeds do not answer", output.ToString(), StringComparison.Ordinal);
    }

    private static async Task SignOffAsync(SeedCluster cluster, MembershipEntry silo)
    {
        silo.Status = SiloStatus.Dead;
        var table = await cluster.ReadAsync();
        Assert.True(await cluster["gw"].Table.UpdateRowAsync(silo, "", table.Version.Next(), Cancellation));
    }

    private static ServerRun MakeServer(string name, string seeds, string data, ServerLog log)
    {
        string[] flags = ["--role=replica", $"--name={name}", "--clustering=seeds", $"--seeds={seeds}", $"--data={data}"];
        return new ServerRun(CommandLine.Read(flags, static _ => null), program: null, log)
        {
            Adjust = static silo => silo with { Logging = static logging => logging.ClearProviders() },
            EndProcess = static _ => { },
        };
    }

    private static async Task<int> CountSignedOffAsync(IMembershipTable table) =>
        (await table.ReadAllAsync(Cancellation)).Members.Count(static member => member.Item1.Status == SiloStatus.Dead);
}
