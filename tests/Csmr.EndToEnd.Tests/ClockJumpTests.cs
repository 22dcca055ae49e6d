using Csmr.Chaos.Clocks;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Npgsql;

namespace Csmr.EndToEnd.Tests;

/// <summary>Wall clocks that are set while silos run.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "surroundings")]
public sealed class ClockJumpTests
{
    private static readonly TimeSpan Jump = TimeSpan.FromHours(1);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Orleans waits for its next look at the membership by the wall clock. One that had gone back kept a silo from it for as long: it heard of nobody who came or went,
    /// unless another silo told it, and nobody could join it. (Chaos run with seed 226183.)
    /// </summary>
    [Fact]
    public async Task Silos_WhoseClocksWentBack_GoOnLookingAtTheMembership()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        Assert.SkipWhen(FakeClocks.WhyNot is not null, FakeClocks.WhyNot ?? "");
        var options = new ServerClusterOptions { Manifest = StoreManifest.Text, Replicas = 1, Gateways = 1, IsArchived = false };
        await FakeClocks.PrepareAsync(options);
        await using var cluster = await ServerCluster.StartAsync(options, TestContext.Current.CancellationToken);
        var clocks = options.Belongings.OfType<FakeClocks>().Single();

        clocks.Set("n1", Jump);
        Assert.True(await SaysThatItLivesAsync(cluster, "n1"), "a silo whose clock went ahead is silent");
        clocks.SetRight("n1");
        clocks.Set("gw1", -Jump);
        Assert.True(await SaysThatItLivesAsync(cluster, "n1"), "a silo whose clock was an hour ahead is silent");
        Assert.True(await SaysThatItLivesAsync(cluster, "gw1"), "a silo whose clock is an hour behind is silent");
    }

    /// <summary>Waits for two signs of life in the database: the first one may have been on its way.</summary>
    private static async Task<bool> SaysThatItLivesAsync(ServerCluster cluster, string silo)
    {
        var first = await LastSignAsync(cluster, silo);
        var second = first;
        return await Wait.UntilAsync(Patience, async () => (second = await LastSignAsync(cluster, silo)) > first)
            && await Wait.UntilAsync(Patience, async () => await LastSignAsync(cluster, silo) > second);
    }

    private static async Task<DateTime> LastSignAsync(ServerCluster cluster, string silo)
    {
        await using var connection = new NpgsqlConnection(cluster.Postgres.ConnectionString);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand("SELECT max(alive_time) FROM csmr.membership_silo WHERE name = $1", connection) { Parameters = { new() { Value = silo } } };
        return (DateTime)(await command.ExecuteScalarAsync())!;
    }
}
