using System.Diagnostics;
using System.Globalization;
using Csmr.Load.Compare.Books;
using Csmr.Load.Compare.Bulk;
using Csmr.Load.Compare.Large;
using Csmr.Load.Compare.Research;
using Csmr.Load.Compare.Small;
using Csmr.Load.Compare.Systems;
using Csmr.Load.Compare.Transfers;
using Csmr.Load.Storage;
using Csmr.Load.Upkeep;

namespace Csmr.Load.Compare;

/// <summary>The parts of the comparison, each with its systems.</summary>
public sealed class Comparison
{
    // A round of the part research takes some seven minutes.
    private const int ResearchPairsMax = 3;

    private readonly Contest _contest;
    private readonly Results _results;
    private readonly Action<string> _log;
    private readonly CancellationToken _cancellation;

    private Comparison(Contest contest, Results results, Action<string> log, CancellationToken cancellation) =>
        (_contest, _results, _log, _cancellation) = (contest, results, log, cancellation);

    /// <summary>The parts that a quick look leaves out.</summary>
    public static IReadOnlyList<string> LongParts { get; } =
        [
            "entities", "operations", "transfers", BookFigures.Part, "indexes", "large", BulkFigures.Part, "workflows", "composite",
            .. SmallMachines.Parts, "research", .. UpkeepFigures.Parts,
        ];

    /// <summary>The parts.</summary>
    public static IReadOnlyList<string> Parts { get; } =
        ["http", "native", "atomic", "redis", "rabbitmq", "orleans", "sizes", .. OwnComparison.Parts, .. LongParts];

    /// <summary>Measures, and writes the results after each part.</summary>
    /// <param name="options">How.</param>
    /// <param name="parts">What.</param>
    /// <param name="folder">Where the results go.</param>
    /// <param name="log">Is told what is done.</param>
    /// <param name="cancellation">Ends it.</param>
    /// <returns>Whether every part was measured to its end. What was measured of one that was not is kept, and says so.</returns>
    public static async Task<bool> RunAsync(ContestOptions options, IReadOnlyList<string> parts, string folder, Action<string> log, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(parts);
        ArgumentNullException.ThrowIfNull(log);
        var file = Path.Combine(folder, "results.json");
        var results = Results.Read(file);
        results.Cells.RemoveAll(cell => parts.Contains(cell.Section));
        results.Figures.RemoveAll(figure => parts.Contains(figure.Section));
        var machine = await Machine.FindAsync();
        var watch = Stopwatch.StartNew();
        var isWhole = true;
        foreach (var part in parts)
        {
            var own = part switch
            {
                "research" => options with { Pairs = Math.Min(options.Pairs, ResearchPairsMax) },
                "large" => LargeFigures.Adapt(options),
                _ => options,
            };
            var comparison = new Comparison(new Contest(own, machine, results, log), results, log, cancellation);
            var before = Machine.LoadAverage;
            var begun = watch.Elapsed;
            var end = "";
            try
            {
                await comparison.MeasureAsync(part);
            }
            catch (Exception cause) when (cause is not OperationCanceledException)
            {
                // Whatever it is that one of the systems does: the other parts have others.
                (isWhole, end) = (false, $"; **not finished**: {cause.Message.ReplaceLineEndings(" ")}");
                log($"{part} is not finished: {cause}");
            }

            var hasRounds = part is "sizes" or "composite" or "research" || results.Cells.Exists(cell => cell.Section == part);
            var rounds = hasRounds ? FormattableString.Invariant($", {own.Pairs} rounds of {own.Time.TotalSeconds:0.##} s") : "";
            results.Conditions[part] = string.Create(
                CultureInfo.InvariantCulture,
                $"{DateTime.UtcNow:yyyy-MM-dd HH:mm} UTC, {(watch.Elapsed - begun).TotalMinutes:F1} minutes{rounds}; load average {before} before, {Machine.LoadAverage} after{end}");
            results.Write(file);
            Report.Write(results, folder);
        }

        return isWhole;
    }

    private Task MeasureAsync(string part) => part switch
    {
        "http" => HttpAsync(),
        "native" => NativeAsync(),
        "atomic" => AtomicAsync(),
        "redis" => RedisAsync(),
        "rabbitmq" => RabbitAsync(),
        "orleans" => OrleansAsync(),
        "sizes" => Sizes.MeasureAsync(_contest.Options, _results, _log, _cancellation),
        "operations" => new OperationFigures(_contest, _results, _log, _cancellation).MeasureAsync(),
        "transfers" => new TransferFigures(_contest, _results, _log, _cancellation).MeasureAsync(),
        BookFigures.Part => new BookFigures(_contest, _results, _log, _cancellation).MeasureAsync(),
        "entities" => new EntityFigures(_contest, _results, _log, _cancellation).MeasureAsync(),
        "indexes" => new IndexFigures(_contest, _results, _log, _cancellation).MeasureAsync(),
        "large" => new LargeFigures(_contest, _results, _log, _cancellation).MeasureAsync(),
        BulkFigures.Part => new BulkFigures(_contest.Options, _results, _log, _cancellation).MeasureAsync(),
        "workflows" => new WorkflowFigures(_contest, _results, _log, _cancellation).MeasureAsync(),
        "composite" => CompositeFigures.MeasureAsync(_contest.Options, _results, _log, _cancellation),
        "research" => new ResearchFigures(_contest.Options, _results, _log, _cancellation).MeasureAsync(),
        _ when SmallMachines.Parts.Contains(part) => new SmallMachines(_results, _log).MeasureAsync(part),
        _ when UpkeepFigures.Parts.Contains(part) => UpkeepFigures.MeasureAsync(part, _results, _log),
        _ => new OwnComparison(_contest, _results, _log, _cancellation).MeasureAsync(part),
    };

    private async Task HttpAsync()
    {
        await using var csmr = await CsmrSystem.StartAsync(CsmrSystem.Plain, _log, cancellationToken: _cancellation);
        await using var etcd = await EtcdSystem.StartAsync();
        _results.Conditions[EtcdCluster.VersionCondition] = await EtcdCluster.VersionAsync();
        await using var raft = await ServedSystem.RaftAsync();
        await using var echo = await ServedSystem.EchoAsync();
        await using var limit = await ServedSystem.ReplicatedAsync();
        await using var ours = new CsmrHttp(csmr.Url);
        await using var theirs = new EtcdHttp(etcd.Urls);
        await using var replicas = new CsmrHttp(raft.Url, raft.Name);
        await using var bare = new CsmrHttp(echo.Url, SideResult.Limit + echo.Name);
        await using var least = new CsmrHttp(limit.Url, SideResult.Limit + limit.Name);
        Side[] both = [new Side(ours, csmr), new Side(theirs, etcd)];
        await PrepareAsync(both, Loads.Put, Loads.Get, Loads.Lock);
        Side[] stores = [new Side(replicas, raft), new Side(least, limit)];
        await PrepareAsync(stores, Loads.Put, Loads.Get);
        await PrepareAsync([new Side(bare, echo)], Loads.Put);
        await _contest.MeasureAsync("http", Loads.Put, [.. both, .. stores, new Side(bare, echo)]);
        await _contest.MeasureAsync("http", Loads.Get, [.. both, .. stores]);
        await _contest.MeasureAsync("http", Loads.YcsbA, both);
        await _contest.MeasureAsync("http", Loads.YcsbB, both);
        await _contest.MeasureAsync("http", Loads.Lock, both);
        await _contest.MeasureAsync("http", Loads.PassedLock, both);
    }

    private async Task NativeAsync()
    {
        await using var csmr = await CsmrSystem.StartAsync(CsmrSystem.Plain, _log, cancellationToken: _cancellation);
        await using var etcd = await EtcdSystem.StartAsync();
        await using var keeper = ZooKeeperSystem.WhyNot is null ? await ZooKeeperSystem.StartAsync() : null;
        await using var silos = await TwoSilos.StartAsync();
        await using var disk = new RawDisk();
        await using var ours = new CsmrOrleans(await csmr.ConnectToLeaderAsync("store"), "CSMR");
        await using var theirs = new EtcdGrpc("etcd", etcd.Urls);
        await using var nodes = keeper is null ? null : new ZooKeeperTarget(keeper.LeaderPort);
        await using var bare = new PutTarget("Orleans call between two silos", silos.CallAsync);
        await using var raw = new PutTarget("fdatasync of one sector", disk.WriteAsync);
        Side[] both = [new Side(ours, csmr), new Side(theirs, etcd)];
        Side[] all = keeper is null ? both : [.. both, new Side(nodes!, keeper)];
        _results.Conditions["versions"] = $"{string.Join(", ", all.Select(static side => side.System.Name))}, .NET {Environment.Version}, {Environment.ProcessorCount} processors";
        await PrepareAsync(all, Loads.Put, Loads.Get, Loads.Lock);
        await PrepareAsync([new Side(bare, silos)], Loads.Put);
        foreach (var clients in _contest.Options.Clients)
        {
            Side[] limits = clients == 1 ? [new Side(bare, silos), new Side(raw, disk)] : [new Side(bare, silos)];
            await _contest.MeasureAsync("native", Loads.Put, clients, [.. all, .. limits]);
        }

        await _contest.MeasureAsync("native", Loads.Get, all);
        await _contest.MeasureAsync("native", Loads.YcsbA, both);
        await _contest.MeasureAsync("native", Loads.YcsbB, both);
        await _contest.MeasureAsync("native", Loads.Lock, all);
        await _contest.MeasureAsync("native", Loads.PassedLock, both);
    }

    /// <summary>Several writes at one moment. etcd has one group; CSMR has the keys in one group, as it has, and in two, which it alone can.</summary>
    private async Task AtomicAsync()
    {
        await using var csmr = await CsmrSystem.StartAsync(CsmrSystem.Pairs, _log, cancellationToken: _cancellation);
        await using var etcd = await EtcdSystem.StartAsync();
        await using var near = new CsmrHttp(csmr.Url, "CSMR", pair: "put-near-pair");
        await using var far = new CsmrHttp(csmr.Url, "CSMR, two groups");
        await using var theirs = new EtcdHttp(etcd.Urls);
        Side[] all = [new Side(near, csmr), new Side(far, csmr), new Side(theirs, etcd)];
        await PrepareAsync(all, Loads.Pair);
        await _contest.MeasureAsync("atomic", Loads.Pair, all);
    }

    private async Task RedisAsync()
    {
        await using var csmr = await CsmrSystem.StartAsync(CsmrSystem.Plain, _log, cancellationToken: _cancellation);
        await using var redis = new RedisSystem();
        await redis.StartAsync(_cancellation);
        await using var ours = new CsmrOrleans(await csmr.ConnectToLeaderAsync("store"), "CSMR");
        await CompareAsync("redis", [new Side(ours, csmr), new Side(redis, redis)], Loads.Put, Loads.Get, Loads.Lock);
    }

    private async Task RabbitAsync()
    {
        await using var csmr = await CsmrSystem.StartAsync(CsmrSystem.Queue, _log, cancellationToken: _cancellation);
        await using var rabbit = new RabbitSystem();
        await rabbit.StartAsync(_cancellation);
        await using var ours = new CsmrOrleans(await csmr.ConnectToLeaderAsync("api"), "CSMR");
        await CompareAsync("rabbitmq", [new Side(ours, csmr), new Side(rabbit, rabbit)], Loads.Job);
    }

    private async Task OrleansAsync()
    {
        await using var csmr = await GrainSystem.WithCsmrAsync(_log, _cancellation);
        await using var redis = await GrainSystem.WithRedisAsync(_cancellation);
        await using var postgres = await GrainSystem.WithPostgresAsync(_cancellation);
        Side[] sides = [new(csmr, csmr), new(redis, redis), new(postgres, postgres)];
        Load[] loads = [Loads.GrainWrite, Loads.GrainRead];
        await PrepareAsync(sides, loads);
        foreach (var load in loads)
        {
            foreach (var grains in _contest.Options.Clients.Where(static count => count <= GrainSystem.GrainsMax))
            {
                await _contest.MeasureAsync("orleans", load, grains, sides);
            }
        }
    }

    private async Task CompareAsync(string section, IReadOnlyList<Side> sides, params IReadOnlyList<Load> loads)
    {
        await PrepareAsync(sides, loads);
        foreach (var load in loads)
        {
            await _contest.MeasureAsync(section, load, sides);
        }
    }

    private async Task PrepareAsync(IReadOnlyList<Side> sides, params IReadOnlyList<Load> loads)
    {
        foreach (var side in sides)
        {
            await _contest.PatientlyAsync(side, async () =>
            {
                await _contest.PrepareAsync(side.Target, loads);
                return true;
            });
        }
    }
}
