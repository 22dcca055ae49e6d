using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Harness;
using Csmr.Mutation;

namespace Csmr.EndToEnd.Tests.Memory;

/// <summary>A real server: other code of its process takes nearly the whole heap, while many groups write large values.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "memory")]
public sealed class ExhaustedHeapTests(ITestOutputHelper output) : IDisposable
{
    private const int Rounds = 4;
    private const int Clients = 8;
    private const int CharsMax = 1_000_000;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: exhausted}
        defaults: {f: 0}
        services: {store: {machine: kv, partitions: {hash: {groups: 32}}}}
        expose: [store]
        """;

    // It waits for a file, fills the heap, and gives back as many mebibytes as the file says.
    private const string Hog = """
        using System; using System.Collections.Generic; using System.IO; using System.Threading;
        internal static class StartupHook
        {
            private static readonly List<byte[]> Held = new(10_000);
            public static void Initialize() => new Thread(Run) { IsBackground = true }.Start();
            private static void Run()
            {
                var file = Environment.GetEnvironmentVariable("HOG_FILE");
                SpinWait.SpinUntil(() => File.Exists(file));
                var left = int.Parse(File.ReadAllText(file));
                var spare = new List<byte[]>();
                while (spare.Count < 8 * left) spare.Add(new byte[128 << 10]);
                try { while (true) Held.Add(new byte[128 << 10]); }
                catch (OutOfMemoryException) { spare.Clear(); }
                File.Delete(file);
            }
        }
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly TemporaryDirectory _place = new();
    private readonly ConcurrentDictionary<string, int> _answered = new(StringComparer.Ordinal);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _place.Dispose();

    [Fact]
    public async Task Server_ThatHasRunOutOfMemory_StartsAgain_WithAllAnsweredWrites()
    {
        var random = SmallCluster.CreateRandom();
        SourceAssembly.Write(_place.Sub("Hog.dll"), Hog);
        await File.WriteAllTextAsync(_place.Sub("csmr.yaml"), Manifest, Cancellation);
        var exhausted = 0;
        for (var round = 0; round < Rounds; round++)
        {
            await using var server = await StartAsync();
            await TakeHeapAsync(server, leftMib: random.Next(20, 50));
            await WriteUntilAFailureAsync(server.Http, round);
            await server.KillAsync();
            exhausted += server.Output.Contains("memory", StringComparison.OrdinalIgnoreCase) ? 1 : 0;
            output.WriteLine($"round {round}: {_answered.Count} writes are answered");
        }

        await using var last = await StartAsync();
        Assert.InRange(exhausted, 1, Rounds);
        foreach (var (key, chars) in _answered)
        {
            using var answer = await last.Http.PostAsJsonAsync("/v1/get", new { key }, Cancellation);
            var body = await answer.Content.ReadFromJsonAsync<JsonElement>(Cancellation);
            Assert.Equal(chars, body.GetProperty("result").GetString()?.Length);
        }
    }

    // Another thread may meet the end of the heap first. That ends the server, and the round.
    private async Task TakeHeapAsync(ServerProcess server, int leftMib)
    {
        var file = _place.Sub("hog");
        await File.WriteAllTextAsync($"{file}.new", $"{leftMib}", Cancellation);
        File.Move($"{file}.new", file);
        Assert.True(await Wait.SparinglyAsync(Limit, () => Task.FromResult(server.HasExited || !File.Exists(file)), Cancellation));
        File.Delete(file);
    }

    /// <summary>One client writes larger and larger values, so buffers must grow. The small records of the others follow them.</summary>
    private async Task WriteUntilAFailureAsync(HttpClient http, int round)
    {
        var large = WriteLargeAsync();
        await Task.WhenAll([large, .. Enumerable.Range(0, Clients).Select(WriteSmallAsync)]);

        async Task WriteLargeAsync()
        {
            var isDone = true;
            for (var call = 1; isDone && call <= 60; call++)
            {
                isDone = await PutAsync(http, $"{round}-large-{call}", Math.Min(CharsMax, call * CharsMax / 10));
            }
        }

        async Task WriteSmallAsync(int client)
        {
            var isDone = true;
            for (var call = 0; isDone && !large.IsCompleted; call++)
            {
                isDone = await PutAsync(http, $"{round}-{client}-{call}", chars: 10);
            }
        }
    }

    private async Task<bool> PutAsync(HttpClient http, string key, int chars)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/put");
        request.Content = JsonContent.Create(new { key, value = new string('v', chars) });
        request.Headers.Add("Csmr-Timeout-Ms", "2000");
        try
        {
            using var answer = await http.SendAsync(request, Cancellation);
            return answer.IsSuccessStatusCode && _answered.TryAdd(key, chars);
        }
        catch (Exception cause) when (cause is HttpRequestException or TaskCanceledException)
        {
            // The server has ended, or has no memory for an answer.
            return false;
        }
    }

    private async Task<ServerProcess> StartAsync()
    {
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        var place = new Place()
            .With("DOTNET_GCHeapHardLimit", SmallCluster.HeapLimit)
            .With("DOTNET_STARTUP_HOOKS", _place.Sub("Hog.dll"))
            .With("HOG_FILE", _place.Sub("hog"));
        string[] files = ["--manifest", _place.Sub("csmr.yaml"), "--data", _place.Sub("data")];
        var server = ServerProcess.Start(url, place, null, [.. files, "--urls", url.OriginalString, "--gateway-port", "0"]);
        await server.WaitReadyAsync(Cancellation);
        return server;
    }
}
