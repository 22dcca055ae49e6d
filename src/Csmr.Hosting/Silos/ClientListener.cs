using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Networking.Shared;

namespace Csmr.Hosting.Silos;

/// <summary>
/// FS6: lets Kestrel's sockets serve the port for Orleans clients. They stop reading while the silo has not looked at what they have read,
/// so the network holds the rest. The sockets of Orleans 10.4 read all that comes, into a pool that never shrinks.
/// </summary>
internal static class ClientListener
{
    private const int ReadAheadBytes = 256 << 10;

    // Orleans finds the listener of each port under a key that is not public.
    private static object Key => GetKey(null);

    /// <summary>Replaces the listener of Orleans, unless the program has chosen another one, as a test cluster does.</summary>
    public static void Use(IServiceCollection services)
    {
        if (services.Count(static service => service.ServiceKey == Key) == 1)
        {
            services.AddKeyedSingleton(Key, static (provider, _) => Create(provider));
        }
    }

    private static IConnectionListenerFactory Create(IServiceProvider services)
    {
        var sockets = services.GetRequiredService<IOptions<SocketConnectionOptions>>().Value;
        var options = new SocketTransportOptions
        {
            MaxReadBufferSize = ReadAheadBytes,
            WaitForDataBeforeAllocatingBuffer = false,
            CreateBoundListenSocket = address => Bind(address, sockets),
        };
        var logs = services.GetRequiredService<ILoggerFactory>();
        return new SocketTransportFactory(new OptionsWrapper<SocketTransportOptions>(options), logs);
    }

    // The connections inherit these options. They are those of Orleans' own listener.
    private static Socket Bind(EndPoint address, SocketConnectionOptions options)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.LingerState = new LingerOption(enable: true, seconds: 0);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, options.KeepAlive);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, options.KeepAliveTimeSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, options.KeepAliveIntervalSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, options.KeepAliveRetryCount);
            if (address is IPEndPoint { Address: var ip } && ip.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            socket.Bind(address);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "ServicesKey")]
    private static extern ref object GetKey(
        [UnsafeAccessorType("Orleans.Runtime.Messaging.GatewayConnectionListener, Orleans.Runtime")] object? owner);
}
