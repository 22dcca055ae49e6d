using System.CommandLine;
using Csmr.Client;
using Csmr.Harness;
using Csmr.Load.Compare.Serving;
using Csmr.Load.Compare.Systems;

namespace Csmr.Load.Compare;

/// <summary>Measures the entity <c>Account</c> of the sample shop beside <c>add</c> of <c>kv</c> and a grain, and its memory.</summary>
public static class EntitiesCommand
{
    private const int Clients = 64;

    private const string Composition = """
        services:
          accounts: {machine: account}
          store: {machine: kv}
          jobs: {machine: queue}      # for the worker of the sample
        expose: [accounts, store, jobs]
        """;

    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(10);

    public static Command Make()
    {
        var pairs = new Option<int>("--pairs") { Description = "How often each side is measured.", DefaultValueFactory = static _ => 10 };
        var keys = new Option<int>("--keys") { Description = "The entities for the memory.", DefaultValueFactory = static _ => 1_000_000 };
        var command = new Command("entities", "An entity beside add of kv, and beside a grain with PostgreSQL.") { pairs, keys };
        command.SetAction(async (result, cancellation) =>
        {
            await GeneratorSockets.CompleteInlineAsync();
            var shop = new Place { Build = Repository.OutputOf("Shop"), Program = "Shop.dll" };
            await using var csmr = await CsmrSystem.StartAsync(Composition, Console.WriteLine, shop, "csmr/v3", cancellation);
            await using var client = await csmr.ConnectToLeaderAsync("accounts");
            await MeasureSpeedAsync(csmr, client, result.GetValue(pairs), cancellation);
            await MeasureMemoryAsync(csmr, client, result.GetValue(keys), cancellation);
        });
        return command;
    }

    private static async Task MeasureSpeedAsync(CsmrSystem csmr, CsmrClient client, int pairs, CancellationToken cancellation)
    {
        var options = new ContestOptions(pairs, TimeSpan.FromSeconds(1.5), [Clients]);
        var contest = new Contest(options, await Machine.FindAsync(), Results.Empty, static _ => { });
        await using var grains = await GrainSystem.WithPostgresAsync(cancellation);
        Side[] sides =
        [
            new(new Adding("entity", key => client.InvokeAsync("deposit", new { key, amount = 1 })), csmr),
            new(new Adding("add", key => client.InvokeAsync("add", new { key, amount = 1 })), csmr),
            new(new Adding("grain", key => grains.Grains.GetGrain<IAccountGrain>(key).DepositAsync(1)), grains),
        ];
        foreach (var side in sides)
        {
            await contest.PrepareAsync(side.Target, Loads.Put);
        }

        var cell = await contest.MeasureAsync("entities", Loads.Put, Clients, sides);
        Console.WriteLine(VersusCommand.Told(cell.Sides[0]));
        foreach (var other in cell.Sides.Skip(1))
        {
            var ratios = cell.Ratios(other).Order().ToArray();
            Console.WriteLine(VersusCommand.Told(other));
            Console.WriteLine($"    entity to {other.Name}: {Statistics.Median(ratios):F2} ({ratios[0]:F2} to {ratios[^1]:F2})");
        }
    }

    private static async Task MeasureMemoryAsync(CsmrSystem csmr, CsmrClient client, int keys, CancellationToken cancellation)
    {
        await Parallel.ForAsync(
            0,
            keys,
            new ParallelOptions { MaxDegreeOfParallelism = 256, CancellationToken = cancellation },
            async (key, stop) => await client.InvokeAsync("deposit", new { key = $"many-{key:d7}", amount = 1 }, cancellationToken: stop));
        await Task.Delay(Rest, cancellation); // pause: what the load has left behind is done

        // The growth alone would say too little, because the entities fill memory that the load before has left free.
        var mib = Statistics.Median(csmr.Cluster.Replicas.Select(static replica => Machine.MemoryMibOf([replica.Process!.Id])));
        Console.WriteLine($"{keys:N0} more entities: a replica has {mib:N0} MiB, at most {mib * (1 << 20) / keys:N0} bytes for each");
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
