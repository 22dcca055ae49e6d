using System.Globalization;
using Csmr.Client;
using Csmr.Load.Compare.Serving;
using Csmr.Load.Compare.Systems;
using Orleans.Transactions;

namespace Csmr.Load.Compare;

/// <summary>Measures a transfer in C# beside one in YAML and one in Orleans Transactions, and a hot account that leaves jobs.</summary>
internal sealed class OperationFigures(Contest contest, Results results, Action<string> log, CancellationToken cancellation)
{
    private const string Part = "operations";
    private const int Clients = 64;

    private static readonly TimeSpan ShortWarmUp = TimeSpan.FromSeconds(6);

    private static readonly Load Spread = new("transfer", "a transfer between any two of 10,000 accounts", Loads.Pair.Call);
    private static readonly Load Hot = new("hot-transfer", "a transfer from any of 10,000 accounts to one account", Loads.Put.Call);
    private static readonly Load Deposit = new("hot-deposit", "a deposit into one account", Loads.Put.Call);

    private static readonly string Composition = $$"""
        assemblies: ['{{CostlyAssembly.File}}']
        services:
          wallets: {machine: wallet, partitions: {hash: {groups: 2} } }
          jobs: {machine: queue, settings: {jobsMax: 10000000} }
        compose:
          api:
            extend: wallets
            operations:
              transfer-by-steps:
                in: {from: string, to: string, amount: long}
                steps:
                  - {id: taken, call: wallets.withdraw, with: {key: $in.from, amount: $in.amount} }
                  - {call: wallets.deposit, with: {key: $in.to, amount: $in.amount} }
                return: $taken.result
              deposit-with-step:
                in: {key: string, amount: long}
                steps:
                  - {id: given, call: wallets.deposit}
                  - {call: jobs.enqueue, with: {queue: by-step, body: $in.amount} }
                return: $given.result
        expose: [api, bank, jobs]
        """;

    private long _aborted;
    private long _jobs;

    public async Task MeasureAsync()
    {
        await using var csmr = await CsmrSystem.StartAsync(Composition, log, cancellationToken: cancellation);
        await using var client = await csmr.ConnectToLeaderAsync("wallets.0");
        await MeasureTransfersAsync(csmr, client);
        await MeasureJobsAsync(csmr, client);
    }

    private async Task MeasureTransfersAsync(CsmrSystem csmr, CsmrClient client)
    {
        await using var grains = await GrainSystem.WithPostgresAsync(cancellation);
        var teller = grains.Grains.GetGrain<ITellerGrain>(0);
        Side[] sides =
        [
            new(new Paying("operation in C#", (from, to) => client.InvokeAsync("transfer", new { from, to, amount = 1 })), csmr),
            new(new Paying("steps in YAML", (from, to) => client.InvokeAsync("transfer-by-steps", new { from, to, amount = 1 })), csmr),
            new(new Paying("Orleans Transactions", (from, to) => TransferAsync(teller, from, to)), grains),
        ];
        foreach (var side in sides)
        {
            await contest.PrepareAsync(side.Target, Spread);
        }

        await contest.MeasureAsync(Part, Spread, Clients, sides);
        await contest.MeasureAsync(Part, Hot, Clients, sides);
        Note("transactions that Orleans has aborted, and that were retried", _aborted);
    }

    private async Task MeasureJobsAsync(CsmrSystem csmr, CsmrClient client)
    {
        Side[] sides =
        [
            new(new Paying("job as a message", (_, key) => LeaveJobAsync(client, key)), csmr),
            new(new Paying("no job", (_, key) => client.InvokeAsync("deposit", new { key, amount = 1 })), csmr),
            new(new Paying("job as a step", (_, key) => client.InvokeAsync("deposit-with-step", new { key, amount = 1 })), csmr),
        ];
        foreach (var side in sides)
        {
            await contest.PrepareAsync(side.Target, ShortWarmUp, Deposit);
        }

        await contest.MeasureAsync(Part, Deposit, Clients, sides);

        // Messages that pile up would be delivered in the time of the other sides.
        await ClosedLoop.RunAsync(Clients, contest.Options.Time, (_, _) => new(LeaveJobAsync(client, Paying.HotKey)), seed: 0);
        var queue = await client.InvokeAsync("stats", new { queue = "by-message" }, cancellationToken: cancellation);
        Note("messages on their way at the end of a round", _jobs - queue.ResultAs<long>());
    }

    private async Task LeaveJobAsync(CsmrClient client, string key)
    {
        await client.InvokeAsync("deposit-with-job", new { key, amount = 1 }, cancellationToken: cancellation);
        Interlocked.Increment(ref _jobs);
    }

    private async Task TransferAsync(ITellerGrain teller, string from, string to)
    {
        while (true)
        {
            try
            {
                await teller.TransferAsync(from, to, 1);
                return;
            }
            catch (OrleansTransactionTransientFailureException)
            {
                Interlocked.Increment(ref _aborted);
            }
        }
    }

    private void Note(string what, long count)
    {
        results.Figures.Add(new FurtherFigure(Part, what, count.ToString("N0", CultureInfo.InvariantCulture), ""));
        log($"{Part}: {what}: {count}");
    }
}
