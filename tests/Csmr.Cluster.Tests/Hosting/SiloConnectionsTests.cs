using System.Net;
using Csmr.Grains.Hosting;
using Csmr.Grains.Silos;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>Two silos have one connection, whichever of them opened it.</summary>
public sealed class SiloConnectionsTests
{
    private const int StartsMax = 10;
    private static readonly TimeSpan Hesitation = TimeSpan.FromSeconds(1);

    [Fact]
    [Trait("Long", "silos")]
    public async Task SilosThatOpenConnectionsToEachOther_KeepOne()
    {
        // Most starts have such silos, but not all.
        for (var start = 0; !await HaveSilosOpenedTwoAsync(); start++)
        {
            Assert.True(start < StartsMax, $"in {StartsMax} starts no two silos opened connections to each other");
        }
    }

    /// <summary>Calls may be on their way by any connection of a silo that has joined.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task OtherSiloHasOpenedOneToo_OwnIsClosed_OnlyIfTheAnswerComesWhileJoining(bool isInTime)
    {
        SiloAddress[] places = [.. Enumerable.Range(1, 2).Select(static port => SiloAddress.New(IPAddress.Loopback, port, 1)).Order()];
        var connections = new SiloConnections(new Self(places[1]), TimeProvider.System);
        var end = new TaskCompletionSource();
        var connection = connections.Track(_ => end.Task)(new DefaultConnectionContext { RemoteEndPoint = places[0].Endpoint });
        Assert.True(connections.HasOpened(places[0]));

        var isJoining = true;
        await connections.KeepOneAsync(new OtherSilo(() => isJoining = isInTime), places[0], () => isJoining);
        Assert.Equal(!isInTime, connections.HasOpened(places[0]));
        end.SetResult();
        await connection;
    }

    private static async Task<bool> HaveSilosOpenedTwoAsync()
    {
        var opened = 0;
        await using var cluster = await SiloCluster.StartAsync(Plans.Store(), silo => silo
            .Configure<Csmr.Grains.Hosting.GatewayOptions>(static options => options.HandshakePatienceMs = 60_000)
            .Configure<SiloConnectionOptions>(options => options.ConfigureSiloOutboundConnection(builder => builder.Use(next => async context =>
            {
                Interlocked.Increment(ref opened);
                await Task.Delay(Hesitation); // pause: until it says who it is, the other silo does not know of the connection, and may open its own
                await next(context);
            }))));
        var silos = cluster.Plan.Nodes.Append("gateway").Select(cluster.ServicesOf).Select(static services =>
            (Connections: services.GetRequiredService<SiloConnections>(), Address: services.GetRequiredService<ILocalSiloDetails>().SiloAddress)).ToArray();
        var pairs = silos.SelectMany((one, i) => silos.Skip(i + 1).Select(other => (one, other))).ToArray();

        await Until.TrueAsync(
            () => Task.FromResult(pairs.All(static pair => pair.one.Connections.HasOpened(pair.other.Address) != pair.other.Connections.HasOpened(pair.one.Address))),
            "one silo of each pair has a connection to the other one that it opened",
            () => Task.FromResult(string.Join(", ", pairs.Select(static pair =>
                $"{pair.one.Address} {(pair.one.Connections.HasOpened(pair.other.Address) ? "has" : "has not")}, {pair.other.Address} {(pair.other.Connections.HasOpened(pair.one.Address) ? "has" : "has not")}"))));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Status);
        return opened > pairs.Length;
    }

    private sealed class OtherSilo(Action answering) : ISiloGrain
    {
        public Task<SiloHello> HelloAsync() => throw new NotSupportedException();

        public Task AgreeAsync(Agreement agreement) => throw new NotSupportedException();

        public Task<bool> HasOpenedAsync(SiloAddress asker, bool hasOpened)
        {
            answering();
            return Task.FromResult(true);
        }
    }

    private sealed record Self(SiloAddress SiloAddress) : ILocalSiloDetails
    {
        public string Name => "self";

        public string ClusterId => "cluster";

        public string DnsHostName => "localhost";

        public SiloAddress GatewayAddress => SiloAddress;
    }
}
