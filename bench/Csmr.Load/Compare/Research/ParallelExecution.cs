using System.Globalization;
using Csmr.Client;
using Csmr.Load.Compare.Systems;

namespace Csmr.Load.Compare.Research;

/// <summary>
/// A service with <c>threads: 4</c> beside one without. Each has one replica, because three would fill a small machine anyway.
/// </summary>
internal sealed class ParallelExecution(ContestOptions options, Results results, Action<string> log)
{
    private const int Clients = 64;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(15);

    // A round takes about 2 ns.
    private static readonly (string Name, int Rounds, int Keys)[] Cases =
    [
        ("calls of about 1 ms, many keys", 500_000, Data.KeyCount),
        ("calls of about 1 ms, 4 keys", 500_000, 4),
        ("calls of about 1 ms, one key", 500_000, 1),
        ("calls of about 100 µs, many keys", 50_000, Data.KeyCount),
        ("calls of about 10 µs, many keys", 5_000, Data.KeyCount),
        ("calls that compute nothing, many keys", 1, Data.KeyCount),
    ];

    private static string Composition => $$"""
        assemblies: ['{{CostlyAssembly.File}}']
        services:
          serial: {machine: solver, f: 0, placement: {nodes: [n1]} }
          threaded: {machine: solver, f: 0, placement: {nodes: [n1]}, threads: 4}
        compose:
          api:
            add:
              - {from: serial, only: [solve], rename: {solve: serial} }
              - {from: threaded, only: [solve], rename: {solve: threaded} }
        expose: [api]
        """;

    public async Task MeasureAsync(CancellationToken cancellation)
    {
        var contest = new Contest(options, await Machine.FindAsync(), Results.Empty, static _ => { });
        await using var csmr = await CsmrSystem.StartAsync(Composition, log, place: null, cancellation);
        await using var client = await csmr.ConnectToLeaderAsync("serial");
        foreach (var side in MakeSides(rounds: 5_000, Data.KeyCount))
        {
            await contest.PrepareAsync(side.Target, WarmUp, Loads.Put);
        }

        foreach (var (name, rounds, keys) in Cases)
        {
            var cell = await contest.MeasureAsync("research", Loads.Put, Clients, MakeSides(rounds, keys));
            var ratios = cell.Ratios(cell.Sides[1]);
            var ours = string.Create(CultureInfo.InvariantCulture, $"{Describe(cell.Sides[0])}: {Statistics.Median(ratios):F2} times");
            results.Figures.Add(new FurtherFigure("research", $"threads: {name}", ours, $"{Describe(cell.Sides[1])} with one", ratios));
            log($"threads: {name}: {ours} | {Describe(cell.Sides[1])}");
        }

        Side[] MakeSides(int rounds, int keys) =>
            [new(new Solving(client, "threaded", rounds, keys), csmr), new(new Solving(client, "serial", rounds, keys), csmr)];
    }

    private static string Describe(SideResult side) =>
        string.Create(CultureInfo.InvariantCulture, $"{side.Median(static sample => sample.PerSecond):N0} per second");

    private sealed class Solving(CsmrClient csmr, string operation, int rounds, int keys) : ILoadTarget
    {
        public string Name => operation;

        public Task OpenAsync(int clients) => Task.CompletedTask;

        public ValueTask PutAsync(int client, int key, int value) =>
            new(csmr.InvokeAsync(operation, new { key = Data.Keys[key % keys], rounds }));

        public ValueTask GetAsync(int client, int key) => throw new NotSupportedException();

        public ValueTask LockAsync(int client) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
