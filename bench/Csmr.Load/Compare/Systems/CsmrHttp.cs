using System.Text;
using Csmr.Harness;

namespace Csmr.Load.Compare.Systems;

/// <summary>CSMR by REST, at the gateway.</summary>
/// <param name="url">The gateway.</param>
/// <param name="name">As tables name it.</param>
/// <param name="put">The operation that puts.</param>
/// <param name="pair">The operation that puts under two keys.</param>
/// <param name="isKeyed">Whether every put has an idempotency key.</param>
/// <param name="isStale">Whether gets put up with a state that is a second old.</param>
public sealed class CsmrHttp(Uri url, string name = "CSMR", string put = "put", string pair = "put-pair", bool isKeyed = false, bool isStale = false) : HttpTarget(name, url)
{
    private static readonly IReadOnlyList<byte[]> Keys = Data.Utf8(Data.Keys);
    private static readonly IReadOnlyList<byte[]> Values = Data.Utf8(Data.Values);
    private static readonly byte[] AcquireHead = HttpConnection.Head("/v1/acquire");
    private static readonly byte[] AwaitHead = HttpConnection.Head("/v1/acquire", "Csmr-Wait-While: none\r\nCsmr-Timeout-Ms: 60000\r\n");
    private static readonly byte[] ReleaseHead = HttpConnection.Head("/v1/release");
    private static readonly byte[] KeyStart = "{\"key\":\""u8.ToArray();
    private static readonly byte[] ValueStart = "\",\"value\":\""u8.ToArray();
    private static readonly byte[] End = "\"}"u8.ToArray();
    private static readonly byte[] OneStart = "{\"one\":\""u8.ToArray();
    private static readonly byte[] OtherStart = "\",\"other\":\""u8.ToArray();

    private readonly byte[] _getHead = isStale ? HttpConnection.Head("/v1/get", "Csmr-Max-Age-Ms: 1000\r\n") : HttpConnection.Head("/v1/get");
    private readonly byte[] _putHead = HttpConnection.Head($"/v1/{put}");
    private readonly byte[] _pairHead = HttpConnection.Head($"/v1/{pair}");
    private readonly Guid _run = Guid.NewGuid();
    private readonly Dictionary<int, LockBodies> _locks = [];
    private readonly Dictionary<int, LockBodies> _passedLocks = [];
    private readonly Dictionary<int, KeyedHead> _keyedHeads = [];

    /// <inheritdoc/>
    public override ValueTask PutAsync(int client, int key, int value)
    {
        var connection = Connection(client);
        var head = isKeyed ? _keyedHeads[client].Next() : _putHead;
        connection.Compose(head, KeyStart, Keys[key], ValueStart, Values[value], End);
        return connection.CallAsync();
    }

    /// <inheritdoc/>
    public override ValueTask PutPairAsync(int client, int one, int other, int value)
    {
        var connection = Connection(client);
        connection.Compose(_pairHead, OneStart, Keys[one], OtherStart, Keys[other], ValueStart, Values[value], End);
        return connection.CallAsync();
    }

    /// <inheritdoc/>
    public override ValueTask GetAsync(int client, int key)
    {
        var connection = Connection(client);
        connection.Compose(_getHead, KeyStart, Keys[key], End);
        return connection.CallAsync();
    }

    /// <inheritdoc/>
    public override ValueTask LockAsync(int client) => LockAsync(Connection(client), AcquireHead, _locks[client]);

    /// <inheritdoc/>
    public override ValueTask PassLockAsync(int client) => LockAsync(Connection(client), AwaitHead, _passedLocks[client]);

    /// <inheritdoc/>
    protected override Task PrepareAsync(int client, HttpConnection connection)
    {
        _locks[client] = new LockBodies($"lock-{client}", client);
        _passedLocks[client] = new LockBodies("passed", client);
        _keyedHeads.TryAdd(client, new KeyedHead($"/v1/{put}", $"{_run:N}-{client}-"));
        return Task.CompletedTask;
    }

    private static async ValueTask LockAsync(HttpConnection connection, byte[] acquireHead, LockBodies bodies)
    {
        connection.Compose(acquireHead, bodies.Acquire);
        await connection.CallAsync();
        RequireTrue(connection);
        connection.Compose(ReleaseHead, bodies.Release);
        await connection.CallAsync();
        RequireTrue(connection);
    }

    private static void RequireTrue(HttpConnection connection)
    {
        if (connection.Body.Span.IndexOf("\"result\":true"u8) < 0)
        {
            throw new InvalidOperationException($"refused: {Encoding.UTF8.GetString(connection.Body.Span)}");
        }
    }

    /// <summary>What a client sends to take a lock, and to give it back.</summary>
    private sealed class LockBodies(string key, int client)
    {
        public byte[] Acquire { get; } = Encoding.UTF8.GetBytes($$"""{"key":"{{key}}","owner":"client-{{client}}","leaseSeconds":600}""");

        public byte[] Release { get; } = Encoding.UTF8.GetBytes($$"""{"key":"{{key}}","owner":"client-{{client}}"}""");
    }
}
