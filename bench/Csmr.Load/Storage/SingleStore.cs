using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using Csmr.Harness;

namespace Csmr.Load.Storage;

/// <summary>One server with one replica of a store. It can be started again on its data, with another build or other flags.</summary>
internal sealed class SingleStore(CancellationToken cancellation) : IAsyncDisposable
{
    private const int KeysOfACall = 250;
    private const int Loaders = 8;
    private const int CoveredBytesMax = 64 << 20;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private readonly TemporaryDirectory _folder = new();
    private ServerProcess? _server;

    /// <summary>The flags of a server that keeps its whole log.</summary>
    public static string[] NoSnapshots => ["--snapshot-journal-mib", "1048576"];

    public Uri Url { get; } = new($"http://127.0.0.1:{PortAllocator.Next()}");

    public Place Place { get; init; } = new();

    /// <summary>The part of the manifest behind its nodes. The service <c>store</c> must be exposed with <c>get</c>.</summary>
    public string Composition { get; init; } = """
        services:
          store: {machine: kv, f: 0}
        expose: [store]
        """;

    public ServerProcess Server => _server!;

    public string DataDirectory => _folder.Sub("data");

    public long DiskBytes => Disk.BytesOf(_folder.Sub("data"));

    public long SnapshotBytes =>
        Directory.GetFiles(_folder.Sub("data"), "*.snapshot", SearchOption.AllDirectories).Max(static path => new FileInfo(path).Length);

    /// <summary>The most resident memory that the running server has had.</summary>
    public long PeakBytes
    {
        get
        {
            using var process = Process.GetProcessById(_server!.Id);
            return process.PeakWorkingSet64;
        }
    }

    /// <summary>Stops the server if it runs, and starts it.</summary>
    /// <returns>The time from the start until its first answer.</returns>
    public async Task<BackTime> StartAsync(string build, params string[] flags)
    {
        await StopAsync();
        var manifest = $"apiVersion: csmr/v3\nkind: Composition\nmetadata: {{name: restart, version: 1}}\nnodes: [n1]\n{Composition}";
        await File.WriteAllTextAsync(_folder.Sub("csmr.yaml"), manifest, cancellation);
        var watch = Stopwatch.StartNew();
        string[] usual = ["--manifest", _folder.Sub("csmr.yaml"), "--data", _folder.Sub("data"), "--urls", Url.OriginalString];
        var server = _server = ServerProcess.Start(Url, Place with { Build = build }, logFile: null, [.. usual, .. flags]);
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
        return new BackTime(watch.Elapsed, Disk.CpuOf(server.Id));
    }

    /// <summary>Puts values to one key after the other.</summary>
    public Task FillAsync(int puts, int keys, int valueBytes = 100) => Parallel.ForAsync(
        0,
        puts / KeysOfACall,
        new ParallelOptions { MaxDegreeOfParallelism = Loaders, CancellationToken = cancellation },
        async (call, _) =>
        {
            var value = new string('v', valueBytes);
            var items = Enumerable.Range(call * KeysOfACall, KeysOfACall).Select(number => new { key = $"key-{number % keys:d8}", value });
            using var answer = await _server!.Http.PostAsJsonAsync("/v1/put-many", new { items }, cancellation);
            answer.EnsureSuccessStatusCode();
        });

    /// <summary>Waits until a snapshot covers nearly the whole log.</summary>
    public async Task UntilSnapshotAsync()
    {
        var isCovered = await Wait.SparinglyAsync(
            Limit,
            async () =>
            {
                var metrics = await _server!.Http.GetStringAsync("/metrics", cancellation);
                return Read(metrics, "csmr_replica_snapshot_slot") > 0 && Read(metrics, "csmr_replica_journal_bytes") < CoveredBytesMax;
            },
            cancellation);
        HarnessException.Require(isCovered, () => _server!.Tail);

        static double? Read(string metrics, string name) =>
            metrics.Split('\n').FirstOrDefault(line => line.StartsWith($"{name}{{", StringComparison.Ordinal)) is { } line
                ? double.Parse(line[(line.LastIndexOf('}') + 1)..].Trim().Split(' ')[0], CultureInfo.InvariantCulture)
                : null;
    }

    public async Task StopAsync()
    {
        if (_server is not null)
        {
            await _server.TerminateAsync();
            await _server.DisposeAsync();
            _server = null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _folder.Dispose();
    }
}
