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
                await using var ours = await CsmrBulk.StartAsync(replicas, builds, folder.Path, cancellation);
                await using var theirs = await PostgresBulk.StartAsync(replicas, folder.Path, cancellation);
                await MeasureAsync(ours, theirs, folder, rows, replicas);
            }

            if (rows < RowsMax)
            {
                await using var cluster = await CsmrBulk.StartAsync(replicas: 3, builds, folder.Path, cancellation);
                var writes = new WritesBesideBulk(cluster, NameSetting(rows, replicas: 3), Note, cancellation);
                await writes.MeasureAsync(folder.Sub("in.csv"), folder.Sub("ours.csv"));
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

    private async Task MeasureAsync(CsmrBulk ours, PostgresBulk theirs, TemporaryDirectory folder, int rows, int replicas)
    {
        var setting = NameSetting(rows, replicas);
        await CompareAsync("import of a CSV", system => system.ImportAsync(folder.Sub("in.csv")));
        await CompareAsync("export of a CSV", system => system.ExportAsync(folder.Sub(system == ours ? "ours.csv" : "theirs.csv")));
        var exported = await File.ReadLinesAsync(folder.Sub("ours.csv"), cancellation).CountAsync(cancellation);
        HarnessException.Require(exported == rows + 1, static () => "the export lacks rows");
        await CompareAsync("checkpoint", static system => system.MakeCheckpointAsync());
        await CompareAsync("restore", static system => system.RestoreAsync());
        await CompareAsync("stop and start", static system => system.RestartAsync());
        await CompareAsync("the first copy of a projection", system => system.ProjectAsync(theirs.ConnectionString, rows));
        await ours.StopAsync();
        await CompareAsync("a new index, with the start of its build", static async system =>
            HarnessException.Require(await system.AddIndexAsync("c7") == OrdersOfACustomer, static () => "the index lacks orders"));
        await ours.StopAsync();
        await CompareAsync("a migration, with the start of its build", static system => system.MigrateAsync());
        if (replicas > 1)
        {
            Note(new FurtherFigure(Part, $"a verification, {setting}", Describe(await TimeAsync(ours.VerifyAsync)), ""));
            await CompareAsync("a copy for a new replica", static system => system.CopyReplicaAsync());
        }

        async Task CompareAsync(string what, Func<IBulkWork, Task> work)
        {
            cancellation.ThrowIfCancellationRequested();
            var own = await TimeAsync(() => work(ours));
            var other = await TimeAsync(() => work(theirs));
            var text = FormattableString.Invariant($"{Describe(own)}: {other / own:F2} of the other's speed");
            Note(new FurtherFigure(Part, $"{what}, {setting}", text, $"PostgreSQL: {Describe(other)}", [other / own]));
        }

        static string Describe(double seconds) => FormattableString.Invariant($"{seconds:F2} s");
    }

    private void Note(FurtherFigure figure)
    {
        results.Figures.Add(figure);
        log($"{figure.What}: {figure.Ours}. {figure.Theirs}");
    }
}
