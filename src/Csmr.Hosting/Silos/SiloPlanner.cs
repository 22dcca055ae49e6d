using System.Net;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Options;
using Csmr.Hosting.Postgres;
using Csmr.Hosting.Seeds;
using Orleans.Hosting;

namespace Csmr.Hosting.Silos;

/// <summary>Derives the silos of this process and their settings from the options.</summary>
internal static class SiloPlanner
{
    /// <summary>Creates the settings of the silos. If a database is used, prepares it. The caller adds seeds.</summary>
    /// <param name="options">The options.</param>
    /// <param name="plan">The plan.</param>
    /// <param name="output">Receives messages about waits.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The settings.</returns>
    /// <exception cref="StartException">The options do not fit the plan, or the database cannot be used.</exception>
    public static async Task<IReadOnlyList<SiloSettings>> MakeAsync(
        ServerOptions options, Plan plan, TextWriter output, CancellationToken cancellationToken)
    {
        CheckName(options, plan);
        options.Backups.RequireFit(plan);
        plan = AddUpkeep(options, plan);
        options = options.AdvertisedName is { } advertised ? options with { Advertised = await OwnAddress.FindAsync(advertised, cancellationToken), AdvertisedName = null } : options;
        var findZone = options is { Zone: null, ZoneService: { } service }
            ? await PodZone.OfThisProcess.ReadAsync(service, options.Advertised, output, cancellationToken)
            : () => options.Zone;
        var cluster = options.Cluster ?? plan.Name;
        CheckDepth(options, plan);
        if (options.Role == ServerRole.All)
        {
            PortReservation.RequireOwn(options.Advertised);
        }

        CheckNodes(options, cluster, plan, output);
        PortRules.RequireClosed(options);
        var clustering = await CreateClusteringAsync(options, cluster, output, cancellationToken);
        var siloNames = NameSilos(options, plan);
        return [.. siloNames.Select((name, index) => new SiloSettings
        {
            Name = name,
            Cluster = cluster,
            Plan = plan,
            Clustering = clustering,
            Logging = logging => ConsoleLogging.Configure(logging, options.LogLevel, options.LogFormat == LogFormat.Json, options.Role == ServerRole.All),
            Advertised = options.Advertised,
            SiloPort = options.SiloPort,
            GatewayPort = options.Role == ServerRole.All && plan.Nodes.Contains(name) ? 0 : options.GatewayPort ?? 0,
            UsualGatewayPort = TakesUsualPort(options) && !plan.Nodes.Contains(name) ? ServerOptions.DefaultGatewayPort : 0,
            ServesClients = PortRules.ServesClients(options),
            Directory = plan.Nodes.Contains(name) ? Path.GetFullPath(Path.Combine(options.DataDirectory, name)) : null,
            GatewayDirectory = options.Role == ServerRole.All ? Path.GetFullPath(options.DataDirectory) : null,
            CheckpointDirectory = plan.Nodes.Contains(name) && options.Role != ServerRole.Replica ? null : GetCheckpointDirectory(options),
            Retention = kept => SetRetention(kept, options),
            Backups = options.Backups.ToOptions(cluster, doesTheWork: index == siloNames.Length - 1),
            SnapshotJournalBytes = (long)options.SnapshotJournalMib << 20,
            SnapshotJournalPercent = options.SnapshotJournalPercent,
            MemoryFullPercent = options.MemoryFullPercent,
            StateOnDisk = options.StateOnDisk,
            Rest = options.Rest,
            Traces = options.Otlp is { } collector && index == siloNames.Length - 1 ? services => Telemetry.AddTraces(services, collector, options.TracePercent) : null,
            Further = options.DeadAfterSeconds is { } seconds
                ? silo => silo.ConfigureCsmrMembership(tuning => tuning.MissedProbesMax = Math.Max(1, seconds * 1000 / tuning.ProbeTimeoutMs))
                : null,
            AcceptsOlderData = options.AcceptOlderData == Toggle.On,
            FindZone = findZone,
            HasAllNodes = options.Role == ServerRole.All,
            ReplacedBuilds = options.ReplacedBuilds,
            FinishUpgradeAfter = options.FinishUpgradeHours is { } hours ? TimeSpan.FromHours(hours) : null,
            HasOrleansDashboard = options.OrleansDashboard == Toggle.On,
            WorkflowPort = plan.Nodes.Contains(name) ? null : GetWorkflowPort(options, plan),
            TlsDirectory = options.TlsDirectory,
            SiloTlsDirectory = options.SiloTlsDirectory,
            Urls = plan.Nodes.Contains(name) && options.Role != ServerRole.Replica ? null : PortRules.GetUrls(options),
        })];
    }

    public static void SetRetention(CheckpointOptions kept, ServerOptions options)
    {
        kept.KeptMax = options.CheckpointsKept;
        kept.KeptDays = options.CheckpointDays;
        kept.EraseWithin = options.EraseHours > 0 ? TimeSpan.FromHours(options.EraseHours) : null;
    }

    private static string[] NameSilos(ServerOptions options, Plan plan) => options.Role switch
    {
        ServerRole.All => [.. plan.Nodes, GatewayName(options)],
        ServerRole.Replica => [options.Name!],
        _ => [GatewayName(options)],
    };

    private static int? GetWorkflowPort(ServerOptions options, Plan plan) => options.WorkflowPort is null || plan.Workflows is not null
        ? options.WorkflowPort
        : throw new StartException(
            StartException.Usage, "--workflow-port needs workflows. Add a service to the manifest: 'workflows: {machine: workflow}'");

    private static Plan AddUpkeep(ServerOptions options, Plan plan) => plan with
    {
        Balance = plan.Balance ?? (options.Balance == Toggle.On ? BalanceSettings.For(plan) : null),
        Verify = plan.Verify
            ?? (options.VerifyMinutes > 0 ? new VerifySettings { Period = TimeSpan.FromMinutes(options.VerifyMinutes) } : null),
    };

    /// <summary>Creates the settings with which a silo uses the seeds.</summary>
    /// <exception cref="StartException">The other servers could not reach this seed.</exception>
    public static SeedSettings MakeSeeds(ServerOptions options, SeedList seeds, SiloSettings silo, ServerLog log)
    {
        var listening = PortReservation.GetListeningAddress(silo.Advertised);
        if (IPAddress.IsLoopback(listening) && IPAddress.TryParse(seeds.Find(silo.Name)?.Host, out var listed) && !listed.Equals(listening))
        {
            throw new StartException(
                StartException.Usage, $"--seeds has {silo.Name} at {listed}, but it listens only on {listening}. Set --advertise {listed}");
        }

        return new SeedSettings(silo.Cluster, silo.Name, seeds, Path.GetFullPath(Path.Combine(options.DataDirectory, silo.Name, "seeds")))
        {
            Listening = listening,
            TlsDirectory = options.SiloTlsDirectory,
            StartLimit = TimeSpan.FromSeconds(options.StartupSeconds),
            Inform = text => log.Information.WriteLine(text),
            Warn = text => log.Warnings.WriteLine(text),
        };
    }

    private static bool TakesUsualPort(ServerOptions options) =>
        options is { Role: ServerRole.All, GatewayPort: null } && !HasUrlAt(options, ServerOptions.DefaultGatewayPort)
        && (!options.IsInApplication || PortRules.ServesClients(options));

    private static bool HasUrlAt(ServerOptions options, int port) =>
        PortRules.GetUrls(options)?.Split(';', StringSplitOptions.RemoveEmptyEntries)
            .Any(url => Addresses.GetEndpoint(url).Port == port) == true;

    private static string? GetCheckpointDirectory(ServerOptions options) =>
        options.Checkpoints is { } directory ? Path.GetFullPath(directory)
        : options.Role == ServerRole.All ? Path.GetFullPath(Path.Combine(options.DataDirectory, "checkpoints"))
        : null;

    // The number of gateways can change. Each one needs a unique name, because silos with the same name replace each other.
    private static string GatewayName(ServerOptions options) =>
        options.Name ?? (options.Role == ServerRole.All ? "gateway" : $"gateway-{Dns.GetHostName()}-{Environment.ProcessId}");

    private static void CheckName(ServerOptions options, Plan plan)
    {
        var isNode = options.Name is { } name && plan.Nodes.Contains(name);
        if (options.Role == ServerRole.Replica && !isNode)
        {
            throw new StartException(StartException.Usage, $"--name {options.Name} is no node of the manifest. Its nodes are {string.Join(", ", plan.Nodes)}");
        }

        if (options.Role == ServerRole.Gateway && isNode)
        {
            throw new StartException(StartException.Usage, $"--name {options.Name} is the name of a replica node in the manifest. Give the gateway another name");
        }
    }

    // With such a directory, a silo would start without its data.
    private static void CheckDepth(ServerOptions options, Plan plan)
    {
        var data = Path.GetFullPath(options.DataDirectory);
        if (options.Role != ServerRole.Gateway && GroupPropertiesFile.IsDataDirectory(data) && !plan.Nodes.Any(node => GroupPropertiesFile.IsDataDirectory(Path.Combine(data, node))))
        {
            throw new StartException(
                StartException.Usage, $"--data {options.DataDirectory} is itself the data directory of a server. Use its parent directory: {Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(data))}");
        }
    }

    /// <summary>
    /// Finds renamed nodes by their folders. If the manifest contains none of the nodes that have data of a group here, the group would
    /// start again without data.
    /// </summary>
    private static void CheckNodes(ServerOptions options, string cluster, Plan plan, TextWriter output)
    {
        var data = options.DataDirectory;
        var isNew = options.Role == ServerRole.Replica && !GroupPropertiesFile.IsDataDirectory(Path.Combine(data, options.Name!));
        if (options.Role != ServerRole.All && !isNew)
        {
            return;
        }

        var kept = (Directory.Exists(data) ? Directory.GetDirectories(data) : [])
            .Where(directory => GroupPropertiesFile.BelongsTo(directory, cluster))
            .ToDictionary(
                static directory => Path.GetFileName(directory),
                static directory => new GroupPropertiesFile(directory).ListShards().Select(static one => one.Group.Name).Distinct(),
                StringComparer.Ordinal);
        foreach (var group in plan.Groups.Where(static group => group.Durability != Durability.Memory))
        {
            var nodes = kept.Where(node => node.Value.Contains(group.Id.Name)).Select(static node => node.Key).Order(StringComparer.Ordinal).ToArray();
            if (nodes.Length > 0 && !nodes.Any(plan.Nodes.Contains))
            {
                throw new StartException(
                    StartException.Usage,
                    $"group '{group.Id}' has its data on {string.Join(", ", nodes)} in {data}, but the manifest contains none of these nodes. The group would start again without data. " +
                    "List the old nodes under 'nodes', or use another directory with --data");
            }
        }

        foreach (var node in kept.Keys.Except(plan.Nodes).Order(StringComparer.Ordinal))
        {
            output.WriteLine($"node '{node}' has data in {data}, but is not in the manifest. Its replicas do not run");
        }
    }

    private static async Task<Action<ISiloBuilder>> CreateClusteringAsync(
        ServerOptions options, string cluster, TextWriter output, CancellationToken cancellationToken)
    {
        if (options.Clustering == ClusteringKind.Embedded)
        {
            return new EmbeddedCluster().Use;
        }

        if (options.Clustering == ClusteringKind.Seeds)
        {
            return static _ => { };
        }

        return await PostgresMembership.PrepareAsync(
            options.Postgres!, cluster, TimeSpan.FromSeconds(options.StartupSeconds), output, cancellationToken);
    }
}
