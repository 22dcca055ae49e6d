using System.Globalization;
using Csmr.Client;
using Csmr.Load.Compare.Serving;
using Csmr.Load.Compare.Systems;

namespace Csmr.Load.Compare;

/// <summary>Measures the entity <c>Wallet</c> beside <c>add</c> of <c>kv</c> and a grain, and its memory.</summary>
internal sealed class EntityFigures(Contest contest, Results results, Action<string> log, CancellationToken cancellation)
{
    private const int Clients = 64;
    private const int Entities = 1_000_000;

    private static readonly string Composition = $$"""
        assemblies: ['{{CostlyAssembly.File}}']
        services:
          accounts: {machine: wallet}
          store: {machine: kv}
          jobs: {machine: queue}      # a wallet can leave jobs
        expose: [accounts, store, bank]
        """;

    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(10);

    public async Task MeasureAsync()
    {
        await using var csmr = await CsmrSystem.StartAsync(Composition, log, cancellationToken: cancellation);
        await using var client = await csmr.ConnectToLeaderAsync("accounts");
        await MeasureSpeedAsync(csmr, client);
        await MeasureMemoryAsync(csmr, client);
    }

    private async Task MeasureSpeedAsync(CsmrSystem csmr, CsmrClient client)
    {
        await using var grains = await GrainSystem.WithPostgresAsync(cancellation);
        Side[] sides =
        [
            new(new Adding("entity", key => client.InvokeAsync("deposit", new { key, amount = 1 })), csmr),
            new(new Adding("add of kv", key => client.InvokeAsync("add", new { key, amount = 1 })), csmr),
            new(new Adding("grain with PostgreSQL", key => grains.Grains.GetGrain<IAccountGrain>(key).DepositAsync(1)), grains),
        ];
        foreach (var side in sides)
        {
            await contest.PrepareAsync(side.Target, Loads.Put);
        }

        await contest.MeasureAsync("entities", Loads.Put with { Name = "deposit" }, Clients, sides);
    }

    private async Task MeasureMemoryAsync(CsmrSystem csmr, CsmrClient client)
    {
        await Parallel.ForAsync(
            0,
            Entities,
            new ParallelOptions { MaxDegreeOfParallelism = 256, CancellationToken = cancellation },
            async (key, stop) => await client.InvokeAsync("deposit", new { key = $"many-{key:d7}", amount = 1 }, cancellationToken: stop));
        await Task.Delay(Rest, cancellation); // pause: what the load has left behind is done

        // The growth alone would say too little, because the entities fill memory that the load before has left free.
        var mib = Statistics.Median(csmr.Cluster.Replicas.Select(static replica => Machine.MemoryMibOf([replica.Process!.Id])));
        var text = string.Create(CultureInfo.InvariantCulture, $"{mib:N0} MiB, at most {mib * (1 << 20) / Entities:N0} bytes for each");
        results.Figures.Add(new FurtherFigure("entities", "memory of a replica with 1,000,000 accounts", text, ""));
        log($"entities: {text}");
    }

    private sealed class Adding(string name, Func<string, Task> add) : ILoadTarget
    {
        public string Name => name;

        public Task OpenAsync(int clients) => Task.CompletedTask;

        public ValueTask PutAsync(int client, int key, int value) => new(add(Data.Keys[key]));

        public ValueTask GetAsync(int client, int key) => throw new NotSupportedException();

        public ValueTask LockAsync(int client) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
