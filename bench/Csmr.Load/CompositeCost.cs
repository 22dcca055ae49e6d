using System.Globalization;
using System.Net;
using System.Text;
using Csmr.Harness;

namespace Csmr.Load;

/// <summary>How a cost is measured.</summary>
/// <param name="Time">How long one measurement takes.</param>
/// <param name="Rounds">How often each is taken.</param>
/// <param name="Clients">Clients of the measurements of throughput.</param>
/// <param name="Only">Takes only rows whose names contain one of these texts, and the first one; all if there is no text.</param>
public sealed record CostOptions(TimeSpan Time, int Rounds, int Clients, IReadOnlyList<string> Only);

/// <summary>What one kind of call costs: the medians of its rounds.</summary>
/// <param name="Name">The kind of call.</param>
/// <param name="Alone">With one client.</param>
/// <param name="Many">With many clients.</param>
public sealed record CostRow(string Name, Measured Alone, Measured Many);

/// <summary>
/// What atomic calls cost: plain puts, puts with an append in both modes, puts into four partitions, transfers, and plain puts beside atomic calls.
/// Transfers are measured with and without the votes that let groups roll back a refused step.
/// All in one server process with durable data; each measurement in every round, medians of the rounds.
/// </summary>
public static class CompositeCost
{
    private const int Keys = 1_000;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: cost, version: 1}
        nodes: [n1, n2, n3]
        defaults: {f: 1, durability: fsync}
        services:
          one: {machine: kv}
          two: {machine: kv}
          three: {machine: kv}
          four: {machine: kv}
          audit: {machine: log}
        compose:
          store:
            partition:
              by: {get: key, put: key, add: key}
              ranges: [{to: b, service: one}, {from: b, to: c, service: two}, {from: c, to: d, service: three}, {from: d, service: four}]
          api:
            extend: store
            operations:
              atomic:
                summary: Put and append, atomic.
                in: {key: string, value: json}
                steps:
                  - {id: put, call: store.put}
                  - {id: entry, call: audit.append, with: {entry: $in.value}}
                return: {version: $put.version, index: $entry.index}
              independent:
                summary: Put and append, independent.
                in: {key: string, value: json}
                steps:
                  - {id: put, call: store.put}
                  - {id: entry, call: audit.append, with: {entry: $in.value}}
                return: {version: $put.version, index: $entry.index}
                consistency: independent
              four:
                summary: Puts into four partitions.
                in: {one: string, two: string, three: string, four: string, value: json}
                steps:
                  - {id: one, call: store.put, with: {key: $in.one, value: $in.value}}
                  - {id: two, call: store.put, with: {key: $in.two, value: $in.value}}
                  - {id: three, call: store.put, with: {key: $in.three, value: $in.value}}
                  - {id: four, call: store.put, with: {key: $in.four, value: $in.value}}
                return: {version: $four.version}
              transfer:
                summary: Moves an amount. A refusal rolls back both steps.
                in: {from: string, to: string, minimum: long}
                steps:
                  - {id: taken, call: store.add, with: {key: $in.from, amount: -1, minimum: $in.minimum}}
                  - {id: given, call: store.add, with: {key: $in.to, amount: 1}}
                return: {from: $taken.value, to: $given.value}
              transfer-kept:
                summary: Moves an amount. A refusal leaves the other step done.
                in: {from: string, to: string, minimum: long}
                steps:
                  - {id: taken, call: store.add, with: {key: $in.from, amount: -1, minimum: $in.minimum}}
                  - {id: given, call: store.add, with: {key: $in.to, amount: 1}}
                return: {from: $taken.value, to: $given.value}
                onRefusal: keep
        expose: [api]
        """;

    // The run time compiles the code that is used most again, and a server gets faster meanwhile.
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(25);

    private static readonly CallKind Plain = new("plain put", static random => ("put", Put("a", random)));
    private static readonly CallKind Independent = new("put + append, independent", static random => ("independent", Put("a", random)));
    private static readonly CallKind Atomic = new("put + append, atomic", static random => ("atomic", Put("a", random)));
    private static readonly CallKind Four = new("put into four partitions, atomic", static random =>
        ("four", new { one = Key("a", random), two = Key("b", random), three = Key("c", random), four = Key("d", random), value = "value" }));
    private static readonly CallKind Kept = new("transfer, refused steps keep the others", static random => ("transfer-kept", Transfer("account", Keys, random)));
    private static readonly CallKind Undone = new("transfer, refused steps roll back the others", static random => ("transfer", Transfer("account", Keys, random)));
    private static readonly CallKind Refused = new("transfer, refused and rolled back", static random =>
        ("transfer", new { from = "a-empty", to = Key("b-account", random), minimum = 0 })) { Status = HttpStatusCode.Conflict };

    // The same partition: keys of its own, or few keys that the measured puts write too.
    private static readonly CallKind Disjoint = new("", static random => ("atomic", Put("a-other", random)));
    private static readonly CallKind Hot = new("plain put, 64 keys", static random => ("put", new { key = $"a-hot-{random.Next(64)}", value = "value" }));
    private static readonly CallKind HotAtomic = new("", static random => ("atomic", new { key = $"a-hot-{random.Next(64)}", value = "value" }));
    private static readonly CallKind Money = new("plain put of a number, 64 keys", static random => ("put", new { key = $"a-money-{random.Next(64)}", value = 1 }));
    private static readonly CallKind MoneyKept = new("", static random => ("transfer-kept", Transfer("money", 64, random)));
    private static readonly CallKind MoneyUndone = new("", static random => ("transfer", Transfer("money", 64, random)));

    /// <summary>Measures.</summary>
    /// <param name="options">How.</param>
    /// <param name="log">Is told what is done.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>A row for each kind of call. The first is the plain put.</returns>
    public static async Task<IReadOnlyList<CostRow>> MeasureAsync(
        CostOptions options, Action<string> log, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(log);
        using var directory = new TemporaryDirectory();
        var manifest = Path.Combine(directory.Path, "cost.yaml");
        await File.WriteAllTextAsync(manifest, Manifest, cancellationToken);
        await using var server = await ServerProcess.StartReadyAsync("--manifest", manifest, "--data", Path.Combine(directory.Path, "data"));
        using var loop = new RestLoop(server.Http.BaseAddress!);
        var cells = new Dictionary<(string Row, bool IsAlone), List<Measured>>();
        await loop.MeasureAsync(Atomic, options.Clients, WarmUp);
        for (var round = 1; round <= options.Rounds; round++)
        {
            foreach (var kind in new[] { Plain, Independent, Atomic, Four, Kept, Undone, Refused })
            {
                await TakeAsync(kind.Name, kind, null, 0);
            }

            foreach (var share in new[] { 0, 0.01, 0.10 })
            {
                await TakeAsync(Beside(Plain, "other", share), Plain, Disjoint, share);
                await TakeAsync(Beside(Hot, "the same", share), Hot, HotAtomic, share);
            }

            await TakeAsync(Money.Name + ", beside 10 % transfers on the same keys that keep steps", Money, MoneyKept, 0.10);
            await TakeAsync(Money.Name + ", beside 10 % transfers on the same keys that roll back steps", Money, MoneyUndone, 0.10);
            log($"round {round} of {options.Rounds}");
        }

        return [.. cells.Keys.Select(static key => key.Row).Distinct()
            .Select(row => new CostRow(row, Median(cells[(row, true)]), Median(cells[(row, false)])))];

        async Task TakeAsync(string row, CallKind kind, CallKind? beside, double share)
        {
            var isWanted = options.Only.Count == 0 || row == Plain.Name || options.Only.Any(text => row.Contains(text, StringComparison.OrdinalIgnoreCase));
            foreach (var isAlone in isWanted ? new[] { true, false } : [])
            {
                cancellationToken.ThrowIfCancellationRequested();
                var before = await loop.CountEntriesAsync(cancellationToken);
                var meter = new UsageMeter(() => [server.Id]);
                var measured = await loop.MeasureAsync(kind, isAlone ? 1 : options.Clients, options.Time, beside, share);
                measured = measured with { Usage = meter.Read(measured.Calls) };
                measured = measured with { Entries = (await loop.CountEntriesAsync(cancellationToken) - before) / (double)Math.Max(1, measured.Calls) };
                (cells.TryGetValue((row, isAlone), out var list) ? list : cells[(row, isAlone)] = []).Add(measured);
            }
        }
    }

    /// <summary>Measures this build and another one, in turn. Both servers run all the time, and are warm before the first round.</summary>
    /// <param name="options">How.</param>
    /// <param name="other">The folder of the other build of the server.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>A table in Markdown.</returns>
    public static async Task<string> CompareAsync(CostOptions options, string other, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        using var directory = new TemporaryDirectory();
        await using var ours = await StartAsync("ours", null, Manifest);
        await using var theirs = await StartAsync("theirs", other, Manifest);
        await Task.WhenAll(ours.WaitReadyAsync(cancellationToken), theirs.WaitReadyAsync(cancellationToken));
        using RestLoop one = new(ours.Http.BaseAddress!), two = new(theirs.Http.BaseAddress!);
        foreach (var loop in new[] { one, two })
        {
            await loop.MeasureAsync(Plain, options.Clients, WarmUp, Atomic, 0.5);
            await loop.MeasureAsync(Money, options.Clients, WarmUp, MoneyUndone, 0.5);
        }

        var text = new StringBuilder("| calls | clients | calls/s | of the other build | ratio: median (lowest to highest) |\n|---|--:|--:|--:|---|\n");
        foreach (var (kind, beside) in new[] { (Plain, null), (Atomic, null), (Undone, null), (Money, (CallKind?)MoneyUndone) })
        {
            foreach (var clients in new[] { 1, options.Clients })
            {
                List<Measured> now = [], before = [];
                for (var round = 0; round < options.Rounds; round++)
                {
                    now.Add(await one.MeasureAsync(kind, clients, options.Time, beside, beside is null ? 0 : 0.10));
                    before.Add(await two.MeasureAsync(kind, clients, options.Time, beside, beside is null ? 0 : 0.10));
                }

                double[] ratios = [.. now.Zip(before, static (first, second) => first.PerSecond / second.PerSecond).Order()];
                text.AppendLine(
                    CultureInfo.InvariantCulture,
                    $"| {kind.Name}{(beside is null ? "" : ", beside 10 % transfers")} | {clients} | {Median(now).PerSecond:F0} | {Median(before).PerSecond:F0} | {ratios[ratios.Length / 2]:F2} ({ratios[0]:F2} to {ratios[^1]:F2}) |");
            }
        }

        return text.ToString();

        async Task<ServerProcess> StartAsync(string name, string? build, string yaml)
        {
            var (manifest, url) = (Path.Combine(directory.Path, $"{name}.yaml"), new Uri($"http://127.0.0.1:{PortAllocator.Next()}"));
            await File.WriteAllTextAsync(manifest, yaml, cancellationToken);
            return ServerProcess.Start(url, new Place { Build = build }, null, "--manifest", manifest, "--data", directory.Sub(name), "--urls", url.OriginalString);
        }
    }

    private static string Beside(CallKind kind, string keys, double share) =>
        string.Create(CultureInfo.InvariantCulture, $"{kind.Name}, beside {share:P0} atomic calls on {keys} keys");

    internal static string Table(IReadOnlyList<CostRow> rows, CostOptions options)
    {
        var text = new StringBuilder();
        text.Append("| calls | p50 ms, 1 client | p99 ms | p50 to plain put | CPU µs | switches ");
        text.Append(CultureInfo.InvariantCulture, $"| calls/s, {options.Clients} clients | p50 ms | to plain put | CPU µs | switches ");
        text.AppendLine("| log entries a call |");
        text.AppendLine("|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|");
        var (_, baseAlone, baseMany) = rows[0];
        foreach (var (row, alone, many) in rows)
        {
            text.AppendLine(
                CultureInfo.InvariantCulture,
                $"| {row} | {alone.P50Ms:F2} | {alone.P99Ms:F2} | {alone.P50Ms / baseAlone.P50Ms:F2} | {Columns(alone.Usage)} "
                + $"| {many.PerSecond:F0} | {many.P50Ms:F2} | {many.PerSecond / baseMany.PerSecond:F2} | {Columns(many.Usage)} "
                + $"| {many.Entries:F2} |");
        }

        return text.ToString();

        static string Columns(Usage usage) => $"{Usage.Format(usage.CpuMicrosecondsPerCall)} | {Usage.Format(usage.SwitchesPerCall)}";
    }

    private static Measured Median(List<Measured> rounds) => new(
        Median(rounds, static one => one.PerSecond), Median(rounds, static one => one.P50Ms), Median(rounds, static one => one.P99Ms), rounds.Sum(static one => one.Calls))
    {
        Entries = Median(rounds, static one => one.Entries),
        Usage = Usage.Sum(rounds.Select(static one => one.Usage)),
    };

    private static double Median(List<Measured> rounds, Func<Measured, double> of) => rounds.Select(of).Order().ElementAt(rounds.Count / 2);

    private static object Put(string prefix, Random random) => new { key = Key(prefix, random), value = "value" };

    // The balances may fall far below zero, so these transfers are not refused.
    private static object Transfer(string keys, int count, Random random) =>
        new { from = $"a-{keys}-{random.Next(count)}", to = $"b-{keys}-{random.Next(count)}", minimum = -1_000_000_000_000 };

    private static string Key(string prefix, Random random) => $"{prefix}-{random.Next(Keys)}";
}
