using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Security.Authentication;
using Csmr.Client.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Csmr.Hosting.Seeds;

/// <summary>Makes a <see cref="SeedConnection"/> of a socket: with TLS if the silos use it, and after the greetings. Thread-safe.</summary>
internal sealed class SeedTransport : IDisposable
{
    private const string TlsHint = "Either all servers need --silo-tls, or none";
    private const int KeepAliveSeconds = 30;
    private const int WarningsMax = 64;
    private const long WarningPauseMs = 60_000;

    private readonly SeedSettings _settings;
    private readonly SeedGreeting _own;
    private readonly ConnectionTls? _tls;
    private readonly ServiceProvider _noServices = new ServiceCollection().BuildServiceProvider();
    private readonly SocketConnectionContextFactory _contexts;
    private readonly ConcurrentDictionary<string, long> _warnedAtMs = new(StringComparer.Ordinal);

    /// <summary>Reads the certificates, if the silos use TLS.</summary>
    /// <exception cref="TlsException">The certificates cannot be used.</exception>
    public SeedTransport(SeedSettings settings)
    {
        (_settings, _own) = (settings, new SeedGreeting(settings.Cluster, settings.Name, settings.List.ToString()));
        _tls = settings.TlsDirectory is { } directory
            ? new ConnectionTls(directory, settings.Cluster, reason => Warn($"TLS with seeds: {reason}"))
            : null;
        _contexts = new SocketConnectionContextFactory(new SocketConnectionFactoryOptions { IOQueueCount = 0 }, NullLogger.Instance);
    }

    /// <summary>Runs a connection until it ends, and closes the socket.</summary>
    /// <param name="socket">The connected socket.</param>
    /// <param name="seed">The name of the seed that was called; null for an incoming connection.</param>
    /// <param name="use">Uses the connection. It gets the name of the other server.</param>
    /// <param name="stop">Ends the connection.</param>
    /// <returns>Why the connection has ended.</returns>
    public async Task<LinkProblem> RunAsync(Socket socket, string? seed, Func<SeedConnection, string, Task> use, CancellationToken stop)
    {
        var problem = new LinkProblem($"it closes the connection before its greeting. {TlsHint}");
        var builder = CreateBuilder(isIncoming: seed is null);
        builder.Run(async context =>
        {
            var connection = new SeedConnection(context);
            if (await connection.GreetAsync(_own) is not { } other)
            {
                return;
            }

            var conflict = _own.FindConflict(other)
                ?? (seed is null || other.Name == seed ? null : $"{other.Name} listens at the address of {seed}");
            problem = new LinkProblem(conflict ?? "the connection has ended", IsRefusal: conflict is not null);
            if (conflict is null)
            {
                await use(connection, other.Name);
            }
        });
        try
        {
            await using var context = CreateContext(socket);
            await using var stopping = stop.Register(context.Abort);
            await builder.Build()(context);
        }
        catch (WireFormatException)
        {
            problem = new LinkProblem(
                $"the other side does not speak the protocol of seeds. Check the ports in --seeds. {TlsHint}", IsRefusal: true);
        }
        catch (ConnectionAbortedException cause) when (cause.InnerException is { } reason && _tls is not null)
        {
            problem = new LinkProblem($"TLS fails: {reason.Message.TrimEnd('.')}. {TlsHint}");
        }
        catch (OperationCanceledException)
        {
            problem = new LinkProblem("it does not answer");
        }
        catch (Exception cause) when (cause is IOException or SocketException or AuthenticationException or InvalidOperationException)
        {
            // The other side has gone.
        }
        finally
        {
            socket.Dispose();
        }

        if (problem.IsRefusal)
        {
            Warn($"A connection to seed {seed ?? _own.Name} is refused: {problem.Text}.");
        }

        return problem;
    }

    public void Dispose()
    {
        _contexts.Dispose();
        _noServices.Dispose();
    }

    private ConnectionBuilder CreateBuilder(bool isIncoming)
    {
        var builder = new ConnectionBuilder(_noServices);
        if (isIncoming)
        {
            _tls?.AcceptSilos(builder);
        }
        else
        {
            _tls?.Connect(builder);
        }

        return builder;
    }

    private ConnectionContext CreateContext(Socket socket)
    {
        socket.NoDelay = true;

        // The system closes a connection whose other machine is gone.
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
        return _contexts.Create(socket);
    }

    // A refused server tries again several times a second.
    private void Warn(string text)
    {
        var nowMs = Environment.TickCount64;
        foreach (var old in _warnedAtMs.Where(warning => nowMs - warning.Value > WarningPauseMs))
        {
            _warnedAtMs.TryRemove(old);
        }

        if (_warnedAtMs.Count < WarningsMax && _warnedAtMs.TryAdd(text, nowMs))
        {
            _settings.Warn(text);
        }
    }
}

/// <summary>Why there is no connection.</summary>
/// <param name="Text">The reason.</param>
/// <param name="IsRefusal">Whether the settings of the two servers do not fit together.</param>
internal sealed record LinkProblem(string Text, bool IsRefusal = false);
