using System.Diagnostics;
using System.Text;
using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Grains.Upgrades;
using Csmr.Hosting.Silos;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Clusters;

/// <summary>
/// A whole cluster in this process: replica silos with journals in a temporary directory, and a gateway silo, over the
/// embedded membership. Silos can be stopped, killed and started again.
/// </summary>
internal sealed class SiloCluster : IAsyncDisposable
{
    // Small, so that snapshots let whole segments go.
    private const int SegmentBytes = 4 << 20;

    private static readonly TimeSpan StartOrStopLimit = TimeSpan.FromMinutes(3);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("csmr-cluster-");
    private readonly Dictionary<string, SiloNode> _nodes = new(StringComparer.Ordinal);
    private readonly Action<ISiloBuilder>? _further;
    private readonly Func<string, IJournal, IJournal> _journal;
    private readonly Func<string, TimeProvider> _clock;

    private SiloCluster(
        Plan plan, Action<ISiloBuilder>? further, Func<string, IJournal, IJournal>? journal, Func<string, TimeProvider>? clock) =>
        (Plan, _further, _journal, _clock) = (plan, further, journal ?? ((_, own) => own), clock ?? (_ => TimeProvider.System));

    /// <summary>The plan of the silos that are started from now on.</summary>
    public Plan Plan { get; set; }

    /// <summary>Changes the settings of the silos that start from now on.</summary>
    public Func<SiloSettings, SiloSettings> Adjust { get; set; } = static settings => settings;

    /// <summary>The part in backups of the silos that are started from now on, by their names.</summary>
    public Func<string, BackupOptions> Backups { get; set; } = static _ => new();

    public EmbeddedCluster Membership { get; } = new();

    /// <summary>Enters calls at the gateway silo.</summary>
    public IInvoker Invoker => ServicesOf("gateway").GetRequiredService<IInvoker>();

    public IClusterUpgrade Upgrade => ServicesOf("gateway").GetRequiredService<IClusterUpgrade>();

    public IClusterView View => ServicesOf("gateway").GetRequiredService<IClusterView>();

    /// <summary>
    /// Starts a cluster with long time-outs. On a busy machine, the product's would send a call again now and then, or give up a leader that is
    /// only slow.
    /// </summary>
    public static Task<SiloCluster> StartAsync(
        Plan plan,
        Action<ISiloBuilder>? further = null,
        Func<string, IJournal, IJournal>? journal = null,
        Func<string, TimeProvider>? clock = null) => StartForFailoverAsync(plan, BePatient + further, journal, clock);

    /// <summary>Starts a cluster with the product's time-outs, for a test that takes silos or their answers away.</summary>
    public static async Task<SiloCluster> StartForFailoverAsync(
        Plan plan,
        Action<ISiloBuilder>? further = null,
        Func<string, IJournal, IJournal>? journal = null,
        Func<string, TimeProvider>? clock = null)
    {
        var cluster = new SiloCluster(plan, further, journal, clock);
        await cluster.StartInTurnAsync(plan.Nodes.Append("gateway"));
        await cluster.UntilReadyAsync();
        return cluster;
    }

    /// <summary>Starts a cluster with long time-outs, whose silos differ in their settings.</summary>
    public static Task<SiloCluster> StartAdjustedAsync(
        Plan plan, Func<SiloSettings, SiloSettings> adjust, Action<ISiloBuilder>? further = null) =>
        StartAdjustedForFailoverAsync(plan, adjust, BePatient + further);

    /// <summary>Starts a cluster with the product's time-outs, whose silos differ in their settings.</summary>
    public static async Task<SiloCluster> StartAdjustedForFailoverAsync(
        Plan plan, Func<SiloSettings, SiloSettings> adjust, Action<ISiloBuilder>? further)
    {
        var cluster = new SiloCluster(plan, further, journal: null, clock: null) { Adjust = adjust };
        await cluster.StartInTurnAsync(plan.Nodes.Append("gateway"));
        await cluster.UntilReadyAsync();
        return cluster;
    }

    /// <summary>Starts some of the silos, and does not wait until they serve.</summary>
    public static async Task<SiloCluster> StartSomeAsync(Plan plan, params string[] silos)
    {
        var cluster = new SiloCluster(plan, further: null, journal: null, clock: null);
        await cluster.StartInTurnAsync(silos);
        return cluster;
    }

    public string DirectoryOf(string silo) => Path.Combine(_directory.FullName, silo);

    public IServiceProvider ServicesOf(string silo) => NodeOf(silo).Host.Services;

    public SiloNode NodeOf(string silo)
    {
        lock (_nodes)
        {
            return _nodes[silo];
        }
    }

    public async Task StartSiloAsync(string name)
    {
        var node = SiloNode.Open(Adjust(SettingsOf(name)));
        lock (_nodes)
        {
            _nodes[name] = node;
        }

        await InTimeAsync(node.StartAsync(), $"silo {name} starts");
    }

    public SiloSettings SettingsOf(string name) => new()
    {
        Name = name,
        Cluster = Plan.Name,
        Plan = Plan,
        Clustering = Membership.Use,
        Directory = Plan.Nodes.Contains(name) ? DirectoryOf(name) : null,
        CheckpointDirectory = name.StartsWith("gateway", StringComparison.Ordinal) ? DirectoryOf($"{name}-checkpoints") : null,
        Logging = static logging => logging.ClearProviders().Services.AddSingleton<IHostedService, DirectoryEnd>(),
        Further = silo =>
        {
            silo.Services.AddSingleton(_clock(name));
            _further?.Invoke(silo);
        },
        Journal = own => _journal(name, own),
        SegmentBytes = SegmentBytes,
        Backups = Backups(name),
    };

    public Task StopSiloAsync(string name) => StopAsync(Forget(name));

    public Task KillSiloAsync(string name) => KillAsync(Forget(name));

    public Task UntilReadyAsync() =>
        Until.TrueAsync(() => Task.FromResult(View.IsReady), "every group has a serving leader that the gateway reaches", StateAsync);

    public async Task<InvocationReply> CallAsync(string operation, string arguments, string? key = null, int timeoutMs = 20_000, int ageMsMax = 0, string? waitWhile = null) =>
        await Invoker.InvokeAsync(new InvocationRequest
        {
            Operation = operation,
            Arguments = Encoding.UTF8.GetBytes(arguments),
            IdempotencyKey = key,
            TimeoutMs = timeoutMs,
            AgeMsMax = ageMsMax,
            WaitWhile = waitWhile,
        });

    public async Task<string> LeaderAsync(string group)
    {
        string? leader = null;
        await Until.TrueAsync(
            async () => (leader = (await View.GetGroupAsync(new GroupId(group)))?.Leader) is not null,
            $"group {group} has a leader");
        return leader!;
    }

    /// <summary>Waits until a group has a leader and every other replica follows.</summary>
    public Task UntilEveryReplicaFollowsAsync(string group) => Until.TrueAsync(
        async () => (await View.GetGroupAsync(new GroupId(group)))!.Replicas.Count(static replica => replica.Status is { Role: "leader" or "follower" }) == Plan.Nodes.Count,
        $"every replica of {group} leads or follows");

    /// <summary>Waits until so many replicas of a group have applied the same and have equal digests.</summary>
    public Task UntilEqualAsync(string group, int count) => Until.TrueAsync(
        async () =>
        {
            var status = await View.GetGroupAsync(new GroupId(group));
            var states = status!.Replicas.Where(replica => replica.Status?.Digest is not null).Select(replica => (replica.Status!.AppliedUpTo, replica.Status.Digest)).ToArray();
            return states.Length == count && states.Distinct().Count() == 1;
        },
        $"all {count} replicas of {group} have applied the same and have equal digests");

    /// <summary>Waits until the upgrade to a new level stands as wanted.</summary>
    public async Task<UpgradeStatus> UntilUpgradeAsync(Func<UpgradeStatus, bool> isSo)
    {
        var status = await Upgrade.GetStatusAsync(TestContext.Current.CancellationToken);
        await Until.TrueAsync(
            async () => isSo(status = await Upgrade.GetStatusAsync(TestContext.Current.CancellationToken)),
            "the upgrade stands as wanted",
            () => Task.FromResult($"level {status.Level}; {string.Join("; ", status.Obstacles)}"));
        return status;
    }

    public async ValueTask DisposeAsync()
    {
        // One after another: silos that leave the cluster at the same moment wait seconds for each other. The gateways go first, then a replica that hands its
        // leaderships over. Behind it there is no quorum that could take them.
        var silos = _nodes.Values.OrderBy(static silo => silo.Settings.Directory is not null).ToArray();
        var stopped = silos.Count(static silo => silo.Settings.Directory is null) + 1;
        foreach (var (index, silo) in silos.Index())
        {
            await (index < stopped ? StopAsync(silo) : KillAsync(silo));
        }

        _directory.Delete(recursive: true);
    }

    private static void BePatient(ISiloBuilder silo)
    {
        silo.Services.Configure<GatewayOptions>(static options => options.TryTimeout = TimeSpan.FromSeconds(15));
        silo.Services.Configure<GatewayOptions>(static options => options.ProbeTimeout = TimeSpan.FromSeconds(5));
        silo.Services.Configure<ReplicaOptions>(static options => (options.ElectionTicksMin, options.ElectionTicksMax) = (400, 440));
    }

    private static Task StopAsync(SiloNode node) => InTimeAsync(node.DisposeAsync().AsTask(), $"silo {node.Settings.Name} stops");

    private static Task KillAsync(SiloNode node) => InTimeAsync(node.KillAsync(), $"silo {node.Settings.Name} is killed");

    // What Orleans does has no limit of its own everywhere: a test must fail by name, not hang.
    private static async Task InTimeAsync(Task task, string what)
    {
        try
        {
            await task.WaitAsync(StartOrStopLimit);
        }
        catch (TimeoutException) when (!task.IsCompleted)
        {
            Assert.Fail($"Did not happen within {StartOrStopLimit.TotalSeconds} s: {what}.");
        }
    }

    // As the server does: silos that join at the same moment wait seconds for each other.
    private async Task StartInTurnAsync(IEnumerable<string> silos)
    {
        foreach (var silo in silos)
        {
            await StartSiloAsync(silo);
        }
    }

    // What every silo sees of every other: who does not answer whom tells where the fault is.
    private async Task<string> StateAsync()
    {
        KeyValuePair<string, SiloNode>[] nodes;
        lock (_nodes)
        {
            nodes = [.. _nodes];
        }

        return string.Join(Environment.NewLine, await Task.WhenAll(nodes.Select(static async node =>
        {
            var status = await node.Value.Host.Services.GetRequiredService<IClusterView>().GetStatusAsync();
            var silos = status.Silos.Select(static silo => silo.Status == "Active" ? silo.Name : $"{silo.Name} ({silo.Status})");
            var groups = status.Groups.Select(static group => $"{group.Id} " + string.Join(", ", group.Replicas.Select(static replica =>
                $"{replica.Node} {(replica.IsReachable ? replica.Status?.Role ?? "another" : "silent")}")));
            return $"{node.Key} sees {string.Join(' ', silos)}; {string.Join("; ", groups)}";
        })));
    }

    private SiloNode Forget(string name)
    {
        lock (_nodes)
        {
            _nodes.Remove(name, out var node);
            return node!;
        }
    }
}

/// <summary>Waits for conditions, generously, and says which one did not come about.</summary>
internal static class Until
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    public static Task TrueAsync(Func<bool> condition, string what, TimeSpan? limit = null) => TrueAsync(() => Task.FromResult(condition()), what, limit: limit);

    /// <summary>Collects garbage until a condition holds: once a second, because each collection stops the silos of all tests.</summary>
    public static async Task CollectedAsync(Func<Task<bool>> condition, string what)
    {
        await using var collections = new Timer(static _ => GC.Collect(), state: null, TimeSpan.Zero, TimeSpan.FromSeconds(1));
        await TrueAsync(condition, what);
    }

    public static async Task TrueAsync(Func<Task<bool>> condition, string what, Func<Task<string>>? state = null, TimeSpan? limit = null)
    {
        var watch = Stopwatch.StartNew();
        while (!await condition())
        {
            if (watch.Elapsed >= (limit ?? Limit))
            {
                Assert.Fail($"Did not happen within {(limit ?? Limit).TotalSeconds} s: {what}. {(state is null ? "" : await state())}");
            }

            await Task.Delay(Pause); // pause: between two looks at a condition
        }
    }
}
