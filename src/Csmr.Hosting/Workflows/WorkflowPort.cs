using Csmr.Client.Hosting;
using Csmr.Gateway.Workflows;
using Csmr.Hosting.Silos;
using Csmr.TaskHub;
using Csmr.TaskHub.Work;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Workflows;

/// <summary>The web server for the SDKs of Durable Task. It runs while its gateway does.</summary>
internal sealed class WorkflowPort(IServiceProvider gateway, IReadOnlyList<string> urls, string? tlsDirectory)
    : IHostedService, IAsyncDisposable
{
    // Larger than each limit of the machine, which can name the cause.
    private const int MessageBytesMax = 16 << 20;

    // Each wait of a client is a stream, and it shares its connection with the completions of a worker.
    private const int StreamsMax = 10_000;

    // The work of a worker whose machine is gone returns after two of these.
    private static readonly TimeSpan PingPause = TimeSpan.FromSeconds(15);

    private Hub? _hub;
    private WebApplication? _server;

    /// <summary>The addresses with their actual ports.</summary>
    public IEnumerable<string> Urls => _server?.Urls ?? [];

    /// <summary>Adds the port to the web application with REST.</summary>
    public static void AddTo(IServiceCollection rest, IReadOnlyList<string> urls, string? tlsDirectory)
    {
        rest.AddSingleton(gateway => new WorkflowPort(gateway, urls, tlsDirectory));
        rest.AddHostedService(static gateway => gateway.GetRequiredService<WorkflowPort>());
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        var logs = gateway.GetRequiredService<ILoggerFactory>();
        _hub = new Hub(gateway.GetRequiredService<IWorkflowHost>(), logs.CreateLogger("Csmr.TaskHub"));
        var web = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        web.WebHost.UseKestrelCore().ConfigureKestrel(Configure);
        if (tlsDirectory is not null)
        {
            RestTls.Use(web.WebHost, tlsDirectory);
        }

        web.Services.AddSingleton<IHostLifetime, SilentLifetime>();
        web.Services.AddSingleton(logs);
        web.Services.AddSingleton(new TaskHubService(_hub));
        web.Services.AddRouting();
        web.Services.AddGrpc(static grpc => grpc.MaxReceiveMessageSize = MessageBytesMax);
        _server = web.Build();
        _server.UseRestAccess(gateway);
        _server.MapGrpcService<TaskHubService>();
        urls.ToList().ForEach(_server.Urls.Add);
        return _server.StartAsync(cancellationToken);
    }

    // The hub ends the streams of workers and the waits of clients first.
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await (_hub?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_server?.StopAsync(cancellationToken) ?? Task.CompletedTask);
    }

    public async ValueTask DisposeAsync()
    {
        await (_hub?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    private void Configure(KestrelServerOptions kestrel)
    {
        kestrel.UseRestLimits(gateway);

        // The library for gRPC limits a message, and names the cause.
        kestrel.Limits.MaxRequestBodySize = 2L * MessageBytesMax;
        kestrel.ConfigureEndpointDefaults(static endpoint => endpoint.Protocols = HttpProtocols.Http2);
        kestrel.Limits.Http2.MaxStreamsPerConnection = StreamsMax;
        kestrel.Limits.Http2.KeepAlivePingDelay = PingPause;
        kestrel.Limits.Http2.KeepAlivePingTimeout = PingPause;
    }
}
