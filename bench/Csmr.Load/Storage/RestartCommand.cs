using System.CommandLine;
using System.Globalization;
using Csmr.Harness;

namespace Csmr.Load.Storage;

/// <summary>Measures the restart of a large store from its snapshot, in turn with another build on the same data.</summary>
internal static class RestartCommand
{
    private const int Rounds = 3;

    public static Command Make()
    {
        var other = new Option<DirectoryInfo>("--other") { Description = "The folder of an earlier build of Csmr.Server.", Required = true };
        var keys = new Option<int>("--keys") { Description = "The number of keys.", DefaultValueFactory = static _ => 10_000_000 };
        var command = new Command("restart", "From the start of one replica with a large snapshot to its first answer.") { other, keys };
        command.SetAction((result, cancellation) =>
            MeasureAsync(result.GetRequiredValue(other).FullName, result.GetValue(keys), cancellation));
        return command;
    }

    private static async Task MeasureAsync(string other, int keys, CancellationToken cancellation)
    {
        await using var store = new SingleStore(cancellation);
        await store.StartAsync(other, SingleStore.NoSnapshots);
        await store.FillAsync(keys, keys);
        await store.StartAsync(other, "--snapshot-journal-mib", "1");
        await store.UntilSnapshotAsync();
        var ratios = new List<double>();
        for (var round = 0; round < Rounds; round++)
        {
            var (today, before) = (await store.StartAsync(ServerProcess.Today), await store.StartAsync(other));
            ratios.Add(today.Wall / before.Wall);
            Console.WriteLine($"s (processor time): {today}, the other build {before}");
        }

        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{keys:N0} keys: {Compare.Statistics.Median(ratios):F2} of the other's time"));
    }
}
