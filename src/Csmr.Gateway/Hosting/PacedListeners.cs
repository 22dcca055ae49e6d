using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Csmr.Gateway.Hosting;

/// <summary>The web server's own listeners, each with an <see cref="AcceptPace"/>.</summary>
internal sealed class PacedListeners(IOptions<SocketTransportOptions> options, ILoggerFactory logs)
    : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    private readonly SocketTransportFactory _sockets = new(options, logs);

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Puts it in the place of the web server's sockets. A transport that the application has chosen keeps its place.</summary>
    public static void Add(IServiceCollection services)
    {
        // FS6: the default of 1 MiB for each connection would hold the bodies that wait for their room.
        services.Configure<SocketTransportOptions>(static options => options.MaxReadBufferSize = 16 << 10);
        var paced = ServiceDescriptor.Singleton<IConnectionListenerFactory, PacedListeners>();
        var sockets = services.FirstOrDefault(static service =>
            service.ServiceType == typeof(IConnectionListenerFactory) && service.ImplementationType == typeof(SocketTransportFactory));
        if (sockets is null)
        {
            services.TryAdd(paced);
        }
        else
        {
            services[services.IndexOf(sockets)] = paced;
        }
    }

    public bool CanBind(EndPoint endpoint) => _sockets.CanBind(endpoint);

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        // A listener does not show its socket, so this catches it. The web server binds one address after the other.
        var create = options.Value.CreateBoundListenSocket;
        Socket? socket = null;
        options.Value.CreateBoundListenSocket = address => socket = create(address);
        try
        {
            var listener = await _sockets.BindAsync(endpoint, cancellationToken);
            return new Listener(listener, socket!, options.Value, logs.CreateLogger<PacedListeners>(), new AcceptPace(Clock));
        }
        finally
        {
            options.Value.CreateBoundListenSocket = create;
        }
    }

    private sealed class Listener(IConnectionListener inner, Socket socket, SocketTransportOptions options, ILogger log, AcceptPace pace)
        : IConnectionListener
    {
        private readonly SocketConnectionContextFactory _connections = new(
            new() { MaxReadBufferSize = options.MaxReadBufferSize, MaxWriteBufferSize = options.MaxWriteBufferSize }, log);

        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (pace.IsStrained)
            {
                try
                {
                    if (await AcceptOrRefuseAsync(cancellationToken) is { } admitted)
                    {
                        return admitted;
                    }
                }
                catch (Exception cause) when (cause is SocketException or ObjectDisposedException)
                {
                    // A caller has gone, or the socket is closed. The inner listener tells the two apart.
                    break;
                }
            }

            var accepting = inner.AcceptAsync(cancellationToken);
            var hasWaited = accepting.IsCompleted;
            var connection = await accepting;
            await pace.AdmitAsync(hasWaited, tryRefuse: static () => false);
            return connection;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

        public async ValueTask DisposeAsync()
        {
            await inner.DisposeAsync();
            _connections.Dispose();
        }

        // Takes the bare socket, because the inner listener makes buffers and tasks for each one.
        private async ValueTask<ConnectionContext?> AcceptOrRefuseAsync(CancellationToken cancellationToken)
        {
            var accepting = socket.AcceptAsync(cancellationToken);
            var hasWaited = accepting.IsCompleted;
            var accepted = await accepting;
            ConnectionContext? connection = null;
            try
            {
                if (await pace.AdmitAsync(hasWaited, () => QuickRefusal.TrySend(accepted)))
                {
                    if (EndPoint is IPEndPoint)
                    {
                        accepted.NoDelay = options.NoDelay;
                    }

                    connection = _connections.Create(accepted);
                }

                return connection;
            }
            finally
            {
                if (connection is null)
                {
                    accepted.Dispose();
                }
            }
        }
    }
}
