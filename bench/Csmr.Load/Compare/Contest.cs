using System.Globalization;
using System.Net.Sockets;
using Csmr.Load.Compare.Systems;

namespace Csmr.Load.Compare;

/// <summary>One of those that are compared.</summary>
/// <param name="Target">The way to it.</param>
/// <param name="System">Its processes.</param>
public sealed record Side(ILoadTarget Target, ILoadSystem System)
{
    /// <summary>Its own load, if it does not get the load of the other sides.</summary>
    public Load? Load { get; init; }
}

/// <summary>How it is measured.</summary>
/// <param name="Pairs">How often each side is measured, in turn with the others.</param>
/// <param name="Time">How long one measurement takes.</param>
/// <param name="Clients">The numbers of clients.</param>
public sealed record ContestOptions(int Pairs, TimeSpan Time, IReadOnlyList<int> Clients);

/// <summary>Measures sides in turn: A B A B, so that what the machine does otherwise meets all of them.</summary>
/// <param name="options">How.</param>
/// <param name="machine">The machine.</param>
/// <param name="results">Where results go.</param>
/// <param name="log">Is told what was measured.</param>
public sealed class Contest(ContestOptions options, Machine machine, Results results, Action<string> log)
{
    // What runs in .NET gets faster for about a minute, while the run time compiles what is used most; the measurements with few clients come first.
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(24);
    private const int PeerTries = 4;
    private static readonly TimeSpan PeerPause = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Ramp = TimeSpan.FromSeconds(0.3);

    private int _seed;

    /// <summary>How it is measured.</summary>
    public ContestOptions Options => options;

    /// <summary>Fills a side with the keys and lets it compile what the loads need.</summary>
    /// <param name="target">The way to it.</param>
    /// <param name="loads">The loads.</param>
    /// <returns>Completes when it is warm.</returns>
    public Task PrepareAsync(ILoadTarget target, params IReadOnlyList<Load> loads) => PrepareAsync(target, WarmUp, loads);

    /// <summary>The same in a time of choice: where another way to the same processes is warm already.</summary>
    /// <param name="target">The way to it.</param>
    /// <param name="time">For how long it is loaded.</param>
    /// <param name="loads">The loads.</param>
    /// <returns>Completes when it is warm.</returns>
    public async Task PrepareAsync(ILoadTarget target, TimeSpan time, params IReadOnlyList<Load> loads)
    {
        ArgumentNullException.ThrowIfNull(target);
        ArgumentNullException.ThrowIfNull(loads);
        if (loads.Any(static load => load != Loads.Lock && load != Loads.PassedLock && load != Loads.Job))
        {
            await Loads.FillAsync(target);
        }

        await WarmUpAsync(target, time, loads);
    }

    /// <summary>Lets a side that has its data compile what the loads need.</summary>
    /// <param name="target">The way to it.</param>
    /// <param name="time">For how long it is loaded.</param>
    /// <param name="loads">The loads.</param>
    /// <returns>Completes when it is warm.</returns>
    public async Task WarmUpAsync(ILoadTarget target, TimeSpan time, params IReadOnlyList<Load> loads)
    {
        ArgumentNullException.ThrowIfNull(target);
        ArgumentNullException.ThrowIfNull(loads);
        foreach (var load in loads)
        {
            await target.OpenAsync(64);
            await RunAsync(target, load, 64, time / loads.Count);
        }
    }

    /// <summary>Measures a load on several sides, with each number of clients.</summary>
    /// <param name="section">What it belongs to.</param>
    /// <param name="load">The load.</param>
    /// <param name="sides">The sides.</param>
    /// <returns>Completes when it is measured.</returns>
    public async Task MeasureAsync(string section, Load load, params IReadOnlyList<Side> sides)
    {
        foreach (var clients in options.Clients)
        {
            await MeasureAsync(section, load, clients, sides);
        }
    }

    /// <summary>The same with one number of clients. What was measured before of the same, in another start of the systems, is added to.</summary>
    /// <param name="section">What it belongs to.</param>
    /// <param name="load">The load.</param>
    /// <param name="clients">How many clients.</param>
    /// <param name="sides">The sides.</param>
    /// <returns>What was measured now.</returns>
    public async Task<Cell> MeasureAsync(string section, Load load, int clients, IReadOnlyList<Side> sides)
    {
        ArgumentNullException.ThrowIfNull(load);
        ArgumentNullException.ThrowIfNull(sides);
        var cell = new Cell(section, load.Name, clients, [.. sides.Select(static side => new SideResult(side.Target.Name, []))]);
        foreach (var side in sides)
        {
            await PatientlyAsync(side, async () =>
            {
                await side.Target.OpenAsync(clients);
                return await RunAsync(side.Target, side.Load ?? load, clients, Ramp);
            });
        }

        for (var pair = 0; pair < options.Pairs; pair++)
        {
            for (var i = 0; i < sides.Count; i++)
            {
                var side = sides[i];
                cell.Sides[i].Samples.Add(await PatientlyAsync(side, async () =>
                {
                    await side.Target.OpenAsync(clients);
                    return await SampleAsync(side, side.Load ?? load, clients);
                }));
            }
        }

        Keep(cell);
        log(string.Create(CultureInfo.InvariantCulture, $"{section}, {load.Name}, {clients}:"));
        cell.Sides.ForEach(side => log(side.Describe()));
        return cell;
    }

    /// <summary>Does something with a side. A peer that fails gets another chance; CSMR gets none.</summary>
    /// <typeparam name="T">What comes of it.</typeparam>
    /// <param name="side">The side.</param>
    /// <param name="work">What is done.</param>
    /// <returns>What came of it.</returns>
    public async Task<T> PatientlyAsync<T>(Side side, Func<Task<T>> work)
    {
        ArgumentNullException.ThrowIfNull(side);
        ArgumentNullException.ThrowIfNull(work);
        for (var left = side.System is CsmrSystem or Large.LargeServer ? 1 : PeerTries; ; left--)
        {
            try
            {
                return await work();
            }
            catch (Exception cause) when (left > 1 && cause is HttpRequestException or IOException or SocketException)
            {
                log($"{side.Target.Name} failed and is asked again: {cause.Message}");
                await Task.Delay(PeerPause); // pause: it may be electing a leader
            }
        }
    }

    private void Keep(Cell cell)
    {
        if (results.Cells.Find(known => (known.Section, known.Load, known.Clients) == (cell.Section, cell.Load, cell.Clients)) is not { } earlier)
        {
            results.Cells.Add(cell);
            return;
        }

        // The sides are the same, in the same order.
        foreach (var (known, side) in earlier.Sides.Zip(cell.Sides))
        {
            known.Samples.AddRange(side.Samples);
        }
    }

    private async Task<Sample> SampleAsync(Side side, Load load, int clients)
    {
        GC.Collect();
        var meter = new UsageMeter(() => side.System.Processes);
        var disk = machine.DiskBytes;
        var generatorBefore = Environment.CpuUsage.TotalTime;
        var measured = await RunAsync(side.Target, load, clients, options.Time);
        var generator = Environment.CpuUsage.TotalTime - generatorBefore;
        var usage = meter.Read(measured.Calls);
        return new Sample(
            measured.PerSecond,
            measured.P50Ms,
            measured.P99Ms,
            measured.Calls,
            usage.CpuSeconds,
            generator.TotalSeconds,
            machine.DiskBytes - disk,
            side.System.Processes.Sum(Storage.Disk.ProportionalBytesOf) / (double)(1 << 20),
            usage.Switches);
    }

    private Task<Measured> RunAsync(ILoadTarget target, Load load, int clients, TimeSpan time) => ClosedLoop.RunAsync(
        clients,
        time,
        (client, random) => load.Call(target, client, random),
        load.After is { } after ? (client, random) => after(target, client, random) : null,
        seed: ++_seed);
}
