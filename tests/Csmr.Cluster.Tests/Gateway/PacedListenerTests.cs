using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Csmr.Client.Rest;
using Csmr.Gateway.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Csmr.Cluster.Tests.Gateway;

/// <summary>Real sockets, and a thread pool that takes two seconds for each turn.</summary>
public sealed class PacedListenerTests : IAsyncLifetime
{
    private const string Put = "POST /v1/put HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n{}";
    private const string Probe = "GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n";

    private readonly PoolTurns _turns = new() { MsOfEach = 2_000 };
    private readonly List<Socket> _callers = [];
    private IConnectionListener _listener = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var options = Options.Create(new SocketTransportOptions());
        var listeners = new PacedListeners(options, NullLoggerFactory.Instance) { Clock = _turns.Clock };
        _listener = await listeners.BindAsync(new IPEndPoint(IPAddress.Loopback, 0), Token);

        // The last of these gives the pool its first turn. From then on, calls are refused.
        for (var number = 1; number <= 17; number++)
        {
            await AssertAdmittedAsync(await SendAsync(Put), Put);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _callers.ForEach(static caller => caller.Dispose());
        await _listener.DisposeAsync();
    }

    [Fact]
    public async Task Call_IsRefused_AsNotDone()
    {
        var caller = await SendAsync(Put);
        await AssertAdmittedAsync(await SendAsync(Probe), Probe);

        // The web client has to understand the answer, so it reads it. Its own request goes nowhere.
        using var http = new HttpClient(new SocketsHttpHandler { ConnectCallback = (_, _) => new(new AnswerStream(caller)) });
        using var answer = await http.GetAsync(new Uri("http://localhost/"), Token);
        var problem = JsonElement.Parse(await answer.Content.ReadAsByteArrayAsync(Token));
        Assert.Equal((HttpStatusCode.TooManyRequests, true), (answer.StatusCode, answer.Headers.ConnectionClose));
        Assert.Equal(TimeSpan.FromSeconds(1), answer.Headers.RetryAfter?.Delta);
        Assert.Equal("application/problem+json", answer.Content.Headers.ContentType?.MediaType);
        Assert.Equal(("overloaded", "not-done"), (problem.GetProperty("code").GetString(), problem.GetProperty("outcome").GetString()));
        var failure = (await RestReply.ReadAsync(answer, isExplained: false)).Failure!;
        Assert.Equal((CallStatus.Overloaded, Certainty.NotDone), (failure.Status, failure.Certainty));
        Assert.Equal("This server is short of processor time. Try again after a while.", failure.Message);
        Assert.Equal(0, await caller.ReceiveAsync(new byte[1], Token));
    }

    [Theory]
    [InlineData(Probe)]
    [InlineData("\u0016\u0003\u0001 as TLS begins")]
    [InlineData("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")]
    [InlineData("POST /own HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}")]
    [InlineData("POST /v1/put HTTP/1.1\r\nContent-Length: 2\r\n\r\n")]
    [InlineData("POST /v1/put HTTP/1.1\r\nContent-Le")]
    [InlineData("")]
    public async Task OtherRequest_ReachesTheWebServer_Whole(string request) =>
        await AssertAdmittedAsync(await SendAsync(request), request);

    [Fact]
    public async Task Caller_ThatHasResetItsConnection_DoesNotEndTheListener()
    {
        (await SendAsync(Put)).Close(timeout: 0);

        await AssertAdmittedAsync(await SendAsync(Probe), Probe);
    }

    [Fact]
    public async Task Unbinding_EndsTheWaitForAConnection()
    {
        var accepting = _listener.AcceptAsync(Token);
        await _listener.UnbindAsync(Token);

        Assert.Null(await accepting);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Add_ReplacesTheSockets_AndNoTransportOfTheApplication(bool isBeforeTheWebServer)
    {
        var web = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        if (isBeforeTheWebServer)
        {
            PacedListeners.Add(web.Services);
        }

        web.WebHost.UseKestrelCore();
        web.Services.AddSingleton<IConnectionListenerFactory, OwnTransport>();
        PacedListeners.Add(web.Services);

        // The web server asks the last one first.
        var transports = web.Services.Where(static service => service.ServiceType == typeof(IConnectionListenerFactory));
        Assert.Equal([typeof(PacedListeners), typeof(OwnTransport)], transports.Select(static service => service.ImplementationType));
    }

    private async Task<Socket> SendAsync(string request)
    {
        var caller = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _callers.Add(caller);
        await caller.ConnectAsync(_listener.EndPoint, Token);
        await caller.SendAsync(Encoding.ASCII.GetBytes(request), Token);
        return caller;
    }

    private async Task AssertAdmittedAsync(Socket caller, string request)
    {
        await using var admitted = await _turns.WatchAsync(() => _listener.AcceptAsync(Token));
        Assert.Equal(caller.LocalEndPoint, admitted?.RemoteEndPoint);
        caller.Shutdown(SocketShutdown.Send);
        using var reader = new StreamReader(admitted!.Transport.Input.AsStream());
        Assert.Equal(request, await reader.ReadToEndAsync(Token));
    }

    private sealed class AnswerStream(Socket socket) : NetworkStream(socket)
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => default;
    }

    private sealed class OwnTransport : IConnectionListenerFactory
    {
        public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }
}
