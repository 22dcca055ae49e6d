using Csmr.Load.Compare.Systems;

namespace Csmr.Load.Compare;

/// <summary>Two builds in turn, each with plain puts, atomic calls over two groups, and puts beside atomic calls.</summary>
internal static class AtomicShares
{
    private const double AtomicCallsPerPut = 0.1;

    private static readonly Load Beside = Loads.Put with
    {
        Name = "put beside 10 % pairs",
        After = static (target, client, random) =>
            random.NextDouble() < AtomicCallsPerPut ? Loads.Pair.Call(target, client, random) : ValueTask.CompletedTask,
    };

    private static readonly Load[] All = [Loads.Put, Loads.Pair, Beside];

    /// <summary>Measures all three loads in each round, so that a share is taken from neighbours in time.</summary>
    public static async Task MeasureAsync(Contest contest, CsmrSystem first, CsmrSystem second)
    {
        await using var one = new CsmrHttp(first.Url, VersusCommand.One);
        await using var other = new CsmrHttp(second.Url, VersusCommand.Other);
        await contest.PrepareAsync(one, All);
        await contest.PrepareAsync(other, All);
        Side[] builds = [new(one, first), new(other, second)];
        Side[] sides = [.. All.SelectMany(load => builds.Select(build => build with { Load = load }))];
        foreach (var clients in contest.Options.Clients)
        {
            var cell = await contest.MeasureAsync("atomic", Loads.Put, clients, sides);
            var measured = All.Zip(cell.Sides.Chunk(builds.Length)).ToList();
            foreach (var (load, both) in measured)
            {
                VersusCommand.Tell($"http-{load.Name}, {clients}", both[0], both[1]);
            }

            var puts = measured[0].Second;
            foreach (var (load, both) in measured.Skip(1))
            {
                Console.WriteLine($"{load.Name}, {clients}: throughput as a share of plain puts");
                foreach (var (side, plain) in both.Zip(puts))
                {
                    Console.WriteLine($"    {side.Name}: {Statistics.Describe(side.RatiosTo(plain, static sample => sample.PerSecond))}");
                }
            }
        }
    }
}
