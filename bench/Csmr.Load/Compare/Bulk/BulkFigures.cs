using System.Diagnostics;
using Csmr.Harness;

namespace Csmr.Load.Compare.Bulk;

/// <summary>Times work on all rows beside PostgreSQL: with one replica and with three, at two sizes. Each is measured once.</summary>
internal sealed class BulkFigures(ContestOptions options, Results results, Action<string> log, CancellationToken cancellation)
{
    public const string Part = "bulk";

    private const int OrdersOfACustomer = 20;

    private int RowsMax => options.Pairs <= 2 ? 100_000 : 1_000_000;

    public async Task MeasureAsync()
    {
        using var folder = new TemporaryDirectory();
        var builds = new OrderBuilds(folder.Path);
        await builds.CompileAsync();
        foreach (var rows in (int[])[RowsMax / 10, RowsMax])
        {
            await File.WriteAllLinesAsync(folder.Sub("in.csv"), DrawLines(rows), cancellation);
            foreach (var replicas in (int[])[1, 3])
            {
                await MeasureAsync(builds, folder, rows, replicas);
            }

            if (rows < RowsMax)
            {
                await using var cluster = await CsmrBulk.StartAsync(replicas: 3, builds, folder.Path, cancellation);
                var writes = new WritesBesideBulk(cluster, NameSetting(rows, replicas: 3), Note, cancellation);
                await writes.MeasureAsync(folder.Sub("in.csv"), folder.Sub("out.csv"));
            }
        }
    }

    private static IEnumerable<string> DrawLines(int rows)
    {
        var random = new Random(1);
        yield return "key,customer,note,at,price";
        for (var row = 0; row < rows; row++)
        {
            var key = random.GetHexString(15, lowercase: true);
            var note = random.GetHexString(200, lowercase: true);
            var customer = row % (rows / OrdersOfACustomer);
            yield return FormattableString.Invariant($"o{key},c{customer},{note},2030-03-01T10:00:00Z,{row % 9000}.50");
        }
    }

    private static string NameSetting(int rows, int replicas) => FormattableString.Invariant($"{rows:N0} orders, replicas: {replicas}");

    private static async Task<double> TimeAsync(Func<Task> work)
    {
        var watch = Stopwatch.StartNew();
        await work();
        return watch.Elapsed.TotalSeconds;
    }

    private static string Describe(double seconds) => FormattableString.Invariant($"{seconds:F2} s");

    // One system follows the other, so none pays for the snapshots or the vacuum of the other.
    private async Task MeasureAsync(OrderBuilds builds, TemporaryDirectory folder, int rows, int replicas)
    {
        var setting = NameSetting(rows, replicas);
        await using var theirs = await PostgresBulk.StartAsync(replicas, folder.Path, cancellation);
        List<(string What, double Seconds)> ownTimes;
        await using (var ours = await CsmrBulk.StartAsync(replicas, builds, folder.Path, cancellation))
        {
            ownTimes = await TimeAllAsync(ours, theirs, folder, rows, replicas);
            var exported = await File.ReadLinesAsync(folder.Sub("out.csv"), cancellation).CountAsync(cancellation);
            HarnessException.Require(exported == rows + 1, static () => "the export lacks rows");
            if (replicas > 1)
            {
                Note(new FurtherFigure(Part, $"a verification, {setting}", Describe(await TimeAsync(ours.VerifyAsync)), ""));
            }
        }

        foreach (var ((what, own), (_, other)) in ownTimes.Zip(await TimeAllAsync(theirs, theirs, folder, rows, replicas)))
        {
            var text = FormattableString.Invariant($"{Describe(own)}: {other / own:F2} of the other's speed");
            Note(new FurtherFigure(Part, $"{what}, {setting}", text, $"PostgreSQL: {Describe(other)}", [other / own]));
        }
    }

    private async Task<List<(string What, double Seconds)>> TimeAllAsync(
        IBulkWork system, PostgresBulk reports, TemporaryDirectory folder, int rows, int replicas)
    {
        var times = new List<(string, double)>();
        await AddAsync("import of a CSV", () => system.ImportAsync(folder.Sub("in.csv")));
        await AddAsync("export of a CSV", () => system.ExportAsync(folder.Sub("out.csv")));
        await AddAsync("checkpoint", system.MakeCheckpointAsync);
        await AddAsync("restore", system.RestoreAsync);
        await AddAsync("stop and start", system.RestartAsync);
        await AddAsync("the first copy of a projection", () => system.ProjectAsync(reports.ConnectionString, rows));
        await reports.DropCopiesAsync();
        await system.EndBuildAsync();
        await AddAsync("a new index, with the start of its build", async () =>
            HarnessException.Require(await system.AddIndexAsync("c7") == OrdersOfACustomer, static () => "the index lacks orders"));
        await system.EndBuildAsync();
        await AddAsync("a migration, with the start of its build", system.MigrateAsync);
        if (replicas > 1)
        {
            await AddAsync("a copy for a new replica", system.CopyReplicaAsync);
        }

        return times;

        async Task AddAsync(string what, Func<Task> work)
        {
            cancellation.ThrowIfCancellationRequested();
            times.Add((what, await TimeAsync(work)));
        }
    }

    private void Note(FurtherFigure figure)
    {
        results.Figures.Add(figure);
        log($"{figure.What}: {figure.Ours}. {figure.Theirs}");
    }
}
