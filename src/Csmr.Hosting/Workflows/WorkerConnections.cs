using System.Net.Sockets;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Csmr.Hosting.Workflows;

/// <summary>
/// Tells a busy worker from one that is gone (WF3). An activity may hold the only thread of Node, which then answers no ping of HTTP/2. Its
/// operating system still answers on TCP, and that of a lost machine does not.
/// </summary>
internal static class WorkerConnections
{
    private const int ProbeAfterSeconds = 15;
    private const int ProbePauseSeconds = 5;
    private const int Probes = 3;

    // Linux sends no probes while it waits for an acknowledgement. This option of TCP ends that wait after the same time.
    private const int UserTimeout = 18;

    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(10);

    public static void AllowSilence(KestrelServerLimits limits)
    {
        limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(ProbeAfterSeconds);
        limits.Http2.KeepAlivePingTimeout = SilenceMax;
        limits.MinResponseDataRate = Extend(limits.MinResponseDataRate);
        limits.MinRequestBodyDataRate = Extend(limits.MinRequestBodyDataRate);

        static MinDataRate? Extend(MinDataRate? rate) => rate is null ? null : new MinDataRate(rate.BytesPerSecond, SilenceMax);
    }

    public static ConnectionDelegate WatchMachine(ConnectionDelegate next) => connection =>
    {
        if (connection.Features.Get<IConnectionSocketFeature>()?.Socket is { ProtocolType: ProtocolType.Tcp } socket)
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, ProbeAfterSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, ProbePauseSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, Probes);
            if (OperatingSystem.IsLinux())
            {
                var timeoutMs = 1000 * (ProbeAfterSeconds + (Probes * ProbePauseSeconds));
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, UserTimeout, BitConverter.GetBytes(timeoutMs));
            }
        }

        return next(connection);
    };

    public static CancellationToken FindDisconnection(ServerCallContext call) =>
        call.GetHttpContext().Features.Get<IConnectionLifetimeFeature>()?.ConnectionClosed ?? new CancellationToken(canceled: true);
}
