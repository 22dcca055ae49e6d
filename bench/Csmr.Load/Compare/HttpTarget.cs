namespace Csmr.Load.Compare;

/// <summary>A system spoken to by HTTP and JSON: each client has a connection of its own.</summary>
/// <param name="name">The system with its way.</param>
/// <param name="urls">Its servers; the clients are dealt out to them in turn.</param>
public abstract class HttpTarget(string name, params IReadOnlyList<Uri> urls) : ILoadTarget
{
    private readonly List<HttpConnection> _connections = [];

    /// <inheritdoc/>
    public string Name => name;

    /// <inheritdoc/>
    public async Task OpenAsync(int clients)
    {
        for (var client = 0; client < clients; client++)
        {
            if (client < _connections.Count && !_connections[client].IsClosed)
            {
                continue;
            }

            // A new one, or one that was idle for longer than its server likes.
            var connection = HttpConnection.Open(urls[client % urls.Count]);
            await PrepareAsync(client, connection);
            if (client < _connections.Count)
            {
                _connections[client].Dispose();
                _connections[client] = connection;
            }
            else
            {
                _connections.Add(connection);
            }
        }
    }

    /// <inheritdoc/>
    public virtual ValueTask PutAsync(int client, int key, int value) => throw new NotSupportedException();

    /// <inheritdoc/>
    public virtual ValueTask GetAsync(int client, int key) => throw new NotSupportedException();

    /// <inheritdoc/>
    public virtual ValueTask LockAsync(int client) => throw new NotSupportedException();

    /// <inheritdoc/>
    public virtual ValueTask PassLockAsync(int client) => throw new NotSupportedException();

    /// <inheritdoc/>
    public virtual ValueTask PutPairAsync(int client, int one, int other, int value) => throw new NotSupportedException();

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _connections.ForEach(static connection => connection.Dispose());
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    /// <summary>A client's connection.</summary>
    /// <param name="client">The client.</param>
    /// <returns>The connection.</returns>
    protected HttpConnection Connection(int client) => _connections[client];

    /// <summary>What a client needs before its first call.</summary>
    /// <param name="client">The client.</param>
    /// <param name="connection">Its connection.</param>
    /// <returns>Completes when it may call.</returns>
    protected virtual Task PrepareAsync(int client, HttpConnection connection) => Task.CompletedTask;
}
