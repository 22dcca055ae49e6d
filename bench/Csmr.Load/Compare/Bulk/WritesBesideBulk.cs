using System.Diagnostics;

namespace Csmr.Load.Compare.Bulk;

/// <summary>Tells how bulk work slows the other writes of its service. These begin at a fixed rate, also while earlier ones wait.</summary>
internal sealed class WritesBesideBulk(CsmrBulk cluster, string setting, Action<FurtherFigure> note, CancellationToken cancellation)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan UsualTime = TimeSpan.FromSeconds(10);

    private double _usualMs;

    /// <summary>Begins with an empty service.</summary>
    public async Task MeasureAsync(string csv, string exported)
    {
        await cluster.ImportAsync(csv);
        await WriteBesideAsync(WaitAsync);
        (_usualMs, _) = await WriteBesideAsync(WaitAsync);
        await CompareAsync("an export", () => cluster.ExportAsync(exported));
        await CompareAsync("a checkpoint", cluster.MakeCheckpointAsync);
        await CompareAsync("a verification", cluster.VerifyAsync);
        await CompareAsync("a copy for a new replica", cluster.CopyReplicaAsync);
        await CompareAsync("an import", () => cluster.ReplaceAsync(csv));
        await cluster.EndBuildAsync();
        await cluster.StartAsync(OrderBuild.Migrated);
        await CompareAsync("a migration, in new servers", cluster.AwaitMigrationAsync);

        Task WaitAsync() => Task.Delay(UsualTime, cancellation); // pause: the time without bulk work
    }

    private async Task CompareAsync(string what, Func<Task> work)
    {
        var (ms, writes) = await WriteBesideAsync(work);
        var text = FormattableString.Invariant($"{ms:F1} ms: {ms / _usualMs:F1} times the usual one, of {writes} writes");
        var usual = FormattableString.Invariant($"usual: {_usualMs:F1} ms");
        note(new FurtherFigure(BulkFigures.Part, $"p99 of writes during {what}, {setting}", text, usual));
    }

    /// <summary>Returns the p99, in milliseconds, and the number of writes. A refused one counts as endless.</summary>
    private async Task<(double Ms, int Writes)> WriteBesideAsync(Func<Task> work)
    {
        using var timer = new PeriodicTimer(Pause);
        var working = work();
        var writes = new List<Task<double>>();
        do
        {
            writes.Add(WriteAsync(writes.Count));
        }
        while (await timer.WaitForNextTickAsync(cancellation) && !working.IsCompleted);

        await working;
        var times = await Task.WhenAll(writes);
        return (times.Order().ElementAt(times.Length * 99 / 100), times.Length);
    }

    private async Task<double> WriteAsync(int number)
    {
        var begun = Stopwatch.GetTimestamp();
        var isDone = await cluster.TryPlaceAsync(FormattableString.Invariant($"w{number % 100}"));
        return isDone ? Stopwatch.GetElapsedTime(begun).TotalMilliseconds : double.PositiveInfinity;
    }
}
