using System.Net;
using System.Net.Sockets;
using System.Text;
using Csmr.Harness;

namespace Csmr.Load.Compare.Systems;

/// <summary>
/// A primary and two replicas of Redis that flush each write, and the way to them. Each write is sent together with <c>WAIT 1 0</c>. That command blocks its connection, so each client has
/// its own. StackExchange.Redis shares one connection, and does not support blocking commands.
/// </summary>
public sealed class RedisSystem : ILoadSystem, ILoadTarget
{
    private const string Valkey = "Redis (Valkey)";

    // Only the holder may release a lock.
    private const string Release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

    private readonly TemporaryDirectory _data = new();
    private readonly List<OwnedProcess> _servers = [];
    private readonly List<(Socket Socket, byte[] Buffer)> _clients = [];
    private readonly int _port = PortAllocator.Next();

    /// <inheritdoc cref="ILoadTarget.Name"/>
    public string Name { get; } = Tool.WhyNot("valkey-server") is null ? Valkey : "Redis";

    /// <inheritdoc/>
    public IReadOnlyList<int> Processes => [.. _servers.Select(static server => server.Id)];

    /// <summary>Starts the servers, and waits until both replicas follow.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var port in new[] { _port, PortAllocator.Next(), PortAllocator.Next() })
        {
            string[] role = port == _port ? ["--repl-diskless-sync-delay", "0"] : ["--replicaof", "127.0.0.1", $"{_port}"];
            StartServer(port, role);
        }

        var follow = await Wait.UntilAsync(
            TimeSpan.FromMinutes(1), () => Task.FromResult(_servers.Skip(1).All(static replica => replica.Output.Contains("Finished with success", StringComparison.Ordinal))), cancellationToken);
        HarnessException.Require(follow, () => $"the replicas of Redis do not follow: {_servers[1].Tail}");
    }

    /// <summary>Starts the primary without replicas.</summary>
    /// <returns>Its address.</returns>
    public async Task<string> StartAloneAsync(CancellationToken cancellationToken)
    {
        StartServer(_port, []);
        var isReady = await Wait.UntilAsync(
            TimeSpan.FromMinutes(1),
            () => Task.FromResult(_servers[0].Output.Contains("Ready to accept connections", StringComparison.Ordinal)),
            cancellationToken);
        HarnessException.Require(isReady, () => $"Redis does not start: {_servers[0].Tail}");
        return $"127.0.0.1:{_port}";
    }

    /// <inheritdoc/>
    public async Task OpenAsync(int clients)
    {
        while (_clients.Count < clients)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            _clients.Add((socket, new byte[1024]));
            await socket.ConnectAsync(IPAddress.Loopback, _port);
        }
    }

    /// <inheritdoc/>
    public ValueTask PutAsync(int client, int key, int value) => CallAsync(client, $"SET {Data.Keys[key]} {Data.Values[value]}\r\nWAIT 1 0\r\n", "+OK\r\n:");

    /// <inheritdoc/>
    public ValueTask GetAsync(int client, int key) => CallAsync(client, $"GET {Data.Keys[key]}\r\n", "$100\r\n");

    /// <inheritdoc/>
    public async ValueTask LockAsync(int client)
    {
        await CallAsync(client, $"SET lock-{client} client-{client} NX EX 600\r\nWAIT 1 0\r\n", "+OK\r\n:");
        await CallAsync(client, $"EVAL \"{Release}\" 1 lock-{client} client-{client}\r\nWAIT 1 0\r\n", ":1\r\n:");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(static client => client.Socket.Dispose());
        await Task.WhenAll(_servers.Select(static server => server.DisposeAsync().AsTask()));
        _data.Dispose();
    }

    private void StartServer(int port, string[] role) => _servers.Add(OwnedProcess.Start(
        [Name == Valkey ? "valkey-server" : "redis-server", "--bind", "127.0.0.1", "--port", $"{port}",
         "--dir", Directory.CreateDirectory(_data.Sub($"{port}")).FullName,
         "--save", "", "--appendonly", "yes", "--appendfsync", "always", .. role]));

    // Each right answer has two lines.
    private async ValueTask CallAsync(int client, string commands, string beginning)
    {
        var (socket, buffer) = _clients[client];
        await socket.SendAsync(buffer.AsMemory(0, Encoding.ASCII.GetBytes(commands, buffer)));
        for (var length = 0; buffer.AsSpan(0, length).Count((byte)'\n') < 2;)
        {
            var read = await socket.ReceiveAsync(buffer.AsMemory(length));
            length += read;
            var compared = Math.Min(length, beginning.Length);
            if (read == 0 || !Ascii.Equals(buffer.AsSpan(0, compared), beginning.AsSpan(0, compared)))
            {
                throw new InvalidOperationException($"Redis answers: {Encoding.ASCII.GetString(buffer, 0, length)}");
            }
        }
    }
}
