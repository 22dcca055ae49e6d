using System.Collections.Concurrent;
using System.Net;
using System.Reflection;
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
    [Fact]
    [Trait("Long", "silos")]
    public async Task SilosThatOpenConnectionsToEachOther_KeepOne()
    {
        var crossing = new Crossing();
        await using var cluster = await SiloCluster.StartAsync(Plans.Store(), silo => silo
            .Configure<Csmr.Grains.Hosting.GatewayOptions>(static options => options.HandshakeTimeout = TimeSpan.FromSeconds(60))
            .Services.AddOptions<SiloConnectionOptions>().Configure<IServiceProvider>(crossing.Add));
        var silos = cluster.Plan.Nodes.Append("gateway").Select(cluster.ServicesOf)
            .Select(static services => (Connections: services.GetRequiredService<SiloConnections>(), Address: AddressOf(services))).ToArray();
        var pairs = silos.SelectMany((one, i) => silos.Skip(i + 1).Select(other => (one, other))).ToArray();
        Assert.Equal(pairs.Length, crossing.CrossedPairs);

        await Until.TrueAsync(
            () => Task.FromResult(pairs.All(static pair => pair.one.Connections.HasOpened(pair.other.Address) != pair.other.Connections.HasOpened(pair.one.Address))),
            "one silo of each pair has a connection to the other one that it opened",
            () => Task.FromResult(string.Join(", ", pairs.Select(static pair =>
                $"{pair.one.Address} {(pair.one.Connections.HasOpened(pair.other.Address) ? "has" : "has not")}, {pair.other.Address} {(pair.other.Connections.HasOpened(pair.one.Address) ? "has" : "has not")}"))));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Status);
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

    private static SiloAddress AddressOf(IServiceProvider silo) => silo.GetRequiredService<ILocalSiloDetails>().SiloAddress;

    /// <summary>Holds the first connection between two silos back, until the other silo has opened one too.</summary>
    private sealed class Crossing
    {
        // Orleans has no public way to open a connection to a silo that is still joining.
        private static readonly Type Connections =
            Assembly.Load("Orleans.Core").GetType("Orleans.Runtime.Messaging.ConnectionManager", throwOnError: true)!;

        private readonly ConcurrentDictionary<int, IServiceProvider> _silosByPort = new();
        private readonly ConcurrentDictionary<(int Lower, int Higher), TaskCompletionSource> _secondOpened = new();

        public int CrossedPairs => _secondOpened.Values.Count(static second => second.Task.IsCompleted);

        public void Add(SiloConnectionOptions options, IServiceProvider silo)
        {
            var self = AddressOf(silo);
            _silosByPort[self.Endpoint.Port] = silo;
            options.ConfigureSiloOutboundConnection(builder => builder.Use(next => async context =>
            {
                await CrossAsync(self, ((IPEndPoint)context.RemoteEndPoint!).Port);
                await next(context);
            }));
        }

        // Until a connection says whose it is, the other silo does not know of it, and opens its own.
        private Task CrossAsync(SiloAddress self, int otherPort)
        {
            var pair = (Math.Min(self.Endpoint.Port, otherPort), Math.Max(self.Endpoint.Port, otherPort));
            if (_secondOpened.TryAdd(pair, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)))
            {
                _ = Connections.GetMethod("GetConnection")!.Invoke(_silosByPort[otherPort].GetRequiredService(Connections), [self]);
            }
            else
            {
                _secondOpened[pair].TrySetResult();
            }

            return _secondOpened[pair].Task;
        }
    }

    private sealed class OtherSilo(Action answering) : ISiloGrain
    {
        public Task<SiloHello> HelloAsync() => throw new NotSupportedException();

        public Task AgreeAsync(Agreement agreement) => throw new NotSupportedException();

        public Task<bool> NoteMoveAsync(string shard, string destination, MoveStage stage) => throw new NotSupportedException();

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
