using System.Diagnostics;
using System.Text.Json;
using Csmr.Harness;
using Csmr.Load.Compare;

namespace Csmr.Load.Upkeep;

/// <summary>Measures what the balancer gains, and what a verification costs.</summary>
internal static class UpkeepFigures
{
    private const int Clients = 12;

    private static readonly string Large = new('x', 16 << 10);
    private static readonly CallKind LargePuts =
        new("large", static random => ("put", new { key = $"k{random.Next(240)}", value = Large }));

    private static readonly (string Part, string What, Func<Task<FormattableString>> Measure)[] Cases =
    [
        ("grow", "puts of 16 KiB per second on limited links, with three nodes and with six", GrowAsync),
        ("zipf", "load of the busiest node to the mean load, before and after splits", ZipfAsync),
        ("heal", "time until all groups are whole, with deadMinutes: 1", HealAsync),
        ("split", "one partition gets 200 MiB, with splitMib: 64", SplitAsync),
        ("verify", "one verification of 1,000,000 keys, under 64 clients", VerifyAsync),
    ];

    public static IReadOnlyList<string> Parts { get; } = [.. Cases.Select(static one => one.Part)];

    public static async Task MeasureAsync(string part, Results results, Action<string> log)
    {
        var (_, what, measure) = Cases.Single(one => one.Part == part);
        var text = FormattableString.Invariant(await measure());
        results.Figures.Add(new FurtherFigure(part, what, text, ""));
        log($"{part}: {text}");
    }

    private static async Task<FormattableString> GrowAsync()
    {
        await using var links = new LimitedLinks();
        await using var cluster = await BalancedCluster.StartAsync(6, "leaders: spread", "partitions: {hash: {groups: 6}}", links);
        await cluster.SendAsync(HttpMethod.Post, "/v1/cluster/drain", new { nodes = (string[])["n4", "n5", "n6"] });
        var (three, _) = await MeasureAsync("2 2 2 0 0 0");
        await cluster.SendAsync(HttpMethod.Delete, "/v1/cluster/drain");
        var (six, time) = await MeasureAsync("1 1 1 1 1 1");
        return $"{three:F0} and {six:F0}: {six / three:F2} times; the moves took {time.TotalSeconds:F0} s";

        async Task<(double PerSecond, TimeSpan Time)> MeasureAsync(string leaders)
        {
            var (_, time) = await cluster.SettleAsync(LargePuts, Clients, balance => string.Join(' ', Read(balance, "leaders")) == leaders);
            return ((await cluster.MeasureAsync(LargePuts, Clients, TimeSpan.FromSeconds(20))).PerSecond, time);
        }
    }

    private static async Task<FormattableString> ZipfAsync()
    {
        const string Ranges = "partitions: {ranges: [{to: k2500}, {from: k2500, to: k5000}, {from: k5000, to: k7500}, {from: k7500}]}";
        await using var cluster =
            await BalancedCluster.StartAsync(4, "leaders: spread, hotCalls: 100, hotMinutes: 1", $"{Ranges}, spares: 5");
        var sum = 0.0;
        double[] upTo = [.. Enumerable.Range(1, 10_000).Select(rank => sum += 1 / Math.Pow(rank, 0.99))];
        var puts = new CallKind("zipf", random =>
            ("put", new { key = $"k{~Array.BinarySearch(upTo, random.NextDouble() * sum):d4}", value = 1 }));
        var (before, _) = await cluster.SettleAsync(puts, Clients, static balance => Read(balance, "load").Sum() > 0);

        // A group that is still hot would be split within this time.
        var (last, quiet) = ("", Stopwatch.StartNew());
        var (after, time) = await cluster.SettleAsync(puts, Clients, balance =>
        {
            if (balance.GetProperty("done").GetRawText() is var done && done != last)
            {
                (last, quiet) = (done, Stopwatch.StartNew());
            }

            return quiet.Elapsed > TimeSpan.FromSeconds(100);
        });
        return $"{Skew(before):F2} and {Skew(after):F2}; {CountSplits(after)} splits took {(time - quiet.Elapsed).TotalSeconds:F0} s";

        static double Skew(JsonElement balance) => Read(balance, "load").Max() / Read(balance, "load").Average();
    }

    private static async Task<FormattableString> HealAsync()
    {
        await using var cluster = await BalancedCluster.StartAsync(4, "deadMinutes: 1", "partitions: {hash: {groups: 4}}");
        await cluster.MeasureAsync(LargePuts, Clients, TimeSpan.FromSeconds(5));
        var emptied = cluster.Servers["n2"];
        await emptied.KillAsync();
        Directory.Delete(emptied.Directory, recursive: true);
        await emptied.StartAsync();
        var (_, disk) = await cluster.SettleAsync(LargePuts, 2, static balance =>
            IsWhole(balance) && balance.GetProperty("done").GetArrayLength() > 0);
        await cluster.Servers["n1"].KillAsync();
        var (_, node) = await cluster.SettleAsync(LargePuts, 2, static balance =>
            IsWhole(balance) && Read(balance, "replicas").First() == 0);
        return $"{disk.TotalSeconds:F0} s after an emptied disk, {node.TotalSeconds:F0} s after a killed node";

        static bool IsWhole(JsonElement balance) =>
            Read(balance, "replicas").Sum() == 12 && balance.GetProperty("obstacles").GetArrayLength() == 0;
    }

    private static async Task<FormattableString> SplitAsync()
    {
        await using var cluster = await BalancedCluster.StartAsync(3, "splitMib: 64", "partitions: {hash: {groups: 1}}, spares: 4");
        await cluster.FillAsync(keys: 200 * 64, Large);
        var reads = new CallKind("reads", static random => ("get", new { key = $"k{random.Next(200 * 64):d7}" }));
        var (balance, time) = await cluster.SettleAsync(reads, 2, static balance => CountSplits(balance) >= 3);
        return $"{CountSplits(balance) + 1} groups, {time.TotalSeconds:F0} s after the last put";
    }

    private static async Task<FormattableString> VerifyAsync()
    {
        await using var cluster = await BalancedCluster.StartAsync(3, "replicas: false", "f: 1");
        await cluster.FillAsync(keys: 1_000_000, Data.Values[0]);
        var puts = new CallKind("puts", static random => ("put", new { key = $"k{random.Next(1_000_000):d7}", value = Data.Values[0] }));
        var (stretch, period) = (TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(10));
        var losses = new List<double>();
        for (var pair = 0; pair < 5; pair++)
        {
            var plain = await cluster.MeasureAsync(puts, 64, stretch);
            var (measuring, watch) = (cluster.MeasureAsync(puts, 64, stretch), Stopwatch.StartNew());
            var answer = await cluster.SendAsync(HttpMethod.Post, "/v1/groups/store/verify");
            HarnessException.Require(answer.GetProperty("result").GetString() == "equal" && watch.Elapsed < stretch, () =>
                $"{watch.Elapsed}: {answer}");
            losses.Add((1 - ((await measuring).PerSecond / plain.PerSecond)) * stretch.TotalSeconds);
        }

        var loss = Statistics.Median([.. losses]);
        return $"costs the puts of {loss:F2} s ({losses.Min():F2} to {losses.Max():F2}): {loss / period.TotalSeconds:P2} of ten minutes";
    }

    private static IEnumerable<long> Read(JsonElement balance, string name) =>
        balance.GetProperty("nodes").EnumerateArray().Select(node => node.TryGetProperty(name, out var value) ? value.GetInt64() : 0);

    private static int CountSplits(JsonElement balance) => balance.GetProperty("done").EnumerateArray()
        .Count(static step => step.GetProperty("action").GetString()!.Contains(" into ", StringComparison.Ordinal)
        && !step.TryGetProperty("error", out _));
}
