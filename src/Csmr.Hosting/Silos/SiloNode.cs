using System.Net;
using System.Net.Sockets;
using Csmr.Gateway.Access;
using Csmr.Grains.Hosting;
using Csmr.Grains.Silos;
using Csmr.Hosting.Options;
using Csmr.Hosting.Workflows;
using Csmr.Replication.Ports;
using Csmr.Storage.Checkpoints;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Dashboard;
using Orleans.Hosting;

namespace Csmr.Hosting.Silos;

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
    private static readonly TimeSpan LoadPause = TimeSpan.FromSeconds(30);

    private readonly NodeStorage _storage;
    private readonly CheckpointStore? _checkpoints;
    private readonly List<Socket> _heldPorts = [];
    private bool _isChecked;

    private SiloNode(SiloSettings settings)
    {
        Settings = settings with { SiloPort = ReservePort(settings.SiloPort, settings.Advertised), GatewayPort = ReserveGatewayPort(settings) };
        _storage = new NodeStorage(Settings);
        _checkpoints = settings.CheckpointDirectory is { } kept ? CheckpointStore.Open(kept) : null;
        Host = Build();
        StopReason = Host.Services.GetRequiredService<StopReason>();
        try
        {
            if (settings.Directory is not null)
            {
                _storage.Open(Warn);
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

    /// <summary>Why the silo has stopped by itself.</summary>
    public StopReason StopReason { get; }

    /// <inheritdoc cref="NodeStorage.Failed"/>
    public Task<Exception> Failed => _storage.Failed;

    /// <inheritdoc cref="NodeStorage.StoppedGroups"/>
    public IEnumerable<GroupId> StoppedGroups => _storage.StoppedGroups;

    /// <summary>Opens the journal and builds the host. Nothing runs yet.</summary>
    /// <param name="settings">The silo's settings.</param>
    public static SiloNode Open(SiloSettings settings) => new(settings);

    /// <inheritdoc cref="NodeStorage.CheckData"/>
    public void CheckData()
    {
        if (!_isChecked)
        {
            _storage.CheckData();
            _isChecked = true;
        }
    }

    /// <summary>Starts the silo: it joins the cluster and activates its replicas.</summary>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <returns>Completes when the silo accepts calls.</returns>
    /// <exception cref="StartException">Callers would not find the data that are stored here.</exception>
    public Task StartAsync(CancellationToken cancellationToken = default)
    {
        CheckData();
        if (!Settings.KeepsPortsReserved)
        {
            ReleasePorts();
        }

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
        catch (Exception cause) when (cause is OperationCanceledException or InvalidOperationException or ArgumentNullException)
        {
            // The stop took too long, or Orleans cannot stop a silo that is still starting, or the host could not make its services.
            // All acknowledged data are on the disk already.
        }
        catch (Exception cause) when (FailedServices.IsFailureOf(FailedServices.Find(Host.Services), cause))
        {
            // The host has stopped. The process reports that failure itself, and must stop its other silos too.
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
        var held = settings is not { GatewayPort: 0, UsualGatewayPort: > 0 } ? null
            : settings.KeepsPortsReserved ? PortReservation.TryHold(settings.Advertised, settings.UsualGatewayPort)
            : PortReservation.TryOccupy(settings.Advertised, settings.UsualGatewayPort);
        if (held is not null)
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
        await _storage.DisposeAsync();
    }

    private IHost Build()
    {
        if (Settings.Urls is not { } urls)
        {
            var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
            builder.Services.AddSingleton<IHostLifetime, SilentLifetime>();
            Configure(builder);
            return builder.Build();
        }

        return RestServer.Build(Settings.Plan, urls, Settings.Rest, Settings.TlsDirectory, Configure);
    }

    private void MapRoutes()
    {
        if (Host is not WebApplication application)
        {
            return;
        }

        RestServer.Map(application);
        if (Settings.HasOrleansDashboard)
        {
            application.MapOrleansDashboard(DashboardPath).RequireAdministration(AdministrationArea.Status);
        }
    }

    private void Configure(IHostApplicationBuilder builder)
    {
        Settings.Logging(builder.Logging);
        builder.Services.Configure<HostOptions>(static options => options.ShutdownTimeout = ShutdownTimeout);
        if (_checkpoints is not null)
        {
            builder.Services.AddSingleton<ICheckpointStore>(_checkpoints);
        }

        builder.Services.Configure(Settings.Retention);
        Settings.Traces?.Invoke(builder.Services);
        builder.UseOrleans(Configure);
        if (WorkflowAddresses.List(Settings.Urls, Settings.WorkflowPort) is [_, ..] urls)
        {
            WorkflowPort.AddTo(builder.Services, urls, Settings.TlsDirectory);
        }

        Settings.Services?.Invoke(builder.Services);
    }

    private void Configure(ISiloBuilder silo)
    {
        silo.Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (Settings.Cluster, Settings.Cluster));
        silo.Configure<SiloOptions>(options => options.SiloName = Settings.Name);
        silo.Configure<GrainDirectoryOptions>(static options => options.CacheSize = CachedAddressesMax);

        // Each silo tells all others its load, by default every second. No grain is placed by load.
        silo.Configure<DeploymentLoadPublisherOptions>(static options => options.DeploymentLoadPublisherRefreshTime = LoadPause);
        silo.ConfigureEndpoints(Settings.Advertised, Settings.SiloPort, Settings.GatewayPort);

        // By default, Orleans listens on all addresses of IPv4 only.
        silo.Configure<EndpointOptions>(options =>
        {
            var address = PortReservation.GetListeningAddress(Settings.Advertised);
            (options.SiloListeningEndpoint, options.GatewayListeningEndpoint) = (new IPEndPoint(address, Settings.SiloPort), new IPEndPoint(address, Settings.GatewayPort));
        });
        ClientListener.Use(silo.Services);
        QuickStart.Use(silo.Services, Settings);
        Settings.Clustering(silo);
        if (Settings.SiloTlsDirectory is { } directory)
        {
            SiloTls.Use(silo, directory, Settings.Cluster);
        }
        else if (!Settings.ServesClients)
        {
            ClosedSilo.Use(silo, Settings.HasAllNodes);
        }

        if (Settings.Directory is null)
        {
            silo.AddCsmrGateway(Settings.Plan);
            silo.Configure<Csmr.Grains.Hosting.GatewayOptions>(options =>
                options.ProjectionsFile = SiloSettings.GetProjectionsFile(Settings.GatewayDirectory));
        }
        else
        {
            _storage.AddReplicas(silo);
        }

        silo.AddCsmrBackups(Settings.Backups);
        silo.Configure<Csmr.Grains.Hosting.GatewayOptions>(options =>
        {
            RestServer.Fit(options, Settings.Rest);
            options.ServersInProcess = Settings.HasAllNodes ? Settings.Plan.Nodes.Count : 1;
        });
        if (Settings.HasOrleansDashboard)
        {
            silo.AddDashboard(static dashboard => dashboard.HideTrace = true);
        }

        Settings.Further?.Invoke(silo);
    }
}
