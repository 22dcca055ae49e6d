using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Entities;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Moves;
using Csmr.UserCode;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>G8 for a client of Orleans, in machines that a restore or a move of keys has made.</summary>
public sealed class EntityLimitTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: halls}
        nodes: [n1, n2, n3]
        services:
          halls: {machine: hall, spares: 1}
        expose: [halls]
        """;

    [Fact]
    [Trait("Long", "silos")]
    public async Task BadCalls_FailAlone_AfterARestoreAndAfterAMove()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest, MachineAssemblies.GetEntity(typeof(Hall))));
        using var host = Host.CreateApplicationBuilder().UseClient(cluster).Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        await using var client = new CsmrClient(host.Services.GetRequiredService<IClusterClient>());
        var checkpoints = cluster.ServicesOf("gateway").GetRequiredService<IClusterCheckpoints>();
        var moves = cluster.ServicesOf("gateway").GetRequiredService<IKeyMoves>();

        await CheckAsync(client, seats: 10);
        await WaitAsync(await checkpoints.CreateAsync("first", services: null));
        await CheckAsync(client, seats: 20);
        await WaitAsync(await checkpoints.RestoreAsync("first", services: null, key: null));
        await CheckAsync(client, seats: 20);
        await WaitAsync(moves.Move(new GroupId("halls"), "k", null, new GroupId("halls.spare0")));
        await CheckAsync(client, seats: 30);
        await cluster.UntilEqualAsync("halls", 3);
        await cluster.UntilEqualAsync("halls.spare0", 3);

        Task WaitAsync(JobStatus job) =>
            Until.TrueAsync(async () => (await checkpoints.FindJobAsync(job.Id))?.State == JobState.Done, $"the {job.Kind} is done");
    }

    private static async Task CheckAsync(CsmrClient client, int seats)
    {
        (string, int, string)[] bad =
            [("fill", 0, "entity.too-long"), ("sum", -1, "entity.too-deep"), ("open", int.MaxValue, "entity.too-much-memory")];
        foreach (var (operation, n, code) in bad)
        {
            Assert.Equal(
                code, (await Assert.ThrowsAnyAsync<CsmrException>(() => client.InvokeAsync(operation, new { key = "k", n }))).Code);
        }

        Assert.Equal(seats, (await client.InvokeAsync("fill", new { key = "k", n = 1 })).ResultAs<int>());
    }

    [Entity(StepsMax = 2_000_000)]
    [Creates]
    public sealed class Hall
    {
        private int _seats;

        public int Fill(int n)
        {
            for (var i = 0; i < 10; i += n)
            {
                _seats++;
            }

            return _seats;
        }

        public void Open(int n) => _seats = new List<long>(n).Capacity;

        [Read]
        public long Sum(long n) => n == 0 ? _seats : n + Sum(n - 1);
    }
}
