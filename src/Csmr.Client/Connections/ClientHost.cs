using System.Net;
using Csmr.Client.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Messaging;
using Orleans.Runtime;
using Orleans.Serialization.Session;

namespace Csmr.Client;

/// <summary>The Orleans client of a <see cref="CsmrClient"/> that finds the cluster itself.</summary>
internal sealed partial class ClientHost : IAsyncDisposable
{
    private static readonly TimeSpan StartEnd = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ConnectMax = TimeSpan.FromMinutes(3);

    private static readonly ConnectionTrouble Silence = new(
        "A server has accepted the connection, but does not answer. Connect to the server's own address and port (--advertise, --gateway-port), because Orleans does not work through load balancers and translated ports. In Kubernetes, use the headless service of the replicas.",
        IsCertain: false);

    private readonly CsmrClientOptions _options;
    private readonly IHost _host;
    private readonly ConnectionFailures _failures;
    private readonly CancellationTokenSource _closing = new();
    private Task _connecting = Task.CompletedTask;

    /// <summary>Creates the client without connecting it.</summary>
    /// <param name="options">The client's options.</param>
    /// <param name="isPatient">Whether the client tries to connect until it closes. Otherwise it gives up after some time.</param>
    /// <exception cref="InvalidOperationException">The options are invalid.</exception>
    public ClientHost(CsmrClientOptions options, bool isPatient)
    {
        options.Validate();
        _options = options;
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<IHostLifetime, SilentLifetime>();
        if (options.LoggerFactory is { } application)
        {
            builder.Services.AddSingleton<ILoggerFactory>(_ => new ClientLogs(application));
        }

        builder.Services.AddSingleton<ServerGreeting>();
        builder.Services.AddSingleton(provider => new ConnectionWatch(
            (server, first) => provider.GetRequiredService<ServerGreeting>().Judge(server, first, options.ClusterId), provider.GetRequiredService<ILoggerFactory>().CreateLogger<CsmrClient>()));
        builder.UseOrleansClient(client => Configure(client, options, isPatient));

        // The last part of each connection, behind TLS.
        builder.Services.AddOptions<ClientConnectionOptions>().PostConfigure<ConnectionWatch>(static (connection, watch) =>
            connection.ConfigureConnection(connections => connections.Use(watch.Watch)));
        _host = builder.Build();
        _failures = _host.Services.GetRequiredService<ConnectionFailures>();
    }

    /// <summary>The cluster client.</summary>
    public IClusterClient Cluster => _host.Services.GetRequiredService<IClusterClient>();

    /// <summary>Watches the client's connections.</summary>
    public ConnectionWatch Connections => _host.Services.GetRequiredService<ConnectionWatch>();

    /// <summary>Why the client is not connected, and what to do.</summary>
    public string Reason
    {
        get
        {
            var addresses = _options.GetAddresses() is { Count: > 0 } known ? $" at {string.Join(", ", known.Select(GatewayAddress.Write))}" : "";
            var reached = $"No server of cluster '{_options.ClusterId}' was reached{addresses}.";
            return _failures.Trouble is { } trouble
                ? $"{reached} {trouble.Message}"
                : $"{reached} Start the server, or correct the address: clients use the port for Orleans clients (--gateway-port). {_failures.Last?.GetBaseException().Message}".TrimEnd();
        }
    }

    /// <summary>Connects to the cluster.</summary>
    /// <param name="cancellationToken">Cancels the attempts.</param>
    /// <returns>Completes when the client is connected.</returns>
    /// <exception cref="CsmrUnavailableException">No silo could be reached.</exception>
    /// <exception cref="CsmrCanceledException">The token was cancelled before a silo was reached.</exception>
    public async Task ConnectAsync(CancellationToken cancellationToken)
    {
        try
        {
            await StartAsync(ConnectMax, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception cause)
        {
            var (reason, last) = (Reason, _failures.Last ?? cause);
            _host.Dispose();
            if (cancellationToken.IsCancellationRequested)
            {
                throw new CsmrCanceledException($"The connecting was cancelled. {reason}", last, cancellationToken);
            }

            if (cause is OperationCanceledException or OrleansException or TimeoutException)
            {
                throw new CsmrUnavailableException(reason, cause);
            }

            throw;
        }
    }

    /// <summary>Connects to the cluster in the background.</summary>
    /// <returns>Completes when the client is connected.</returns>
    public Task ConnectInBackgroundAsync() => _connecting = Task.Run(async () =>
    {
        var log = _host.Services.GetRequiredService<ILoggerFactory>().CreateLogger<CsmrClient>();
        try
        {
            await StartAsync(Timeout.InfiniteTimeSpan, _closing.Token).ConfigureAwait(false);
            LogConnected(log, _options.ClusterId);
        }
        catch (Exception cause) when (!_closing.IsCancellationRequested)
        {
            LogDefect(log, cause, _options.ClusterId);
            throw;
        }
    });

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _connecting.WaitAsync(StartEnd).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_connecting.IsCompletedSuccessfully)
        {
            await _host.StopAsync().ConfigureAwait(false);
        }

        _host.Dispose();
        _closing.Dispose();
    }

    /// <summary>Starts the host. Orleans reports refused connections, but waits without a word for a server that does not answer.</summary>
    private async Task StartAsync(TimeSpan silenceMax, CancellationToken cancellationToken)
    {
        var starting = _host.StartAsync(cancellationToken);
        for (var silence = TimeSpan.Zero; silence < silenceMax || silenceMax == Timeout.InfiniteTimeSpan; silence = Connections.IsConnected ? silence + SilenceMax : TimeSpan.Zero)
        {
            try
            {
                await starting.WaitAsync(SilenceMax, cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (TimeoutException) when (!starting.IsCompleted)
            {
                if (Connections.IsConnected)
                {
                    _failures.Report(exception: null, Silence);
                }
            }
        }

        throw new TimeoutException(Silence.Message);
    }

    private static void Configure(IClientBuilder client, CsmrClientOptions options, bool isPatient)
    {
        client.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (options.ClusterId, options.ServiceId ?? options.ClusterId));
        var addresses = options.GetAddresses();
        if (addresses.All(static address => address is IPEndPoint))
        {
            if (addresses.Count > 0)
            {
                client.UseStaticClustering([.. addresses.Cast<IPEndPoint>()]);
            }
        }
        else
        {
            client.Services.AddSingleton<IGatewayListProvider>(provider =>
                new ResolvedGateways(addresses, provider.GetRequiredService<ConnectionWatch>(), static name => Dns.GetHostAddressesAsync(name), TimeProvider.System));
            client.Configure<GatewayOptions>(static gateways => gateways.GatewayListRefreshPeriod = ResolvedGateways.RefreshPeriod);
        }

        if (options.TlsDirectory is { } directory)
        {
            var tls = new ConnectionTls(directory, options.ClusterId);
            client.Configure<ClientConnectionOptions>(connections => connections.ConfigureConnection(tls.Connect));
        }

        options.Configure?.Invoke(client);
        ConnectionFailures.Add(client.Services, isPatient);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The client is connected to cluster '{Cluster}'.")]
    private static partial void LogConnected(ILogger log, string cluster);

    [LoggerMessage(Level = LogLevel.Error, Message = "The client for cluster '{Cluster}' cannot start. All its calls fail.")]
    private static partial void LogDefect(ILogger log, Exception cause, string cluster);

    /// <summary>Leaves Ctrl+C and other signals to the application.</summary>
    private sealed class SilentLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
