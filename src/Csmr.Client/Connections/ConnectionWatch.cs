using System.Buffers;
using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Csmr.Client;

/// <summary>
/// Watches the connections to silos. If a connection ends, Orleans does not tell the callers that wait for an answer over it: they would wait until their time-out.
/// Thread-safe.
/// </summary>
/// <param name="judge">Tells by the first bytes of a server why it is not usable; null if that does not matter.</param>
/// <param name="log">Receives the beginning and the end of each outage; null for no log.</param>
internal sealed partial class ConnectionWatch(Func<EndPoint?, ReadOnlySequence<byte>, ConnectionTrouble?>? judge = null, ILogger? log = null) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly List<WatchedPipe> _open = [];
    private ConnectionEnd _next = new();
    private ConnectionTrouble? _trouble;
    private int _count;
    private long _opened;
    private long? _lostAt;
    private bool _isClosing;
    private volatile bool _hasOnlyEnded;

    /// <summary>The signal for the next connection that ends.</summary>
    public ConnectionEnd Next => Volatile.Read(ref _next);

    /// <summary>The number of connections opened so far.</summary>
    public long Opened => Volatile.Read(ref _opened);

    /// <summary>Whether there is a connection.</summary>
    public bool IsConnected => Volatile.Read(ref _count) > 0;

    /// <summary>Whether all connections have ended, and Orleans has not removed them yet. It would put a call on one of them.</summary>
    public bool HasOnlyEnded => _hasOnlyEnded;

    /// <summary>Whether there is a connection to a server.</summary>
    /// <param name="server">The server's address.</param>
    /// <returns>Whether there is one.</returns>
    public bool IsConnectedTo(IPEndPoint server)
    {
        lock (_lock)
        {
            return _open.Exists(pipe => !pipe.IsClosing && server.Equals(pipe.Server));
        }
    }

    /// <summary>Tells once why the last server that answered is not usable.</summary>
    /// <returns>The reason; null if it is usable, or no server has answered since the last call.</returns>
    public ConnectionTrouble? TakeTrouble() => Interlocked.Exchange(ref _trouble, null);

    /// <summary>Watches a connection while it is open.</summary>
    /// <param name="next">The next part of the connection's pipeline.</param>
    /// <returns>The part that watches it.</returns>
    public ConnectionDelegate Watch(ConnectionDelegate next) => async context =>
    {
        var pipe = new WatchedPipe(context.Transport, context.RemoteEndPoint, Hear, Note);
        lock (_lock)
        {
            _open.Add(pipe);

            // The order matters: if a caller reads the number and then finds no connection, it sees the number change later.
            Count();
            Volatile.Write(ref _opened, _opened + 1);
        }

        ClientTelemetry.CountConnections(1);
        context.Transport = pipe;
        try
        {
            await next(context).ConfigureAwait(false);
        }
        finally
        {
            Note(pipe);
            ClientTelemetry.CountConnections(-1);
            lock (_lock)
            {
                _open.Remove(pipe);
                Count();
            }
        }
    };

    /// <summary>Ends all open calls, because the client closes.</summary>
    public void EndAll()
    {
        lock (_lock)
        {
            _isClosing = true;
            End(long.MinValue, long.MaxValue);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _next.Dispose();

    /// <summary>Takes the first bytes of a server. If there are none, the server has closed the connection without an answer.</summary>
    private void Hear(WatchedPipe pipe, ReadOnlySequence<byte> first)
    {
        var trouble = judge?.Invoke(pipe.Server, first);
        Volatile.Write(ref _trouble, trouble);
        lock (_lock)
        {
            pipe.IsUsable = trouble is null && !first.IsEmpty;
            if (pipe.IsUsable && _lostAt is { } lostAt)
            {
                _lostAt = null;
                LogFound(Stopwatch.GetElapsedTime(lostAt).TotalSeconds);
            }
        }
    }

    private void Note(WatchedPipe ending)
    {
        lock (_lock)
        {
            if (ending.IsClosing)
            {
                return;
            }

            ending.IsClosing = true;
            Count();

            // A client uses one connection until that one ends. A call from before another connection's last message may have used that connection.
            End(_open.Where(static pipe => !pipe.IsClosing).Select(static pipe => pipe.SentAt).DefaultIfEmpty(long.MinValue).Max(), ending.SentAt);
            if (ending.IsUsable && !_isClosing && !_open.Exists(static pipe => pipe is { IsUsable: true, IsClosing: false }))
            {
                _lostAt = Stopwatch.GetTimestamp();
                LogLost();
            }
        }
    }

    private void Count()
    {
        _hasOnlyEnded = _open.Count > 0 && _open.TrueForAll(static pipe => pipe.IsClosing);
        Volatile.Write(ref _count, _open.Count);
    }

    private void End(long after, long until) => Interlocked.Exchange(ref _next, _next.Next).Signal(after, until);

    private void LogLost()
    {
        if (log is not null)
        {
            LogLost(log);
        }
    }

    private void LogFound(double seconds)
    {
        if (log is not null)
        {
            LogFound(log, seconds);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The client has lost its last connection to the cluster. It connects again in the background.")]
    private static partial void LogLost(ILogger log);

    [LoggerMessage(Level = LogLevel.Information, Message = "The client is connected to the cluster again, after {Seconds:F1} s.")]
    private static partial void LogFound(ILogger log, double seconds);
}
