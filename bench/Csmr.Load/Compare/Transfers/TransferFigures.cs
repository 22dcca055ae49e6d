using Csmr.Load.Compare.Systems;

namespace Csmr.Load.Compare.Transfers;

/// <summary>Measures an operation on accounts in 1, 2 and 8 groups, beside one statement in a replicated PostgreSQL.</summary>
internal sealed class TransferFigures(Contest contest, Results results, Action<string> log, CancellationToken cancellation)
{
    private const string Part = "transfers";

    // The gauges of replicas are up to a second old.
    private static readonly TimeSpan GaugeAge = TimeSpan.FromSeconds(1.5);

    private static readonly Load Deposit = new("deposit", "a deposit into any of 10,000 accounts", Loads.Put.Call);
    private static readonly Load Spread = new("transfer", "a transfer between any two of 10,000 accounts", Loads.Pair.Call);

    private static readonly Load Hot = new(
        "hot-transfer",
        "a transfer from any of 10,000 accounts to one account",
        static (target, client, random) => target.PutPairAsync(client, random.Next(1, Data.KeyCount), other: 0, value: 0));

    public async Task MeasureAsync()
    {
        await using var postgres = new ReplicatedPostgres();
        await using var accounts = new PostgresBank(postgres);
        await postgres.StartAsync(accounts.FillAsync, cancellation);
        await using var one = await StartAsync(groups: 1);
        await using var two = await StartAsync(groups: 2);
        await using var eight = await StartAsync(groups: 8);
        await using var inOne = new CsmrBank("1 group", one.Url);
        await using var inTwo = new CsmrBank("2 groups", two.Url);
        await using var inEight = new CsmrBank("8 groups", eight.Url);
        Side[] ours = [new(inOne, one), new(inTwo, two), new(inEight, eight)];
        await contest.PrepareAsync(accounts, ReplicatedPostgres.WarmUp, Deposit, Spread);
        foreach (var side in ours)
        {
            await contest.PrepareAsync(side.Target, Deposit, Spread, Spread);
        }

        foreach (var (load, clients) in ((Load, int)[])[(Deposit, 64), (Spread, 64), (Hot, 64), (Spread, 1), (Hot, 1)])
        {
            var cell = await contest.MeasureAsync(Part, load, clients, [.. ours, new Side(accounts, postgres)]);
            foreach (var (side, measured) in ours.Zip(cell.Sides))
            {
                var figure = ReplicatedPostgres.Compare(cell, measured, $"; for a call {await CountAsync(side, load, clients)}");
                results.Figures.Add(figure);
                log($"{figure.What}: {figure.Ours}");
            }
        }
    }

    private Task<CsmrSystem> StartAsync(int groups) =>
        CsmrSystem.StartWithMetricsAsync(CsmrBank.GetComposition(groups), log, cancellation);

    private async Task<string> CountAsync(Side side, Load load, int clients)
    {
        var cluster = ((CsmrSystem)side.System).Cluster;
        var before = await ClusterCounts.ReadAsync(cluster);
        var measured = await ClosedLoop.RunAsync(clients, contest.Options.Time, (client, random) => load.Call(side.Target, client, random));
        await Task.Delay(GaugeAge, cancellation); // pause: see GaugeAge
        return (await ClusterCounts.ReadAsync(cluster)).DescribeSince(before, measured.Calls);
    }
}
