using System.Net;
using System.Net.Sockets;
using Csmr.Hosting.Options;
using Csmr.Hosting.Workflows;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Reserves the ports of silos. Orleans listens with <c>SO_REUSEPORT</c>, so a second silo could listen on the same port, and connections would reach either of them
/// without an error. Each port is therefore reserved before a silo uses it.
/// </summary>
internal static class PortReservation
{
    /// <summary>Checks that the given ports are free and different from each other.</summary>
    /// <param name="settings">The silos. A port 0 needs no check.</param>
    /// <exception cref="StartException">A port is in use.</exception>
    public static void Require(IEnumerable<SiloSettings> settings)
    {
        var listeners = new List<TcpListener>();
        try
        {
            foreach (var silo in settings)
            {
                var address = GetListeningAddress(silo.Advertised);
                listeners.Add(Listen(new IPEndPoint(address, silo.SiloPort), "--silo-port"));
                listeners.Add(Listen(new IPEndPoint(address, silo.GatewayPort), "--gateway-port"));
                foreach (var url in silo.Urls?.Split(';', StringSplitOptions.RemoveEmptyEntries) ?? [])
                {
                    // For a URL that covers all addresses, the web server does the check. It knows whether the machine has IPv4 and IPv6.
                    if (Addresses.GetEndpoint(url) is ({ } host, var port))
                    {
                        listeners.Add(Listen(new IPEndPoint(host, port), "--urls"));
                    }
                }

                foreach (var (host, port) in WorkflowAddresses.List(silo.Urls, silo.WorkflowPort).Select(Addresses.GetEndpoint))
                {
                    listeners.Add(Listen(new IPEndPoint(host ?? IPAddress.Any, port), "--workflow-port"));
                }
            }
        }
        finally
        {
            listeners.ForEach(static listener => listener.Dispose());
        }
    }

    /// <summary>Checks that the silos of this process can reach each other.</summary>
    /// <param name="advertised">The silos' address.</param>
    /// <exception cref="StartException">The address belongs to another machine.</exception>
    public static void RequireOwn(IPAddress advertised)
    {
        using var socket = new Socket(advertised.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(advertised, 0));
        }
        catch (SocketException cause) when (cause.SocketErrorCode == SocketError.AddressNotAvailable)
        {
            throw new StartException(StartException.Usage, $"--advertise {advertised} is no address of this machine, so its servers cannot reach each other", cause);
        }
    }

    /// <summary>Returns the address to listen on: all addresses of the machine, unless the advertised one is a loopback address.</summary>
    /// <param name="advertised">The address that other silos connect to.</param>
    /// <returns>An address of the same kind.</returns>
    public static IPAddress GetListeningAddress(IPAddress advertised) =>
        IPAddress.IsLoopback(advertised) ? advertised
        : advertised.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any
        : IPAddress.Any;

    /// <summary>Reserves a free port for a silo of this process.</summary>
    /// <returns>The reservation. The system gives the port to no other process, but on Linux a silo can still listen on it.</returns>
    public static Socket Hold() => Hold(IPAddress.Loopback);

    /// <inheritdoc cref="Hold()"/>
    /// <param name="advertised">The address that other silos connect to.</param>
    public static Socket Hold(IPAddress advertised)
    {
        var isIPv6 = advertised.AddressFamily == AddressFamily.InterNetworkV6;
        var socket = new Socket(advertised.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(isIPv6 ? IPAddress.IPv6Loopback : IPAddress.Loopback, 0));
        return socket;
    }

    /// <summary>
    /// Reserves a given port on Linux if it is free. Two processes that start at the same time could both find the port free and then
    /// share it. A Unix socket with a name, but without a file, prevents that: only one process at a time can have it, and its name is
    /// valid in the same network namespace as the port.
    /// </summary>
    /// <param name="advertised">The address that other silos connect to.</param>
    /// <param name="port">The port.</param>
    /// <returns>The reservation; null if the port is in use.</returns>
    public static Socket? TryHold(IPAddress advertised, int port)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Bind(new UnixDomainSocketEndPoint($"\0csmr-port-{port}"));
            Listen(new IPEndPoint(GetListeningAddress(advertised), port), "--gateway-port").Dispose();
            return socket;
        }
        catch (Exception cause) when (cause is SocketException or StartException)
        {
            socket.Dispose();
            return null;
        }
    }

    /// <summary>Reserves a given port on any system, by listening on it. Dispose the socket before a silo starts.</summary>
    /// <returns>The reservation; null if the port is in use.</returns>
    public static Socket? TryOccupy(IPAddress advertised, int port)
    {
        try
        {
            return Listen(new IPEndPoint(GetListeningAddress(advertised), port), "--gateway-port").Server;
        }
        catch (StartException)
        {
            return null;
        }
    }

    /// <summary>Returns the port of a socket.</summary>
    /// <param name="socket">The socket.</param>
    /// <returns>The port.</returns>
    public static int GetPort(Socket socket) => ((IPEndPoint)socket.LocalEndPoint!).Port;

    /// <summary>Listens on a port.</summary>
    /// <param name="place">The address and the port.</param>
    /// <param name="flag">The flag that sets them.</param>
    /// <returns>The listener.</returns>
    /// <exception cref="StartException">The port is in use, or the address belongs to another machine.</exception>
    public static TcpListener Listen(IPEndPoint place, string flag)
    {
        var listener = new TcpListener(place);
        try
        {
            listener.Start();
            return listener;
        }
        catch (SocketException cause)
        {
            listener.Dispose();
            if (cause.SocketErrorCode == SocketError.AddressNotAvailable)
            {
                throw new StartException(StartException.Usage, $"{place} is no address of this machine. Set another one with {flag}.", cause);
            }

            throw new StartException(
                StartException.Trouble, $"cannot listen on {place} ({cause.Message}). Another process may use it. Set another address with {flag}.", cause);
        }
    }
}
