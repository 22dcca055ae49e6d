using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Csmr.Gateway.Hosting;

/// <summary>
/// Accepts a few connections, and then lets the waiting work of the thread pool run. Callers open more connections when answers are late.
/// If the server took them all at once, their requests would fill the pool, and the messages of the groups would wait for seconds.
/// </summary>
internal sealed class PacedListeners(SocketTransportFactory sockets) : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    /// <summary>Puts it before the web server's own listeners.</summary>
    public static void Add(IServiceCollection services) =>
        services.AddSingleton<SocketTransportFactory>().AddSingleton<IConnectionListenerFactory, PacedListeners>();

    public bool CanBind(EndPoint endpoint) => sockets.CanBind(endpoint);

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await sockets.BindAsync(endpoint, cancellationToken));

    private sealed class Listener(IConnectionListener inner) : IConnectionListener
    {
        // With one at a time, most calls of an overload wait for their connection in vain, instead of being refused.
        private const int ConnectionsAtOnce = 16;

        private int _accepted;

        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            if (++_accepted % ConnectionsAtOnce == 0)
            {
                await Task.Yield();
            }

            return await inner.AcceptAsync(cancellationToken);
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
