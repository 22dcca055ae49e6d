using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Csmr.Cluster.Tests.Security;
using Csmr.Harness;
using Csmr.Hosting.Applications;
using Csmr.Hosting.Silos;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>No port of the server leads past an application's login, or past an access file.</summary>
public sealed class ClosedApplicationTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["Long", "silos"])]
    public async Task Application_ServesItsRoutes_AndNoOrleansClient(bool hasAccessFile)
    {
        using var files = new AccessFiles();
        await using var team = new TeamApplication();
        string[] guarded = [$"--access={files.Path}", $"--Csmr:Server:Urls={team.ServerUrl}", $"--gateway-port={PortAllocator.Next()}"];
        await using var app = team.CreateBareBuilder(hasAccessFile ? guarded : []).AddCsmr().Build();
        app.MapCsmr("/guests").AllowAnonymous();
        await app.StartAsync(Token);
        IReadOnlyList<SiloSettings> silos = [];
        app.Services.GetRequiredService<ApplicationServer>().WhenStarted(started => silos = started.Settings);

        using var answer = await team.Http.PostAsJsonAsync($"{app.Urls.Single()}/guests/v1/put", new { key = "a", value = 1 }, Token);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal(hasAccessFile, silos.Any(static silo => silo.Urls is not null));
        foreach (var port in silos.SelectMany(static silo => (int[])[silo.GatewayPort, silo.SiloPort]))
        {
            Assert.Equal(0, await GreetAsync(port));
        }

        await app.StopAsync(Token);
    }

    /// <summary>Begins a long first message. An open port would send its own, or wait for the rest.</summary>
    private static async Task<int> GreetAsync(int port)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, port, Token);
            await socket.SendAsync((byte[])[200, .. new byte[63]], Token);
            return await socket.ReceiveAsync(new byte[1], Token);
        }
        catch (SocketException reset) when (reset.SocketErrorCode is SocketError.ConnectionReset or SocketError.Shutdown)
        {
            return 0;
        }
    }
}
