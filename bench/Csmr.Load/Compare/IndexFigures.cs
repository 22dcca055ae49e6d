using Csmr.Client;
using Csmr.Load.Compare.Systems;

namespace Csmr.Load.Compare;

/// <summary>Measures writes and pages of orders with an index, in a cluster and then in <see cref="IndexedReplica"/>.</summary>
internal sealed class IndexFigures(Contest contest, Results results, Action<string> log, CancellationToken cancellation)
{
    private static readonly string Composition = $$"""
        assemblies: ['{{CostlyAssembly.File}}']
        services:
          plain: {machine: plain-order}
          few: {machine: order}
          many: {machine: order}
          parted: {machine: order, partitions: {hash: {groups: 4} } }
        expose: [plain, few, many, parted]
        """;

    private bool IsQuick => contest.Options.Pairs <= 2;

    private TimeSpan WarmUp => TimeSpan.FromSeconds(IsQuick ? 5 : 24);

    public async Task MeasureAsync()
    {
        await MeasureClusterAsync();
        foreach (var (what, figure) in IndexedReplica.Measure(CostlyAssembly.File))
        {
            results.Figures.Add(new FurtherFigure("indexes", what, figure, ""));
            log($"indexes, {what}: {figure}");
        }
    }

    private async Task MeasureClusterAsync()
    {
        await using var csmr = await CsmrSystem.StartAsync(Composition, log, place: null, cancellation);
        await using var client = await csmr.ConnectToLeaderAsync("few");
        var indexed = new Orders("10,000 orders with an index", "few", client);
        var plain = new Orders("10,000 orders without one", "plain", client);
        await contest.PrepareAsync(plain, WarmUp, Loads.Put);
        await contest.PrepareAsync(indexed, WarmUp, Loads.Put);

        // The writes come first, because a snapshot of the large group would fall into the rounds of one side.
        await contest.MeasureAsync("indexes", Loads.Put with { Name = "write" }, 64, [new(indexed, csmr), new(plain, csmr)]);

        var count = IsQuick ? 50_000 : IndexedReplica.Many;
        var many = new Orders(FormattableString.Invariant($"{count:N0} orders"), "many", client);
        var options = new ParallelOptions { MaxDegreeOfParallelism = 256, CancellationToken = cancellation };
        await Parallel.ForAsync(0, count, options, (key, _) => many.PutAsync(0, key, 0));

        var parted = new Orders("10,000 orders in 4 partitions", "parted", client);
        await contest.PrepareAsync(parted, WarmUp, Loads.Get);
        Side[] readers = [new(many, csmr), new(indexed, csmr), new(parted, csmr)];
        await contest.MeasureAsync("indexes", Loads.Get with { Name = "page of 100" }, 1, readers);
    }

    private sealed class Orders(string name, string service, CsmrClient csmr) : ILoadTarget
    {
        public string Name => name;

        public Task OpenAsync(int clients) => Task.CompletedTask;

        public ValueTask PutAsync(int client, int key, int value) =>
            new(csmr.InvokeAsync($"{service}.place", new { key = IndexedReplica.KeyOf(key), number = IndexedReplica.PickNumber() }));

        public ValueTask GetAsync(int client, int key) =>
            new(csmr.InvokeAsync($"{service}.find-order-by-status", new { status = "paid", from = IndexedReplica.PickTime() }));

        public ValueTask LockAsync(int client) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
