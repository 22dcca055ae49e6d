using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Grains.Hosting;
using Csmr.Grains.Silos;
using Csmr.Grains.Upgrades;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Server.Options;
using Csmr.Storage;
using Csmr.Storage.Checkpoints;
using Csmr.Storage.Recovery;
using Csmr.Storage.Snapshots;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Dashboard;
using Orleans.Hosting;

namespace Csmr.Server.Hosting;

/// <summary>
/// A silo of this process, with its journal and its REST interface. The journal is opened, and its directory locked, before the silo joins the
/// cluster.
/// </summary>
internal sealed partial class SiloNode : IAsyncDisposable
{
    private const string DashboardPath = "/orleans";

    // Orleans allocates the whole cache of grain addresses at once. With its default of 1,000,000 entries, that is 18 MiB for each silo. The addresses of
    // replicas are computed and need no cache (PinnedDirectory).
    private const int CachedAddressesMax = 4096;

    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(20);

    private readonly SegmentedJournal? _journal;
    private readonly SnapshotStore? _snapshots;
    private readonly GroupPropertiesFile? _terms;
    private readonly DiskHistory? _history;
    private readonly MemoryJournal _memory = new();
    private readonly SnapshotStore _memorySnapshots;
    private readonly CheckpointStore? _checkpoints;
    private readonly List<Socket> _heldPorts = [];
    private readonly ConcurrentDictionary<GroupId, bool> _stopped = new();
    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private SiloNode(SiloSettings settings)
    {
        Settings = settings with { SiloPort = ReservePort(settings.SiloPort, settings.Advertised), GatewayPort = ReserveGatewayPort(settings) };
        _memorySnapshots = SnapshotStore.InMemory(settings.Cluster);
        _checkpoints = settings.CheckpointDirectory is { } kept ? CheckpointStore.Open(kept) : null;
        Host = Build();
        try
        {
            if (settings.Directory is { } directory)
            {
                _terms = new GroupPropertiesFile(directory);
                if (GroupPropertiesFile.BelongsTo(directory, settings.Cluster))
                {
                    _terms.Check(settings.Plan); // the journal refuses data of another cluster with a better message
                }

                _journal = OpenJournal(settings, directory);
                KeepLevelOfGroups(_journal);
                _history = OpenHistory(directory);
                _snapshots = SnapshotStore.Open(new SnapshotStoreOptions { Directory = directory, Cluster = settings.Cluster, OnWarning = Warn });
            }

            // The routes create services that need the open journal.
            MapRoutes();
        }
        catch
        {
            Host.Dispose();
            _checkpoints?.Dispose();
            ReleasePorts();
            throw;
        }
    }

    /// <summary>The silo's settings, with its actual ports.</summary>
    public SiloSettings Settings { get; }

    /// <summary>The silo's host.</summary>
    public IHost Host { get; }

    /// <summary>Completes with the cause when the silo cannot continue because its disk has failed.</summary>
    public Task<Exception> Failed => _failed.Task;

    /// <summary>The groups whose replicas in this silo have stopped.</summary>
    public IEnumerable<GroupId> StoppedGroups => _stopped.Keys;

    /// <summary>Opens the journal and builds the host. Nothing runs yet.</summary>
    /// <param name="settings">The silo's settings.</param>
    public static SiloNode Open(SiloSettings settings) => new(settings);

    /// <summary>Starts the silo: it joins the cluster and activates its replicas.</summary>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <returns>Completes when the silo accepts calls.</returns>
    /// <exception cref="StartException">Callers would not find the data that are stored here.</exception>
    public Task StartAsync(CancellationToken cancellationToken = default)
    {
        _terms?.CheckData(Settings.Plan, group => GroupOperations.IsIn(_journal!.Peek(group)), Warn);
        return Host.StartAsync(cancellationToken);
    }

    /// <summary>Hands leaderships over, leaves the cluster and closes the journal.</summary>
    /// <returns>Completes when the silo has stopped.</returns>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await Host.StopAsync(CancellationToken.None);
        }
        catch (Exception cause) when (cause is OperationCanceledException or InvalidOperationException)
        {
            // The stop took too long, or Orleans cannot stop a silo that is still starting. All acknowledged data are on the disk already.
        }

        await DisposeHostAsync();
    }

    /// <summary>Stops the silo like a crash, without telling the other silos, as far as that is possible within a process.</summary>
    /// <returns>Completes when the silo has stopped.</returns>
    public async Task KillAsync()
    {
        try
        {
            await Host.StopAsync(new CancellationToken(canceled: true));
        }
        catch (OperationCanceledException)
        {
            // Expected: the token is cancelled from the beginning.
        }

        await DisposeHostAsync();
    }

    private DiskHistory? OpenHistory(string directory)
    {
        try
        {
            return DiskHistory.Open(directory, Warn);
        }
        catch (IOException cause)
        {
            // The disk is full. The journal has preallocated segments, so the replicas can continue for a while.
            Warn($"{directory}: the state of the disk cannot be saved ({cause.Message}). Until it is, the server cannot detect that the directory was replaced with an older copy");
            return null;
        }
    }

    private SegmentedJournal OpenJournal(SiloSettings settings, string directory)
    {
        if (!OperatingSystem.IsLinux())
        {
            throw new StartException(StartException.Usage, "the server runs on Linux only: its journal relies on Linux's way of flushing files");
        }

        return SegmentedJournal.Open(new JournalOptions
        {
            Directory = directory,
            Cluster = settings.Cluster,
            Node = settings.Name,
            SegmentBytes = settings.SegmentBytes,
            OnWarning = Warn,
        });
    }

    // One release raised groups without writing the level into the directory, if the server had --urls.
    private void KeepLevelOfGroups(SegmentedJournal journal)
    {
        foreach (var group in Settings.Plan.Groups)
        {
            journal.Level.Raise(LevelRaise.ReadAgreed(journal.Peek(group.Id), group.Machine.Definition));
        }
    }

    private void Warn(string warning) => LogWarning(Host.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Csmr.Server.Silo"), warning);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Warning}")]
    private static partial void LogWarning(ILogger logger, string warning);

    private int ReservePort(int wanted, IPAddress advertised)
    {
        if (wanted > 0)
        {
            return wanted;
        }

        var held = PortReservation.Hold(advertised);
        _heldPorts.Add(held);
        return PortReservation.GetPort(held);
    }

    private int ReserveGatewayPort(SiloSettings settings)
    {
        if (settings.GatewayPort == 0 && settings.UsualGatewayPort > 0 && PortReservation.TryHold(settings.Advertised, settings.UsualGatewayPort) is { } held)
        {
            _heldPorts.Add(held);
            return settings.UsualGatewayPort;
        }

        return ReservePort(settings.GatewayPort, settings.Advertised);
    }

    private void ReleasePorts() => _heldPorts.ForEach(static held => held.Dispose());

    private async Task DisposeHostAsync()
    {
        if (Host is IAsyncDisposable disposable)
        {
            await disposable.DisposeAsync();
        }
        else
        {
            Host.Dispose();
        }

        ReleasePorts();
        _checkpoints?.Dispose();
        await _memorySnapshots.DisposeAsync();
        if (_snapshots is not null)
        {
            await _snapshots.DisposeAsync();
        }

        if (_journal is not null)
        {
            await _journal.DisposeAsync();
        }
    }

    private IHost Build()
    {
        if (Settings.Urls is not { } urls)
        {
            var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
            Configure(builder);
            return builder.Build();
        }

        // An empty builder: the others read configuration files from the current directory and watch all directories below it.
        var web = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        web.WebHost.UseKestrelCore().UseUrls(urls.Split(';', StringSplitOptions.RemoveEmptyEntries));
        if (Settings.TlsDirectory is { } directory)
        {
            RestTls.Use(web.WebHost, directory);
        }

        Configure(web);
        Telemetry.Add(web.Services);
        web.Services.AddCsmrRest(Settings.Plan, Settings.Rest);
        return web.Build();
    }

    private void MapRoutes()
    {
        if (Host is not WebApplication application)
        {
            return;
        }

        application.MapCsmrRest();
        Telemetry.Map(application);
        if (Settings.HasOrleansDashboard)
        {
            application.MapOrleansDashboard(DashboardPath).RequireAdministration(AdministrationArea.Status);
        }
    }

    private void Configure(IHostApplicationBuilder builder)
    {
        Settings.Logging(builder.Logging);
        builder.Services.AddSingleton<IHostLifetime, SilentLifetime>();
        builder.Services.Configure<HostOptions>(static options => options.ShutdownTimeout = ShutdownTimeout);
        if (_checkpoints is not null)
        {
            builder.Services.AddSingleton<ICheckpointStore>(_checkpoints);
            builder.Services.Configure(Settings.Retention);
        }

        Settings.Traces?.Invoke(builder.Services);
        builder.UseOrleans(Configure);
    }

    private void Configure(ISiloBuilder silo)
    {
        silo.Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (Settings.Cluster, Settings.Cluster));
        silo.Configure<SiloOptions>(options => options.SiloName = Settings.Name);
        silo.Configure<GrainDirectoryOptions>(static options => options.CacheSize = CachedAddressesMax);
        silo.ConfigureEndpoints(Settings.Advertised, Settings.SiloPort, Settings.GatewayPort);

        // By default, Orleans listens on all addresses of IPv4 only.
        silo.Configure<EndpointOptions>(options =>
        {
            var address = PortReservation.GetListeningAddress(Settings.Advertised);
            (options.SiloListeningEndpoint, options.GatewayListeningEndpoint) = (new IPEndPoint(address, Settings.SiloPort), new IPEndPoint(address, Settings.GatewayPort));
        });
        Settings.Clustering(silo);
        if (Settings.SiloTlsDirectory is { } directory)
        {
            SiloTls.Use(silo, directory, Settings.Cluster);
        }

        if (Settings.Directory is null)
        {
            silo.AddCsmrGateway(Settings.Plan);
        }
        else
        {
            silo.AddCsmrReplicas(
                new ReplicaPorts(Settings.Plan, GetJournal, GetSnapshots) { OnReplicaStopped = OnReplicaStopped, OnReplicaFormed = OnReplicaFormed, Disk = () => _history, Level = () => _journal?.Level },
                options => (options.Cluster, options.SnapshotJournalBytes, options.AcceptsOlderData) = (Settings.Cluster, Settings.SnapshotJournalBytes, Settings.AcceptsOlderData));
            silo.Configure<UpgradeOptions>(options => options.FinishAfter = Settings.FinishUpgradeAfter);
            silo.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<LostDataWatch>(services, Settings));
            silo.Configure<NameCheckOptions>(options =>
            {
                options.HasData = Settings.Plan.Groups.Any(group => _journal!.Peek(group.Id).Count > 0);
                options.HasEmptyDisk = !options.HasData;
            });
        }

        // REST and Orleans share this limit, so it must cover the largest body of REST. It never falls below the default for Orleans clients.
        silo.Configure<Csmr.Grains.Hosting.GatewayOptions>(options =>
        {
            options.ArgumentsBytesMax = Math.Max(options.ArgumentsBytesMax, Settings.Rest.BodyBytesMax);

            // Waiting calls leave half of the places to other calls.
            options.ChangeWaitsMax = Settings.Rest.RequestsAtOnceMax / 2;
        });
        if (Settings.HasOrleansDashboard)
        {
            silo.AddDashboard(static dashboard => dashboard.HideTrace = true);
        }

        Settings.Further?.Invoke(silo);
    }

    private IJournal GetJournal(GroupPlan group) =>
        Settings.Journal(group.Durability == Durability.Memory ? _memory : _journal!);

    private ISnapshotStore GetSnapshots(GroupPlan group) => group.Durability == Durability.Memory ? _memorySnapshots : _snapshots!;

    private void OnReplicaFormed(GroupPlan group)
    {
        try
        {
            _terms!.Keep(group, Settings.Plan);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // Treated like a journal that cannot be written: the process ends.
            _failed.TrySetResult(cause);
        }
    }

    // A failed disk ends the process. A broken invariant stops one replica, which the status shows.
    private void OnReplicaStopped(GroupId group, Exception cause)
    {
        _stopped[group] = true;
        if (cause is JournalFailedException or SnapshotException { IsDiskError: true })
        {
            _failed.TrySetResult(cause);
        }
    }

    /// <summary>The process handles signals, not each silo.</summary>
    private sealed class SilentLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
