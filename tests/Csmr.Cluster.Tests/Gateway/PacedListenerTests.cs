using System.Net;
using System.Net.Sockets;
using Csmr.Gateway.Hosting;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Csmr.Cluster.Tests.Gateway;

public sealed class PacedListenerTests
{
    [Fact]
    public async Task Connections_AreAllAccepted_AndOtherWorkRunsAfterEachSixteen()
    {
        var token = TestContext.Current.CancellationToken;
        var sockets = new SocketTransportFactory(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance);
        await using var listener = await new PacedListeners(sockets).BindAsync(new IPEndPoint(IPAddress.Loopback, 0), token);
        var pausesAt = new List<int>();
        for (var number = 1; number <= 40; number++)
        {
            using var caller = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await caller.ConnectAsync(listener.EndPoint, token);
            await using var accepted = await new Watcher(() => pausesAt.Add(number)).AcceptAsync(listener, token);
            Assert.Equal(caller.LocalEndPoint, accepted?.RemoteEndPoint);
        }

        Assert.Equal([16, 32], pausesAt);
    }

    /// <summary>Tells when the listener puts itself behind other work.</summary>
    private sealed class Watcher(Action notePause) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
            notePause();
            base.Post(d, state);
        }

        public ValueTask<ConnectionContext?> AcceptAsync(IConnectionListener listener, CancellationToken token)
        {
            var before = Current;
            SetSynchronizationContext(this);
            try
            {
                return listener.AcceptAsync(token);
            }
            finally
            {
                SetSynchronizationContext(before);
            }
        }
    }
}
