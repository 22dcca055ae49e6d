using System.Threading.Channels;
using Csmr.Harness;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace Csmr.Load.Compare.Systems;

/// <summary>
/// Three nodes of RabbitMQ with one quorum queue, and the way to its leader. Clients wait for the confirmation of each message. The queue pushes messages to one consumer, which is faster
/// than asking for each. An acknowledgement gets no answer.
/// </summary>
public sealed class RabbitSystem : ILoadSystem, ILoadTarget
{
    private const string Programs = "/usr/lib/rabbitmq/bin/";
    private const string Queue = "jobs";

    private static readonly string[] Nodes = ["r0@localhost", "r1@localhost", "r2@localhost"];
    private static readonly IReadOnlyList<byte[]> Bodies = Data.Utf8(Data.Values);
    private static readonly BasicProperties Durable = new() { Persistent = true };

    private readonly TemporaryDirectory _data = new();
    private readonly List<OwnedProcess> _processes = [];
    private readonly Channel<ulong> _delivered = Channel.CreateUnbounded<ulong>();
    private IConnection? _connection;
    private IChannel _publisher = null!;
    private IChannel _consumer = null!;

    /// <inheritdoc cref="ILoadTarget.Name"/>
    public string Name => "RabbitMQ";

    /// <inheritdoc/>
    public IReadOnlyList<int> Processes => [.. _processes.Select(static process => process.Id)];

    /// <summary>Starts the nodes one after the other, and makes the queue at the first one, which then leads it.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var (mapper, port) = (PortAllocator.Next(), PortAllocator.Next());
        _processes.Add(OwnedProcess.Start(["epmd", "-address", "127.0.0.1", "-port", $"{mapper}"]));
        foreach (var node in Nodes)
        {
            var server = OwnedProcess.Start([Programs + "rabbitmq-server"], await ConfigureAsync(node, node == Nodes[0] ? port : PortAllocator.Next(), mapper), _data.Path);
            _processes.Add(server);
            await UntilSaidAsync(server, "Server startup complete", cancellationToken);
        }

        _connection = await new ConnectionFactory { HostName = "127.0.0.1", Port = port }.CreateConnectionAsync(cancellationToken);
        _publisher = await _connection.CreateChannelAsync(new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true), cancellationToken);
        _consumer = await _connection.CreateChannelAsync(cancellationToken: cancellationToken);
        await _consumer.QueueDeclareAsync(
            Queue, durable: true, exclusive: false, autoDelete: false, new Dictionary<string, object?>(StringComparer.Ordinal) { ["x-queue-type"] = "quorum" }, cancellationToken: cancellationToken);
        await Task.WhenAll(_processes.TakeLast(2).Select(follower => UntilSaidAsync(follower, "detected a new leader", cancellationToken)));
        var consumer = new AsyncEventingBasicConsumer(_consumer);
        consumer.ReceivedAsync += (_, message) => _delivered.Writer.WriteAsync(message.DeliveryTag).AsTask();
        await _consumer.BasicQosAsync(0, prefetchCount: 1_000, global: false, cancellationToken);
        await _consumer.BasicConsumeAsync(Queue, autoAck: false, consumer, cancellationToken);
    }

    /// <inheritdoc/>
    public Task OpenAsync(int clients) => Task.CompletedTask;

    /// <inheritdoc/>
    public async ValueTask PassJobAsync(int client, int value)
    {
        await _publisher.BasicPublishAsync("", Queue, mandatory: false, Durable, Bodies[value]);
        await _consumer.BasicAckAsync(await _delivered.Reader.ReadAsync(), multiple: false);
    }

    /// <inheritdoc/>
    public ValueTask PutAsync(int client, int key, int value) => throw new NotSupportedException();

    /// <inheritdoc/>
    public ValueTask GetAsync(int client, int key) => throw new NotSupportedException();

    /// <inheritdoc/>
    public ValueTask LockAsync(int client) => throw new NotSupportedException();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await (_connection?.DisposeAsync() ?? default);
        await Task.WhenAll(_processes.Select(static process => process.DisposeAsync().AsTask()));
        _data.Dispose();
    }

    private static async Task UntilSaidAsync(OwnedProcess node, string text, CancellationToken cancellationToken) => HarnessException.Require(
        await Wait.UntilAsync(TimeSpan.FromMinutes(1), () => Task.FromResult(node.Output.Contains(text, StringComparison.Ordinal)), cancellationToken),
        () => $"RabbitMQ has not said '{text}': {node.Tail}");

    private async Task<Place> ConfigureAsync(string node, int port, int mapper)
    {
        var settings = Path.Combine(_data.Path, $"{node}.conf");
        await File.WriteAllLinesAsync(settings,
        [
            $"listeners.tcp.default = 127.0.0.1:{port}",
            "distribution.listener.interface = 127.0.0.1",
            "cluster_formation.peer_discovery_backend = classic_config",
            .. Nodes.Take(Array.IndexOf(Nodes, node) + 1).Select(static (peer, i) => $"cluster_formation.classic_config.nodes.{i + 1} = {peer}"),
        ]);
        return new Place
        {
            Environment = new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["HOME"] = _data.Path,
                ["ERL_EPMD_ADDRESS"] = "127.0.0.1",
                ["ERL_EPMD_PORT"] = $"{mapper}",
                ["RABBITMQ_NODENAME"] = node,
                ["RABBITMQ_DIST_PORT"] = $"{PortAllocator.Next()}",
                ["RABBITMQ_CONFIG_FILE"] = settings,
                ["RABBITMQ_MNESIA_BASE"] = _data.Path,
                ["RABBITMQ_LOG_BASE"] = _data.Path,
                ["RABBITMQ_LOGS"] = "-",
                ["RABBITMQ_ENABLED_PLUGINS_FILE"] = Path.Combine(_data.Path, "plugins"),

                // With this variable, the script becomes the server, which then ends with the load generator.
                ["RUNNING_UNDER_SYSTEMD"] = "1",
            },
        };
    }
}
