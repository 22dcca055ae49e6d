using System.Net;
using System.Net.Sockets;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>No two silos listen on one port: Orleans would let them, and connections would go to either.</summary>
public sealed class PortTests(HealthyCluster healthy) : IClassFixture<HealthyCluster>
{
    [Fact]
    public async Task Start_AnotherSiloListensThere_IsRefused()
    {
        var cluster = healthy.Cluster;
        var taken = cluster.NodeOf("n1").Settings;
        foreach (var (settings, flag) in new[]
        {
            (cluster.SettingsOf("another") with { SiloPort = taken.SiloPort }, "--silo-port"),
            (cluster.SettingsOf("another") with { GatewayPort = taken.SiloPort }, "--gateway-port"),
        })
        {
            await using var set = new SiloSet([settings]);
            var cause = await Assert.ThrowsAsync<StartException>(() => set.StartAsync(TestContext.Current.CancellationToken));
            Assert.Contains($"127.0.0.1:{taken.SiloPort}", cause.Message, StringComparison.Ordinal);
            Assert.Contains(flag, cause.Message, StringComparison.Ordinal);
        }
    }

    /// <summary>192.0.2.1 is nobody's: it is kept for documents.</summary>
    [Fact]
    public async Task Start_AddressOfAnotherMachine_IsRefusedAsThat()
    {
        var urls = Assert.Throws<StartException>(() => PortReservation.Require([healthy.Cluster.SettingsOf("another") with { Urls = "http://192.0.2.1:8080" }]));
        Assert.Contains("192.0.2.1:8080 is no address of this machine", urls.Message, StringComparison.Ordinal);
        var advertised = await Assert.ThrowsAsync<StartException>(() => SiloPlanner.MakeAsync(
            new ServerOptions { Advertised = IPAddress.Parse("192.0.2.1") }, healthy.Cluster.Plan, TextWriter.Null, TestContext.Current.CancellationToken));
        Assert.Contains("--advertise 192.0.2.1 is no address of this machine", advertised.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_OnePortForTwoPurposes_IsRefused()
    {
        using var port = PortReservation.Hold();
        var number = PortReservation.GetPort(port);
        await using var set = new SiloSet([healthy.Cluster.SettingsOf("another") with { SiloPort = number, GatewayPort = number }]);
        var cause = await Assert.ThrowsAsync<StartException>(() => set.StartAsync(TestContext.Current.CancellationToken));
        Assert.Contains("--gateway-port", cause.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Hold_ManyAtATime_GivesEachPortOnceAndLetsASiloListen()
    {
        var held = Enumerable.Range(0, 500).Select(static _ => PortReservation.Hold()).ToArray();
        try
        {
            Assert.Equal(held.Length, held.Select(PortReservation.GetPort).Distinct().Count());
            using var silo = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            silo.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true); // as Orleans does
            silo.Bind(new IPEndPoint(IPAddress.Loopback, PortReservation.GetPort(held[0])));
            silo.Listen();
        }
        finally
        {
            Array.ForEach(held, static socket => socket.Dispose());
        }
    }

    /// <summary>The way of Windows and macOS. This reservation would keep Orleans from the port on Linux too.</summary>
    [Fact]
    public async Task Silo_ThatCannotKeepItsPortsReserved_ReleasesThemAtItsStart()
    {
        using var free = PortReservation.Hold();
        var port = PortReservation.GetPort(free);
        await using var cluster = await SiloCluster.StartSomeAsync(Plans.Store());
        await using var silo = SiloNode.Open(cluster.SettingsOf("n1") with { UsualGatewayPort = port, KeepsPortsReserved = false });
        Assert.Equal(port, silo.Settings.GatewayPort);
        Assert.Null(PortReservation.TryOccupy(IPAddress.Loopback, port));

        await silo.StartAsync(TestContext.Current.CancellationToken);
        Assert.Null(PortReservation.TryOccupy(IPAddress.Loopback, port));
    }

    /// <summary>Two servers that start at one time would both find that nobody listens there yet.</summary>
    [Fact]
    public void TryHold_APortThatSomebodyHasOrIsAboutToHave_IsLeftToThem()
    {
        using var other = PortReservation.Hold();
        var port = PortReservation.GetPort(other);
        using (var held = PortReservation.TryHold(IPAddress.Loopback, port))
        {
            Assert.NotNull(held);
            Assert.Null(PortReservation.TryHold(IPAddress.Loopback, port));
        }

        other.Listen();
        Assert.Null(PortReservation.TryHold(IPAddress.Loopback, port));
    }

    [Theory]
    [InlineData("127.0.0.2", "127.0.0.2")]
    [InlineData("::1", "::1")]
    [InlineData("10.0.0.7", "0.0.0.0")]
    [InlineData("fd00::7", "::")]
    public void ListeningAddress_IsOfTheKindThatOthersAreTold(string advertised, string listening) =>
        Assert.Equal(IPAddress.Parse(listening), PortReservation.GetListeningAddress(IPAddress.Parse(advertised)));
}
