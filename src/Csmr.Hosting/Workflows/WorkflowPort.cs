using Csmr.Client.Hosting;
using Csmr.Gateway.Workflows;
using Csmr.Hosting.Silos;
using Csmr.TaskHub;
using Csmr.TaskHub.Protocol;
using Csmr.TaskHub.Work;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Workflows;

/// <summary>The web server for the SDKs of Durable Task. It runs while its gateway does.</summary>
internal sealed class WorkflowPort(IServiceProvider gateway, IReadOnlyList<string> urls, string? tlsDirectory)
    : IHostedService, IAsyncDisposable
{
    // Each wait of a client is a stream, and it shares its connection with the completions of a worker.
    private const int StreamsMax = 10_000;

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
        web.Services.AddSingleton(new TaskHubService(_hub) { FindDisconnection = WorkerConnections.FindDisconnection });
        web.Services.AddRouting();
        web.Services.AddGrpc(static grpc => grpc.MaxReceiveMessageSize = LargeResults.MessageBytesMax);
        _server = web.Build();
        _server.UseRestAccess(gateway);
        _server.Use(ReplaceLargeResultAsync);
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

    private static async Task ReplaceLargeResultAsync(HttpContext context, RequestDelegate next)
    {
        var method = context.Request.Path.Value!.Split('/')[^1];
        if (LargeResults.HasResult(method))
        {
            context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = int.MaxValue;
            if (await LargeResults.TryReplaceAsync(method, context.Request.BodyReader, context.RequestAborted) is { } failure)
            {
                context.Request.Body = new MemoryStream(failure);
            }
        }

        await next(context);
    }

    private void Configure(KestrelServerOptions kestrel)
    {
        kestrel.UseRestLimits(gateway);

        // The library for gRPC limits a message, and names the cause.
        kestrel.Limits.MaxRequestBodySize = 2L * LargeResults.MessageBytesMax;
        kestrel.ConfigureEndpointDefaults(static endpoint =>
        {
            endpoint.Protocols = HttpProtocols.Http2;
            endpoint.Use(WorkerConnections.WatchMachine);
        });
        kestrel.Limits.Http2.MaxStreamsPerConnection = StreamsMax;
        WorkerConnections.AllowSilence(kestrel.Limits);
    }
}
