using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using Csmr.Harness;

namespace Csmr.Load.Storage;

/// <summary>Measures the restart of a large store from its snapshot, in turn with another build on the same data.</summary>
internal sealed class RestartCommand(TemporaryDirectory folder, CancellationToken cancellation)
{
    private const int KeysOfACall = 250;
    private const int Loaders = 8;
    private const int Rounds = 3;

    private const string Manifest = """
        apiVersion: csmr/v2
        kind: Composition
        metadata: {name: restart, version: 1}
        nodes: [n1]
        services:
          store: {machine: kv, f: 0}
        expose: [store]
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    public static Command Make()
    {
        var other = new Option<DirectoryInfo>("--other") { Description = "The folder of an earlier build of Csmr.Server.", Required = true };
        var keys = new Option<int>("--keys") { Description = "The number of keys.", DefaultValueFactory = static _ => 10_000_000 };
        var command = new Command("restart", "From the start of one replica with a large snapshot to its first answer.") { other, keys };
        command.SetAction(async (result, cancellation) =>
        {
            using var folder = new TemporaryDirectory();
            await new RestartCommand(folder, cancellation).MeasureAsync(result.GetRequiredValue(other).FullName, result.GetValue(keys));
        });
        return command;
    }

    private async Task MeasureAsync(string other, int keys)
    {
        await File.WriteAllTextAsync(folder.Sub("csmr.yaml"), Manifest, cancellation);
        await RunAsync(other, snapshotMib: 1 << 20, server => FillAsync(server, keys));
        await RunAsync(other, snapshotMib: 1, UntilLogIsDeletedAsync);
        var ratios = new List<double>();
        for (var round = 0; round < Rounds; round++)
        {
            var (today, before) = (await RunAsync(ServerProcess.Today, snapshotMib: 64), await RunAsync(other, snapshotMib: 64));
            ratios.Add(today.Wall / before.Wall);
            Console.WriteLine($"s (processor time): {today}, the other build {before}");
        }

        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{keys:N0} keys: {Compare.Statistics.Median(ratios):F2} of the other's time"));
    }

    private Task FillAsync(ServerProcess server, int keys) => Parallel.ForAsync(
        0, keys / KeysOfACall, new ParallelOptions { MaxDegreeOfParallelism = Loaders, CancellationToken = cancellation }, async (call, _) =>
        {
            var value = new string('v', 100);
            var items = Enumerable.Range(call * KeysOfACall, KeysOfACall).Select(number => new { key = $"key-{number:d8}", value });
            using var answer = await server.Http.PostAsJsonAsync("/v1/put-many", new { items }, cancellation);
            answer.EnsureSuccessStatusCode();
        });

    private async Task UntilLogIsDeletedAsync(ServerProcess server)
    {
        bool IsDeleted() => Directory.GetFiles(folder.Sub("data"), "*.snapshot", SearchOption.AllDirectories).Length > 0
            && Directory.GetFiles(folder.Sub("data"), "*.segment", SearchOption.AllDirectories).Length <= 2;
        HarnessException.Require(await Wait.UntilAsync(Limit, () => Task.FromResult(IsDeleted()), cancellation), () => server.Tail);
    }

    /// <summary>Starts a server, lets it work, and stops it.</summary>
    /// <returns>The time until its first answer.</returns>
    private async Task<BackTime> RunAsync(string build, int snapshotMib, Func<ServerProcess, Task>? work = null)
    {
        var (url, watch) = (new Uri($"http://127.0.0.1:{PortAllocator.Next()}"), Stopwatch.StartNew());
        string[] flags = ["--manifest", folder.Sub("csmr.yaml"), "--data", folder.Sub("data"), "--snapshot-journal-mib", $"{snapshotMib}"];
        await using var server = ServerProcess.Start(url, new Place { Build = build }, logFile: null, [.. flags, "--urls", url.OriginalString]);
        var answers = await Wait.UntilAsync(
            Limit,
            async () =>
            {
                HarnessException.Require(!server.HasExited, () => server.Tail);
                using var answer = await server.Http.PostAsJsonAsync("/v1/get", new { key = "key-00000000" }, cancellation);
                return answer.IsSuccessStatusCode;
            },
            cancellation);
        HarnessException.Require(answers, () => server.Tail);
        var back = new BackTime(watch.Elapsed, Disk.CpuOf(server.Id));
        await (work?.Invoke(server) ?? Task.CompletedTask);
        await server.TerminateAsync();
        return back;
    }
}
