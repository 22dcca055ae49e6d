using System.Net;
using System.Net.Sockets;
using Csmr.Hosting.Options;
using Csmr.Replication.Seeds;

namespace Csmr.Hosting.Seeds;

/// <summary>This server's way to one seed. It opens a connection when it needs one, and resolves the host each time. Thread-safe.</summary>
internal sealed class SeedLink(Seed seed, SeedSettings settings, SeedTransport transport) : IAsyncDisposable
{
    public static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stop = new();
    private TaskCompletionSource<SeedConnection?> _opened = new();
    private Task _running = Task.CompletedTask;
    private volatile LinkProblem? _problem;
    private bool _isDisposed;

    public Seed Seed => seed;

    /// <summary>Why the last connection has failed; null while there is one, and before the first try has ended.</summary>
    public LinkProblem? Problem => _problem;

    /// <summary>Sends a message if there is a connection.</summary>
    public void Send(SeedMessage message) => _ = SendAsync(message);

    /// <summary>Sends a request. The answer is null if the seed gives none in time.</summary>
    public async Task<SeedMessage?> AskAsync(SeedMessage request, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(AnswerLimit);
        SeedConnection? connection = null;
        try
        {
            // After a failure, the caller does not wait for the next connection, because another seed may answer.
            var opening = OpenAsync();
            connection = opening.IsCompleted || _problem is null ? await opening.WaitAsync(limit.Token) : null;
            return connection is null ? null : await connection.AskAsync(request, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The seed may have moved to another address.
            connection?.Abort();
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }

        await _stop.CancelAsync();
        await _running.WaitAsync(CancellationToken.None);
        _stop.Dispose();
    }

    private async Task SendAsync(SeedMessage message)
    {
        if (OpenAsync() is { IsCompleted: true } opening)
        {
            (await opening)?.Send(0, message);
        }
    }

    private Task<SeedConnection?> OpenAsync()
    {
        lock (_lock)
        {
            if (_running.IsCompleted && !_isDisposed)
            {
                var opened = _opened = new TaskCompletionSource<SeedConnection?>(TaskCreationOptions.RunContinuationsAsynchronously);
                _running = Task.Run(() => RunAsync(opened), CancellationToken.None);
            }

            return _opened.Task.WaitAsync(CancellationToken.None);
        }
    }

    private async Task RunAsync(TaskCompletionSource<SeedConnection?> opened)
    {
        try
        {
            _problem = await transport.RunAsync(await ConnectAsync(), seed.Name, UseAsync, _stop.Token);
        }
        catch (Exception cause) when (cause is SocketException or OperationCanceledException)
        {
            _problem = new LinkProblem(cause is SocketException ? cause.Message : "it does not answer");
        }
        finally
        {
            opened.TrySetResult(null);
        }

        await Task.Delay(4 * settings.Tick, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        Task UseAsync(SeedConnection connection, string name)
        {
            _problem = null;
            opened.SetResult(connection);
            return connection.RunAsync(connection.Complete);
        }
    }

    private async Task<Socket> ConnectAsync()
    {
        var failure = (Exception)new SocketException((int)SocketError.HostNotFound);
        foreach (var address in await ResolveAsync())
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            limit.CancelAfter(ConnectLimit);
            Socket? socket = null;
            try
            {
                socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(address, seed.Port, limit.Token);
                return socket;
            }
            catch (Exception cause) when (cause is SocketException or OperationCanceledException)
            {
                socket?.Dispose();
                failure = cause;
            }
        }

        throw failure;
    }

    // A seed reaches itself before its name has an address.
    private async Task<IPAddress[]> ResolveAsync() =>
        seed.Name != settings.Name ? await settings.Resolve(seed.Host, _stop.Token).WaitAsync(_stop.Token)
        : settings.Listening.Equals(IPAddress.Any) ? [IPAddress.Loopback]
        : settings.Listening.Equals(IPAddress.IPv6Any) ? [IPAddress.IPv6Loopback]
        : [settings.Listening];
}
