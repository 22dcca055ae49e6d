using Csmr.Load.Compare.Systems;

namespace Csmr.Load.Compare.Books;

/// <summary>Measures the transaction of TPC-B over four entity classes, beside a function in a replicated PostgreSQL.</summary>
internal sealed class BookFigures(Contest contest, Results results, Action<string> log, CancellationToken cancellation)
{
    public const string Part = "tpc-b";

    // For each of the four ways to a cluster.
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(6);

    public async Task MeasureAsync()
    {
        CsmrBooks[] clusters = [.. BooksLayout.All.Select(layout => new CsmrBooks(layout, cancellation))];
        try
        {
            await CompareAsync(clusters);
        }
        finally
        {
            foreach (var cluster in clusters)
            {
                await cluster.DisposeAsync();
            }
        }
    }

    private async Task CompareAsync(CsmrBooks[] clusters)
    {
        await using var postgres = new ReplicatedPostgres();
        await using var tables = new PostgresBooks(postgres);
        var ledger = new Ledger();
        await postgres.StartAsync(tables.FillAsync, cancellation);
        foreach (var cluster in clusters)
        {
            await cluster.StartAsync(log);
        }

        Side[] ours = [.. clusters.SelectMany(static cluster => cluster.Sides)];
        await contest.WarmUpAsync(tables, ReplicatedPostgres.WarmUp, ledger.Load);
        foreach (var side in ours)
        {
            await contest.WarmUpAsync(side.Target, WarmUp, side.Load!);
        }

        foreach (var clients in (int[])[64, 1])
        {
            var cell = await contest.MeasureAsync(Part, ledger.Load, clients, [.. ours, new Side(tables, postgres)]);
            cell.Sides[..^1].ForEach(side => Note(ReplicatedPostgres.Compare(cell, side)));
        }

        foreach (var cluster in clusters)
        {
            Note(await cluster.CheckAsync());
        }

        Note(await ledger.CheckAsync(postgres.Name, tables.SumAsync));
    }

    private void Note(FurtherFigure figure)
    {
        results.Figures.Add(figure);
        log($"{figure.What}: {figure.Ours}");
    }
}
