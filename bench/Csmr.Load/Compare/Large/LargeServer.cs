using System.Diagnostics;
using System.Text;
using Csmr.Harness;
using Csmr.Load.Storage;

namespace Csmr.Load.Compare.Large;

/// <summary>One server with a store and with indexed orders, under a memory limit.</summary>
internal sealed class LargeServer : ILoadSystem
{
    private const int RowsOfACall = 100;
    private const int Loaders = 4;

    private readonly MemoryLimit _limit;
    private readonly string _name;

    public LargeServer(string name, long limitBytes, CancellationToken cancellation)
    {
        _name = name;
        _limit = new MemoryLimit(limitBytes);
        Store = new SingleStore(cancellation)
        {
            Place = _limit.Place,
            Composition = $$"""
                assemblies: ['{{CostlyAssembly.File}}']
                services:
                  store: {machine: kv, f: 0}
                  orders: {machine: noted-order, f: 0}
                expose: [store, orders]
                """,
        };
        Rows = new LargeHttp(name, Store.Url);
    }

    public string Name => _name;

    public SingleStore Store { get; }

    public LargeHttp Rows { get; }

    public IReadOnlyList<int> Processes => [Store.Server.Id];

    /// <summary>Whether a snapshot of tables is being written.</summary>
    public bool IsWritingTables => Directory.EnumerateFiles(Store.DataDirectory, "*.batch", SearchOption.AllDirectories).Any();

    public Task<BackTime> StartAsync() => Store.StartAsync(ServerProcess.Today);

    /// <summary>Puts rows in the order of their keys, and returns how many it has put in a second.</summary>
    public async Task<double> FillAsync(int from, int to)
    {
        var watch = Stopwatch.StartNew();
        var next = from - RowsOfACall;
        await Task.WhenAll(Enumerable.Range(0, Loaders).Select(_ => Task.Run(async () =>
        {
            while (Interlocked.Add(ref next, RowsOfACall) is var first && first < to)
            {
                var items = Enumerable.Range(first, Math.Min(RowsOfACall, to - first))
                    .Select(static row => $$"""{"key":"{{LargeRows.KeyOf(row)}}","value":"{{LargeRows.Values[row % Data.ValueCount]}}"}""");
                using var body = new StringContent($$"""{"items":[{{string.Join(',', items)}}]}""", Encoding.UTF8, "application/json");
                using var answer = await Store.Server.Http.PostAsync(new Uri("/v1/put-many", UriKind.Relative), body);
                answer.EnsureSuccessStatusCode();
            }
        })));
        return (to - from) / watch.Elapsed.TotalSeconds;
    }

    public async ValueTask DisposeAsync()
    {
        await Rows.DisposeAsync();
        await Store.DisposeAsync();
        _limit.Dispose();
    }
}

/// <summary>The rows and the orders of a <see cref="LargeServer"/>, over REST.</summary>
internal sealed class LargeHttp(string name, Uri url) : HttpTarget(name, url)
{
    private static readonly byte[] GetHead = HttpConnection.Head("/v1/get");
    private static readonly byte[] PutHead = HttpConnection.Head("/v1/put");
    private static readonly byte[] PlaceHead = HttpConnection.Head("/v1/place-noted");
    private static readonly byte[] PageHead = HttpConnection.Head("/v1/find-noted-order-by-status");

    public override async ValueTask GetAsync(int client, int key)
    {
        await CallAsync(client, GetHead, $$"""{"key":"{{LargeRows.KeyOf(key)}}"}""");
        HarnessException.Require(Connection(client).Body.Length > LargeRows.Values[0].Length, () => $"CSMR lacks row {key}");
    }

    public override ValueTask PutAsync(int client, int key, int value) =>
        CallAsync(client, PutHead, $$"""{"key":"{{LargeRows.KeyOf(key)}}","value":"{{LargeRows.Values[value]}}"}""");

    public ValueTask PlaceAsync(int client, int key, string note) => CallAsync(
        client, PlaceHead, $$"""{"key":"{{LargeRows.KeyOf(key)}}","number":{{IndexedReplica.PickNumber()}},"note":"{{note}}"}""");

    public ValueTask ReadPageAsync(int client) =>
        CallAsync(client, PageHead, $$"""{"status":"paid","from":"{{IndexedReplica.PickTime()}}"}""");

    public override ValueTask LockAsync(int client) => throw new NotSupportedException();

    public override ValueTask PassLockAsync(int client) => throw new NotSupportedException();

    public override ValueTask PutPairAsync(int client, int one, int other, int value) => throw new NotSupportedException();

    private ValueTask CallAsync(int client, byte[] head, string body)
    {
        var connection = Connection(client);
        connection.Compose(head, Encoding.UTF8.GetBytes(body));
        return connection.CallAsync();
    }
}
