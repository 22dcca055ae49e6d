using System.Net;
using System.Net.Sockets;
using Csmr.Harness;

namespace Csmr.Load.Compare.Limit;

/// <summary>
/// Connections whose threads wait in the kernel. Never call an asynchronous method of such a socket:
/// from then on, a thread of the run time would wait for the socket and wake the caller.
/// </summary>
internal static class BlockingSockets
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(1);

    /// <summary>Waits for the one connection that a replica serves.</summary>
    public static Socket Accept(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        var socket = listener.AcceptSocket();
        socket.NoDelay = true;
        return socket;
    }

    /// <summary>Connects to a replica, which may still be starting.</summary>
    public static async Task<Socket> ConnectAsync(int port, CancellationToken cancellation)
    {
        Socket? socket = null;
        await Wait.UntilAsync(StartLimit, () => Task.FromResult(TryConnect(port, out socket)), cancellation);
        return socket ?? throw new IOException($"no replica listened at port {port} within {StartLimit}");
    }

    private static bool TryConnect(int port, out Socket? socket)
    {
        socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.Connect(IPAddress.Loopback, port);
            return true;
        }
        catch (SocketException)
        {
            socket.Dispose();
            socket = null;
            return false;
        }
    }
}
