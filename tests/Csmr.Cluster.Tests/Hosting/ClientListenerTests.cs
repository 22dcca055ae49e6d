using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Orleans.Configuration;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>FS6: what an Orleans client sends faster than the silo reads it stays in the network.</summary>
public sealed class ClientListenerTests
{
    private const int SentBytes = 32 << 20;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Silo_ThatReadsSlowly_HoldsLittleOfWhatAClientSends()
    {
        var mostHeld = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cluster = await SiloCluster.StartAsync(Plans.Store(), silo => silo.Configure<SiloConnectionOptions>(options =>
            options.ConfigureGatewayInboundConnection(clients => clients.Run(async connection =>
                mostHeld.SetResult(await ReadSlowlyAsync(connection.Transport.Input))))));

        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, cluster.NodeOf("gateway").Settings.GatewayPort, Cancellation);
        await client.GetStream().WriteAsync(new byte[SentBytes], Cancellation);

        Assert.InRange(await mostHeld.Task.WaitAsync(Cancellation), 1, 1 << 20);
    }

    private static async Task<long> ReadSlowlyAsync(PipeReader input)
    {
        var most = 0L;
        for (var left = (long)SentBytes; left > 0;)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(5)); // pause: the slow reader
            var held = (await input.ReadAsync()).Buffer;
            most = Math.Max(most, held.Length);
            left -= held.Length;
            input.AdvanceTo(held.End);
        }

        return most;
    }
}
