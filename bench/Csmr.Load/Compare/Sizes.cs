using System.Diagnostics;
using System.Globalization;
using System.Net.ServerSentEvents;
using Csmr.Client;
using Csmr.Harness;
using Csmr.Load.Compare.Systems;

namespace Csmr.Load.Compare;

/// <summary>Measures the time for one key, job or follower at a usual size and at ten times that size, in turn. If a size costs only its share, the ratio is 1.</summary>
public sealed class Sizes
{
    private const string Composition = """
        services:
          store: {machine: kv}
          jobs: {machine: queue, settings: {jobsMax: 200000}}
        expose: [store, jobs]
        changes: [store]
        """;

    private const int Keys = 100_000;
    private const int Jobs = 10_000;
    private const int Followers = 1_000;
    private const int Clients = 64;

    private static readonly int[] Factors = [1, 10];

    private readonly CsmrClient _client;
    private readonly IKeyValueStore _store;
    private readonly Dictionary<string, List<double>[]> _microseconds = new(StringComparer.Ordinal);

    private Sizes(CsmrClient client) => (_client, _store) = (client, client.Service<IKeyValueStore>());

    /// <summary>Measures, and adds the figures to the results.</summary>
    public static async Task MeasureAsync(ContestOptions options, Results results, Action<string> log, CancellationToken cancellationToken)
    {
        var roomy = new Place { Environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["CSMR_CONNECTIONS"] = "30000", ["CSMR_REQUESTS_AT_ONCE"] = "30000" } };
        await using var csmr = await CsmrSystem.StartAsync(Composition, log, roomy, cancellationToken);
        await using var client = await csmr.ConnectAsync();
        var sizes = new Sizes(client);
        foreach (var factor in Factors)
        {
            await sizes.FillAsync(factor);
        }

        await sizes.ReadKeysAsync(Factors[0]);
        sizes._microseconds.Clear();

        for (var round = 0; round < options.Pairs; round++)
        {
            foreach (var factor in Factors)
            {
                await sizes.ReadKeysAsync(factor);
                await sizes.PassJobsAsync(factor, options.Time);
                await sizes.FollowAsync(csmr.Url, factor, options.Time);
            }
        }

        // The large size first: cold code would make the usual size look slow.
        foreach (var factor in Factors.OrderDescending())
        {
            await sizes.TimeAsync("delete a prefix of 100,000 keys (measured once), for each key", factor, Keys * factor, () => sizes._store.DeleteAllAsync($"{factor}/", cancellationToken: cancellationToken));
        }

        foreach (var (what, times) in sizes._microseconds)
        {
            var (usual, large) = (Statistics.Median(times[0]), Statistics.Median(times[1]));
            results.Figures.Add(new FurtherFigure("sizes", what, string.Create(CultureInfo.InvariantCulture, $"{usual:F2} µs; at ten times the size {large:F2} µs: {large / usual:F2} ×"), ""));
            log($"{what}: {results.Figures[^1].Ours}");
        }
    }

    private static Task InParallelAsync(int count, int clients, Func<int, Task> call) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = clients }, async (number, _) => await call(number));

    private async Task FillAsync(int factor)
    {
        await InParallelAsync(Keys * factor / 250, 4, batch => _store.PutManyAsync(
            Enumerable.Range(batch * 250, 250).ToDictionary(key => $"{factor}/{key:d7}", static key => Data.Values[key % Data.ValueCount], StringComparer.Ordinal)));
        await InParallelAsync(Jobs * factor, Clients, job => SubmitAsync(factor, job));
    }

    private Task<EnqueuedJob> SubmitAsync(int factor, int number) =>
        _client.Service<IJobQueue>().SubmitAsync($"{factor}", Data.Values[0], new JobOptions { Priority = number % 3, OrderKey = $"{number % 1_000}" });

    private async Task ReadKeysAsync(int factor)
    {
        var (prefix, count) = ($"{factor}/", Keys * factor);
        await TimeAsync("count a prefix of 100,000 keys, for each key", factor, count, () => _store.CountAsync(prefix));
        await TimeAsync("list a prefix of 100,000 keys with their values, for each key", factor, count, () => _store.ListAsync(prefix).LongCountAsync().AsTask());
        await TimeAsync("begin to follow a prefix of 100,000 keys, for each key", factor, count, () =>
            _client.FollowChangesAsync(prefix).Skip(1).TakeWhile(static change => change.Type == StoreChangeType.Put).LongCountAsync().AsTask());
    }

    private async Task PassJobsAsync(int factor, TimeSpan time)
    {
        var queue = _client.Service<IJobQueue>();
        var measured = await ClosedLoop.RunAsync(Clients, time, async (_, random) =>
        {
            await SubmitAsync(factor, random.Next());
            await queue.CompleteAsync($"{factor}", (await queue.TakeAsync($"{factor}"))!);
        });
        Note("a job with a priority and an order key, while 10,000 others wait", factor, 1e6 / measured.PerSecond);
    }

    private async Task FollowAsync(Uri gateway, int factor, TimeSpan time)
    {
        const int Changes = 3;
        using var http = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0 }) { BaseAddress = gateway };
        var streams = new (Stream Body, IAsyncEnumerator<SseItem<string>> Events)[Followers * factor];
        await InParallelAsync(streams.Length, Clients, async number =>
        {
            var body = await http.GetStreamAsync("/v1/changes?prefix=flags/");
            streams[number] = (body, SseParser.Create(body).EnumerateAsync().GetAsyncEnumerator());
            await UntilAsync(streams[number].Events, "synced");
        });
        await TimeAsync("a change for 1,000 followers over HTTP, for each follower", factor, Changes * streams.Length, async () =>
        {
            var told = 0L;
            for (var i = 0; i < Changes; i++)
            {
                await _store.PutAsync("flags/a", i);
                told += (await Task.WhenAll(streams.Select(static stream => UntilAsync(stream.Events, "put")))).Count(static isTold => isTold);
            }

            return told;
        });
        var puts = await ClosedLoop.RunAsync(Clients, time, async (client, _) => await _store.PutAsync(Data.Keys[client], Data.Values[client]));
        Note("a put of another key, while 1,000 followers wait", factor, 1e6 / puts.PerSecond);
        await Task.WhenAll(streams.Select(static stream => stream.Body.DisposeAsync().AsTask()));
    }

    private static async Task<bool> UntilAsync(IAsyncEnumerator<SseItem<string>> events, string type)
    {
        while (await events.MoveNextAsync())
        {
            if (events.Current.Data.Contains(type, StringComparison.Ordinal))
            {
                return true;
            }
        }

        return false;
    }

    private async Task TimeAsync(string what, int factor, long expected, Func<Task<long>> work)
    {
        var start = Stopwatch.GetTimestamp();
        var count = await work();
        HarnessException.Require(count == expected, () => $"{what}: {count} instead of {expected}");
        Note(what, factor, Stopwatch.GetElapsedTime(start).TotalMicroseconds / count);
    }

    private void Note(string what, int factor, double microseconds)
    {
        _microseconds.TryAdd(what, [[], []]);
        _microseconds[what][Array.IndexOf(Factors, factor)].Add(microseconds);
    }
}
