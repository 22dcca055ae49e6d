using Csmr.Composition.Plans;
using Csmr.Grains.Hosting.Compatibility;
using Csmr.Hosting.Options;
using Csmr.Hosting.Plans;
using Csmr.Hosting.Seeds;
using Csmr.Hosting.Silos;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.Hosting;

/// <summary>The server from its start to its stop, whether it owns the process or runs in an application.</summary>
/// <remarks>The server that ships with CSMR has no program.</remarks>
internal sealed class ServerRun(ServerOptions options, UserProgram? program, ServerLog log) : IAsyncDisposable
{
    // Each node can correct the groups once.
    private const int StartsMax = 4;

    private SeedMembership? _seeds;
    private SiloSet? _silos;
    private CertificateExpiry? _expiry;
    private bool _isDrained;

    /// <summary>Adds to the settings of each silo what the owner of the server needs.</summary>
    public required Func<SiloSettings, SiloSettings> Adjust { get; init; }

    /// <summary>The time that the owner may take between the drain and the stop.</summary>
    public TimeSpan OwnStopLimit { get; init; }

    /// <inheritdoc cref="SiloSet.EndProcess"/>
    public Action<int> EndProcess { get; init; } = SiloSet.ExitNow;

    /// <summary>Whether the first lines have commands to try.</summary>
    public bool GivesExamples { get; init; }

    public SiloSet Silos => _silos ?? throw new InvalidOperationException("The server has not started.");

    private TimeSpan DrainLimit => TimeSpan.FromSeconds(options.DrainSeconds);

    /// <summary>Starts the server. Without a manifest, it begins again if the cluster has its classes in other groups.</summary>
    public async Task StartAsync(CancellationToken stop)
    {
        var learned = new Dictionary<string, string>();
        for (var start = 1; ; start++)
        {
            try
            {
                await StartOnceAsync(new ClassGroups(options, learned), stop);
                return;
            }
            catch (Exception cause) when (start < StartsMax && FindGroups(cause) is { } groups)
            {
                learned = groups.UnionBy(learned, static one => one.Key).ToDictionary();
                await UndoStartAsync(groups);
            }
        }
    }

    /// <summary>Prepares a normal stop.</summary>
    public async Task DrainAsync()
    {
        await Drain.RunAsync(Silos, DrainLimit, log.Information);
        _seeds?.BeginStop();
        await log.Information.WriteLineAsync("Stopping ...");
        _isDrained = true;
    }

    public async ValueTask DisposeAsync()
    {
        await using var seeds = _seeds;
        seeds?.BeginStop(); // a stop after a failure has no drain
        _expiry?.Dispose();
        if (_silos is not null)
        {
            await _silos.DisposeAsync();
        }

        if (seeds is not null && _isDrained)
        {
            await seeds.LeaveAsync();
        }
    }

    private static IReadOnlyDictionary<string, string>? FindGroups(Exception cause) =>
        (StartFailures.Explain(cause).InnerException as IncompatibleSiloException)?.Groups;

    private async Task UndoStartAsync(IReadOnlyDictionary<string, string> groups)
    {
        var places = groups.Select(static one => $"{one.Key} in '{one.Value}'").Order(StringComparer.Ordinal);
        await log.Information.WriteLineAsync($"The cluster has {string.Join(", ", places)}. Starting again with these groups.");
        await DisposeAsync();
        _silos = null;
        _seeds = null;
    }

    private async Task StartOnceAsync(ClassGroups classes, CancellationToken stop)
    {
        var data = options.Role == ServerRole.Gateway ? null : options.DataDirectory;
        var plan = PlanReader.Read(options.Manifest, log.Warnings, program, data, hasAllNodes: options.Role == ServerRole.All, classes);
        await WriteBuildsAsync(plan);
        if (program is null && options.Role != ServerRole.Replica)
        {
            IdleHandlers.Warn(plan, log.Warnings);
        }

        SiloSettings[] planned = [.. (await SiloPlanner.MakeAsync(options, plan, log.Warnings, stop)).Select(Adjust)];
        if (options.Seeds is not null)
        {
            _seeds = new SeedMembership(SiloPlanner.MakeSeeds(options, options.Seeds, planned[0], log));
            await _seeds.StartAsync(stop);
            planned = [planned[0] with { Clustering = _seeds.Use }];
        }

        _silos = new SiloSet(planned)
        {
            DrainLimit = DrainLimit + OwnStopLimit,
            EndProcess = EndProcess,
            Fail = log.Fail,
            Failed = _seeds?.Failed,
            CannotSignOff = _seeds?.GivenUp ?? CancellationToken.None,
        };
        await _silos.StartAsync(stop);
        await StartupMessage.WriteAsync(options, planned[0].Plan, _silos, GivesExamples, log.Information, stop);
        log.Run();
        _expiry = new CertificateExpiry(options, log.Warnings.WriteLine, TimeProvider.System);
    }

    // Before the replicas start: an earlier build may crash the process, and the operator then needs its id.
    private async Task WriteBuildsAsync(Plan plan)
    {
        var machines = plan.Groups.Where(static group => group.Build is not null)
            .SelectMany(static group => group.Shards, static (group, shard) => (group.Build, shard.Machine)).Distinct().ToArray();
        foreach (var build in machines.GroupBy(static one => one.Build, static one => one.Machine))
        {
            var names = string.Join(", ", build.Select(static machine => machine.Definition.Name));
            var texts = build.Select(static machine => Build.Find(machine)!.TextOrder).OfType<string>().FirstOrDefault() is { } order
                ? $" It compares texts in the order '{order}'."
                : "";
            await log.Information.WriteLineAsync($"Build {build.Key} has {names}.{texts}");
        }

        // Only there do the replicas share a process.
        var comparer = options.Role == ServerRole.All ? new AnswerComparer(log.Warnings.WriteLine) : null;
        foreach (var entity in machines.Select(static one => one.Machine).OfType<EntityType>())
        {
            entity.Comparer = comparer;
        }
    }
}
