using Csmr.Client.Hosting;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration;
using Csmr.Grains.Administration.Backups;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Administration.Erasing;
using Csmr.Grains.Administration.Moves;
using Csmr.Grains.Administration.Removing;
using Csmr.Grains.Administration.Resets;
using Csmr.Grains.Administration.Upgrades;
using Csmr.Grains.Administration.Upkeep;
using Csmr.Grains.Calls;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting.Compatibility;
using Csmr.Grains.Moves;
using Csmr.Grains.Replicas;
using Csmr.Grains.Replicas.Builds;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Grains.Silos.Relays;
using Csmr.Grains.Upgrades;
using Csmr.Grains.Upkeep;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Runtime.GrainDirectory;
using Orleans.Runtime.Hosting;

namespace Csmr.Grains.Hosting;

/// <summary>Adds CSMR to a silo.</summary>
public static class CsmrSiloBuilderExtensions
{
    // An unreachable silo would fill the log with messages and stack traces of these. GrainMeter counts the failures instead.
    private static readonly string[] NoisyCategories = ["Orleans.Messaging", "Orleans.Runtime.CallbackData", "Polly"];

    /// <summary>
    /// Runs the replicas that the plan places on this silo. The silo also takes calls, like a gateway.
    /// </summary>
    /// <param name="silo">The silo's builder.</param>
    /// <param name="ports">The plan, the journals and the snapshots.</param>
    /// <param name="configure">Changes the options.</param>
    public static ISiloBuilder AddCsmrReplicas(this ISiloBuilder silo, ReplicaPorts ports, Action<ReplicaOptions>? configure = null)
    {
        silo.AddCsmrGateway(ports.Plan);
        silo.Services.AddSingleton(ports);
        silo.Services.AddSingleton(_ => ports.Level is null ? new SiloLevelInMemory() : ports.Level() ?? throw new InvalidOperationException(
            "The stored level of the server is not there yet. Open the journal before any service is used."));
        silo.Services.AddSingleton<AgreedLevels>();
        silo.Services.AddSingleton<UpgradeCountdown>();
        silo.Services.AddHostedService<UpgradeLoop>();
        AddUpkeep(silo.Services, ports.Plan);
        silo.Services.AddSingleton<LocalReplicas>();
        silo.Services.AddSingleton<LocalStorage>();
        silo.Services.AddSingleton<ReplicaReports>();
        silo.Services.AddSingleton<ReplicaServices>();
        silo.Services.AddSingleton<FormationMonitor>();
        silo.Services.AddHostedService<FormedGroupsLoop>();
        silo.Services.AddHostedService<ParkingLoop>();
        silo.Services.AddHostedService<MemoryLoop>();
        silo.Services.AddHostedService<DiskLoop>();
        silo.Services.AddSingleton<ICompositeLanguage, CompositeLanguage>();
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, StaleDiskCheck>();
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, ReplicaLifecycle>();
        silo.Services.AddOptions<ReplicaOptions>().Configure(options => configure?.Invoke(options)).PostConfigure(options => options.SlowDown(ports.Plan.Groups.Count)).ValidateOnStart();
        silo.Services.AddSingleton<IValidateOptions<ReplicaOptions>, ReplicaOptionsValidator>();
        return silo;
    }

    /// <summary>Lets the silo take calls of the plan's operations. Registers an <see cref="IInvoker"/>, an <see cref="IClusterView"/> and an <see cref="IClusterAdmin"/>.</summary>
    public static ISiloBuilder AddCsmrGateway(this ISiloBuilder silo, Plan plan, Action<GatewayOptions>? configure = null)
    {
        AddPinning(silo);
        AddQuietLogs(silo);
        var services = silo.Services;
        services.TryAddSingleton(plan);
        services.TryAddSingleton(ProtocolVersion.OfThisProgram);
        services.TryAddSingleton<ISiloLevel, SiloLevelInMemory>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, NameCheck>());
        services.TryAddSingleton(static provider =>
            new AssumedGroups(provider.GetRequiredService<Plan>(), provider.GetRequiredService<ILocalSiloDetails>().Name));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, Handshake>());
        services.AddOptions<SiloConnectionOptions>().PostConfigure<TimeProvider>(static (connections, clock) =>
            connections.ConfigureGatewayInboundConnection(clients => clients.Use(next => RefusedClients.WaitForAnswer(next, clock))));
        services.TryAddSingleton<ClientDrain>();
        services.AddOptions<SiloConnectionOptions>().PostConfigure<ClientDrain>(static (connections, drain) =>
            connections.ConfigureGatewayInboundConnection(clients => clients.Use(drain.Watch)));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, ClientDrain>(static provider => provider.GetRequiredService<ClientDrain>()));
        services.AddOptions<GatewayOptions>().Configure(options => configure?.Invoke(options)).ValidateOnStart();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<GatewayOptions>, GatewayOptionsValidator>());
        services.TryAddSingleton<Ticker>();
        services.TryAddSingleton<GroupClient>();
        services.TryAddSingleton<KnownLocations>();
        services.TryAddSingleton<ClientWaits>();
        services.TryAddSingleton<GatewayStart>();
        services.TryAddSingleton<CallRunner>();
        services.TryAddSingleton<IMessageCalls, MessageCalls>();
        services.TryAddSingleton<IClusterMessages, ClusterMessages>();
        services.TryAddSingleton<IClusterRows, ClusterRows>();
        services.TryAddSingleton<IWorkflowHost, WorkflowHost>();
        services.TryAddSingleton<IInvoker>(static provider => provider.GetRequiredService<CallRunner>());
        services.TryAddSingleton<IServiceReader>(static provider => provider.GetRequiredService<CallRunner>());
        services.TryAddSingleton<IClusterAdmin, ClusterAdmin>();
        services.TryAddSingleton<ClusterSilos>();
        services.TryAddSingleton<JobList>();
        AddCopiesOfData(services);
        services.TryAddSingleton<IKeyMoves, KeyMover>();
        services.TryAddSingleton<MoveNotices>();
        services.TryAddSingleton<Verifier>();
        services.TryAddSingleton<GroupResetter>();
        services.TryAddSingleton<IRemovalGrain, RemovalGrain>();
        services.TryAddSingleton<RemovedServices>();
        services.TryAddSingleton<RemovedShards>();
        services.TryAddSingleton<IClusterUpkeep, ClusterUpkeep>();
        services.TryAddSingleton<GroupDigests>();
        services.TryAddSingleton<ClusterUpgrade>();
        services.TryAddSingleton<IClusterUpgrade>(static provider => provider.GetRequiredService<ClusterUpgrade>());
        services.TryAddSingleton<ClusterEvents>();
        services.TryAddSingleton<IHistoryGrain, HistoryGrain>();
        services.TryAddSingleton<IClusterHistory, ClusterHistory>();
        services.TryAddSingleton<ClusterView>();
        services.TryAddSingleton<IClusterView>(static provider => provider.GetRequiredService<ClusterView>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<Microsoft.Extensions.Hosting.IHostedService, ClusterLoop>());
        services.AddHostedService<QueueLoop>();
        services.AddHostedService<ProjectionLoop>();
        services.AddHostedService<LinkLoop>();
        services.TryAddSingleton<StopReason>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<Microsoft.Extensions.Hosting.IHostedService, NameWatcher>());
        return silo;
    }

    /// <summary>Lets a silo make backups, or wait for the restore of a new cluster.</summary>
    public static ISiloBuilder AddCsmrBackups(this ISiloBuilder silo, BackupOptions options)
    {
        silo.Services.Replace(ServiceDescriptor.Singleton(options));
        if (options.Target is not null)
        {
            silo.Services.AddHostedService<BackupLoop>();
        }

        if (options.AwaitsRestore)
        {
            silo.Services.AddHostedService<RestoreLoop>();
        }

        return silo;
    }

    /// <summary>Changes how fast Orleans notices dead silos.</summary>
    public static ISiloBuilder ConfigureCsmrMembership(this ISiloBuilder silo, Action<MembershipTuning> configure)
    {
        silo.Services.Configure(configure);
        return silo;
    }

    // Without these settings no timer runs. The balancer still tells what it would do.
    private static void AddUpkeep(IServiceCollection services, Plan plan)
    {
        services.AddSingleton<DrainedNodes>().AddSingleton<ClusterObserver>().AddSingleton<BalanceActions>().AddSingleton<BalanceLoop>();
        if (plan.Balance is not null)
        {
            services.AddHostedService(static provider => provider.GetRequiredService<BalanceLoop>());
        }

        if (plan.Balance is not null || plan.Verify is not null)
        {
            services.AddHostedService<VerifyLoop>();
        }
    }

    private static void AddPinning(ISiloBuilder silo)
    {
        var services = silo.Services;
        if (services.Any(static service => service.ServiceType == typeof(SiloMap)))
        {
            return;
        }

        services.AddKeyedSingleton<TimeProvider, SteadyClock>(TimeProviderNames.Membership);
        services.AddKeyedSingleton<TimeProvider, SteadyClock>(TimeProviderNames.SystemTimers);
        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton<SiloMap>();
        services.AddSingleton<RelayFilter>();
        services.AddSingleton<IOutgoingGrainCallFilter>(static provider => provider.GetRequiredService<RelayFilter>());
        services.AddSingleton<IOutgoingGrainCallFilter, PeerMessageCounter>();
        services.AddSingleton<SiloConnections>();
        services.AddOptions<SiloConnectionOptions>().Configure<SiloConnections>(static (options, connections) =>
            options.ConfigureSiloOutboundConnection(builder => builder.Use(connections.Track)));
        services.TryAddSingleton<StopReason>();
        services.AddSingleton<LoopContext>();
        services.AddSingleton<IFatalErrorHandler, FatalErrorStop>();
        services.AddSingleton<IGrainDirectoryCache, PinnedCache>();
        silo.AddPlacementDirector<PinnedStrategy, PinnedDirector>();
        silo.AddGrainDirectory(PinnedDirectory.Name, static (provider, _) => new PinnedDirectory(provider.GetRequiredService<SiloMap>()));
        services.AddOptions<MembershipTuning>().ValidateOnStart();
        services.AddSingleton<IValidateOptions<MembershipTuning>, MembershipTuningValidator>();
        services.AddOptions<ClusterMembershipOptions>()
            .Configure<IOptions<MembershipTuning>>(static (options, tuning) => tuning.Value.Apply(options));
    }

    private static void AddQuietLogs(ISiloBuilder silo) => silo.Services.AddLogging(static logging =>
    {
        foreach (var category in NoisyCategories)
        {
            logging.AddFilter(category, LogLevel.None);
        }
    });

    private static void AddCopiesOfData(IServiceCollection services)
    {
        services.TryAddSingleton<CheckpointService>();
        services.TryAddSingleton<IStateScan, StateScan>();
        services.TryAddSingleton<ICheckpoints>(static provider => provider.GetRequiredService<CheckpointService>());
        services.TryAddSingleton<ICheckpointGrain, CheckpointGrain>();
        services.TryAddSingleton<IClusterCheckpoints, ClusterCheckpoints>();
        services.TryAddSingleton(new BackupOptions());
        services.TryAddSingleton<RestoreGate>();
        services.TryAddSingleton<ClusterIdentity>();
        services.TryAddSingleton<BackupMaker>();
        services.TryAddSingleton<IBackupGrain, BackupGrain>();
        services.TryAddSingleton<ClusterBackups>();
        services.TryAddSingleton<IClusterBackups>(static provider => provider.GetRequiredService<ClusterBackups>());
        services.TryAddSingleton<IErasureGrain, ErasureGrain>();
        services.TryAddSingleton<ClusterErasure>();
        services.TryAddSingleton<IClusterErasure>(static provider => provider.GetRequiredService<ClusterErasure>());
        services.TryAddSingleton<IEntityDeletion, EntityDeletion>();
        services.AddHostedService<EraseLoop>();
    }
}
