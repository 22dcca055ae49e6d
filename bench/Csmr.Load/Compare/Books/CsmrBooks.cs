using Csmr.Client;
using Csmr.Load.Compare.Systems;

namespace Csmr.Load.Compare.Books;

/// <summary>A cluster with one layout of the books, and the four ways to it.</summary>
internal sealed class CsmrBooks(BooksLayout layout, CancellationToken cancellation) : IAsyncDisposable
{
    private const int FillingClients = 256;
    private const int PageLimit = 1_000;

    private readonly Ledger _ledger = new();
    private CsmrSystem? _system;
    private CsmrClient? _client;

    public IReadOnlyList<Side> Sides { get; private set; } = [];

    private CsmrClient Client => _client ?? throw new InvalidOperationException("The cluster has not started.");

    public async Task StartAsync(Action<string> log)
    {
        _system = await CsmrSystem.StartAsync(layout.Composition, log, cancellationToken: cancellation);

        // One replica leads all groups.
        _client = await _system.ConnectToLeaderAsync((await _system.Cluster.GroupsAsync(cancellation))[0].Group);
        IBooksTarget[] targets =
        [
            new RestBooks($"{layout.Name}, REST", _system.Url, isKeyed: false),
            new RestBooks($"{layout.Name}, REST with keys", _system.Url, isKeyed: true),
            new ClientBooks($"{layout.Name}, .NET", _client, isKeyed: false),
            new ClientBooks($"{layout.Name}, .NET with keys", _client, isKeyed: true),
        ];
        Sides = [.. targets.Select(target => new Side(target, _system) { Load = _ledger.Load })];
        await FillAsync();
    }

    public Task<FurtherFigure> CheckAsync() => _ledger.CheckAsync(layout.Name, SumAsync);

    public async ValueTask DisposeAsync()
    {
        foreach (var side in Sides)
        {
            await side.Target.DisposeAsync();
        }

        await (_client?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_system?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    private async Task FillAsync()
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = FillingClients, CancellationToken = cancellation };
        foreach (var (table, _, _, keys) in BooksTable.Balances)
        {
            await Parallel.ForEachAsync(
                keys, options, (key, stop) => new(Client.InvokeAsync($"{table}.add", new { key, amount = 0 }, cancellationToken: stop)));
        }
    }

    private async Task<long> SumAsync(BooksTable table)
    {
        var sum = 0L;
        for (var from = ""; from is not null;)
        {
            var page = await Client.InvokeAsync($"list-{table.Machine}", new { from, limit = PageLimit }, cancellationToken: cancellation);
            sum += page.Result.EnumerateArray().Sum(item => item.GetProperty("value").GetProperty(table.Column).GetInt64());
            from = page.Field("next").GetString();
        }

        return sum;
    }

    /// <summary>Without a key of the caller, the client numbers its calls under keys of its own. That cannot be turned off.</summary>
    private sealed class ClientBooks(string name, CsmrClient csmr, bool isKeyed) : IBooksTarget
    {
        public string Name => name;

        public Task OpenAsync(int clients) => Task.CompletedTask;

        public ValueTask BookAsync(int client, Booking booking)
        {
            var (customer, teller, branch, line, amount) = booking;
            var options = isKeyed ? new CallOptions { IdempotencyKey = Guid.NewGuid().ToString("N") } : null;
            return new(csmr.InvokeAsync("book", new { customer, teller, branch, line, amount }, options));
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
