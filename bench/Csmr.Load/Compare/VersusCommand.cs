using System.CommandLine;
using Csmr.Harness;
using Csmr.Load.Compare.Systems;

namespace Csmr.Load.Compare;

/// <summary>The command that measures two builds of the server, or two settings of its run time, in turn: what a change brings.</summary>
public static class VersusCommand
{
    internal const string One = "one";
    internal const string Other = "other";

    /// <summary>Makes it.</summary>
    /// <returns>The command.</returns>
    public static Command Make()
    {
        var folder = new Option<DirectoryInfo?>("--other") { Description = "The folder of the other build of Csmr.Server; the same as the first one's where left out." };
        var environment = new Option<string[]>("--other-env") { Description = "NAME=VALUE for the other side's processes.", AllowMultipleArgumentsPerToken = true };
        var hold = new Option<bool>("--hold") { Description = "Starts the first side alone and loads it until the time is over, for a profiler; says the processes." };
        var pairs = new Option<int>("--pairs") { Description = "How often each side is measured, in turn.", DefaultValueFactory = static _ => 7 };
        var seconds = new Option<double>("--seconds") { Description = "How long one measurement takes.", DefaultValueFactory = static _ => 1.5 };
        var clients = new Option<int[]>("--clients") { Description = "The numbers of clients.", AllowMultipleArgumentsPerToken = true, DefaultValueFactory = static _ => [1, 64, 256] };
        var loads = new Option<string[]>("--loads") { Description = "What is measured: http, keyed (by HTTP with an idempotency key), stale (by HTTP, from a state up to a second old) or native, a dash, and the load.", AllowMultipleArgumentsPerToken = true, DefaultValueFactory = static _ => ["http-put", "native-put"] };
        var atomic = new Option<bool>("--atomic")
        {
            Description = "In place of --loads: atomic calls over two groups, and puts beside a tenth of them, as shares of plain puts.",
        };
        var messages = new Option<bool>("--messages") { Description = "In place of --loads: calls of entities that leave a job as a message." };
        var command = new Command("versus", "Two builds of the server, or two settings of its run time, measured in turn.")
        {
            folder, environment, hold, pairs, seconds, clients, loads, atomic, messages,
        };
        command.SetAction(async (result, cancellation) =>
        {
            await GeneratorSockets.CompleteInlineAsync();
            var contest = new Contest(
                new ContestOptions(result.GetValue(pairs), TimeSpan.FromSeconds(result.GetValue(seconds)), result.GetValue(clients)!), await Machine.FindAsync(), Results.Empty, static _ => { });
            var hasPairs = result.GetValue(atomic)
                || Array.Exists(result.GetValue(loads)!, static load => load.EndsWith(Loads.Pair.Name, StringComparison.Ordinal));
            var composition = result.GetValue(messages) ? MessageVersus.Composition : hasPairs ? CsmrSystem.Pairs : CsmrSystem.Plain;
            await using var first = await CsmrSystem.StartAsync(composition, Console.WriteLine, place: null, cancellation);
            if (result.GetValue(hold))
            {
                await HoldAsync(contest, first, result.GetValue(loads)!, cancellation);
                return 0;
            }

            var place = PlaceOf(result.GetValue(folder), result.GetValue(environment) ?? []);
            await using var second = await CsmrSystem.StartAsync(composition, Console.WriteLine, place, cancellation);
            if (result.GetValue(messages))
            {
                await MessageVersus.MeasureAsync(contest, first, second);
                return 0;
            }

            if (result.GetValue(atomic))
            {
                await AtomicShares.MeasureAsync(contest, first, second);
                return 0;
            }

            foreach (var load in result.GetValue(loads)!)
            {
                await MeasureAsync(contest, load, first, second);
            }

            return 0;
        });
        return command;
    }

    private static async Task MeasureAsync(Contest contest, string name, CsmrSystem first, CsmrSystem second)
    {
        var load = LoadOf(name);
        await using var one = await TargetAsync(name, first, One);
        await using var other = await TargetAsync(name, second, Other);
        await contest.PrepareAsync(one, Loads.Put, load);
        await contest.PrepareAsync(other, Loads.Put, load);
        foreach (var clients in contest.Options.Clients)
        {
            var cell = await contest.MeasureAsync(name, load, clients, [new Side(one, first), new Side(other, second)]);
            Tell($"{name}, {clients}", cell.Sides[0], cell.Sides[1]);
        }
    }

    internal static void Tell(string title, SideResult one, SideResult other)
    {
        Console.WriteLine($"{title}: throughput one to other {Ratios(static sample => sample.PerSecond)}");
        Console.WriteLine($"    CPU µs a call, one to other {Ratios(static sample => sample.CpuMicrosecondsPerCall)}");
        Console.WriteLine($"    switches a call, one to other {Ratios(static sample => sample.SwitchesPerCall)}");
        Console.WriteLine(one.Describe());
        Console.WriteLine(other.Describe());

        string Ratios(Func<Sample, double?> figure) => Statistics.Describe(one.RatiosTo(other, figure));
    }

    private static async Task HoldAsync(Contest contest, CsmrSystem system, IReadOnlyList<string> loads, CancellationToken cancellation)
    {
        foreach (var name in loads)
        {
            await using var target = await TargetAsync(name, system, One);
            await contest.PrepareAsync(target, Loads.Put, LoadOf(name));
            foreach (var clients in contest.Options.Clients)
            {
                var leader = await system.Cluster.LeaderOfAsync("store", cancellation);
                Console.WriteLine($"loading {name} {clients} leader {leader?.Name} {string.Join(' ', system.Cluster.Members.Select(static member => $"{member.Name}={member.Process!.Id}"))}");
                var cell = await contest.MeasureAsync(name, LoadOf(name), clients, [new Side(target, system)]);
                Console.WriteLine(cell.Sides[0].Describe());
            }
        }
    }

    private static Load LoadOf(string name) =>
        Loads.All.First(load => string.Equals(load.Name, name[(name.IndexOf('-', StringComparison.Ordinal) + 1)..], StringComparison.Ordinal));

    private static async Task<ILoadTarget> TargetAsync(string name, CsmrSystem system, string side) =>
        name.StartsWith("native", StringComparison.Ordinal)
            ? new CsmrOrleans(await system.ConnectToLeaderAsync("store"), side)
            : new CsmrHttp(system.Url, side, isKeyed: name.StartsWith("keyed", StringComparison.Ordinal), isStale: name.StartsWith("stale", StringComparison.Ordinal));

    /// <summary>Where the other side's processes run: the same command line, with the other build in it.</summary>
    private static Place PlaceOf(DirectoryInfo? folder, IEnumerable<string> environment) => new()
    {
        Wrapper = folder is null ? [] : ["sh", "-c", """shift 2; exec dotnet "$0" "$@" """.TrimEnd(), Path.Combine(folder.FullName, "Csmr.Server.dll")],
        Environment = environment.ToDictionary(static pair => pair[..pair.IndexOf('=', StringComparison.Ordinal)], static pair => pair[(pair.IndexOf('=', StringComparison.Ordinal) + 1)..], StringComparer.Ordinal),
    };
}
