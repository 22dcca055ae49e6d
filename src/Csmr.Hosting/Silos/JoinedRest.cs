using Csmr.Composition.Plans;
using Csmr.Gateway.Hosting;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Applications;
using Csmr.Hosting.Options;
using Csmr.Hosting.Workflows;
using Csmr.Replication.Ports;
using Csmr.Storage.Checkpoints;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Silos;

/// <summary>REST and the console of a user's own silo, in a web server of their own.</summary>
internal sealed partial class JoinedRest(ServerOptions options, IServiceProvider silo, ILoggerFactory logs, ILogger<JoinedRest> logger)
    : IHostedService, IAsyncDisposable
{
    private WebApplication? _server;

    public static void Add(IServiceCollection services, ServerOptions options)
    {
        if (options.Checkpoints is { } directory)
        {
            services.AddSingleton<ICheckpointStore>(_ => CheckpointStore.Open(Path.GetFullPath(directory)));
        }

        services.Configure<CheckpointOptions>(kept => SiloPlanner.SetRetention(kept, options));
        services.Configure<GatewayOptions>(gateway => RestServer.Fit(gateway, options.Rest));
        services.Configure<LoggerFilterOptions>(filters => BorrowedLogs.AddDefaults(filters, options.LogLevel, hasAllNodes: false));
        services.AddHostedService(provider => ActivatorUtilities.CreateInstance<JoinedRest>(provider, options));
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var plan = silo.GetService<Plan>() ?? throw new InvalidOperationException("AddCsmrRest needs AddCsmr on the same silo.");
        var urls = options.Urls ?? ServerOptions.DefaultUrls;
        try
        {
            PortRules.RequireClosedRest(options, urls);
        }
        catch (StartException open)
        {
            throw ApplicationSettings.Explain(open);
        }

        var workflowUrls = WorkflowAddresses.List(urls, options.WorkflowPort);
        _server = RestServer.Build(plan, urls, options.Rest, options.TlsDirectory, web =>
        {
            web.Services.AddSingleton<ILoggerFactory>(new BorrowedLogs(logs));
            web.Services.BorrowForRest(silo);
            if (workflowUrls.Length > 0)
            {
                WorkflowPort.AddTo(web.Services, workflowUrls, options.TlsDirectory);
            }
        });
        RestServer.Map(_server);
        await _server.StartAsync(cancellationToken);
        LogListening(_server.Urls);
        if (workflowUrls.Length > 0)
        {
            LogWorkflows(_server.Services.GetRequiredService<WorkflowPort>().Urls);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => _server?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? default;

    [LoggerMessage(Level = LogLevel.Information, Message = "REST at {Urls}")]
    private partial void LogListening(IEnumerable<string> urls);

    [LoggerMessage(Level = LogLevel.Information, Message = "Workflows at {Urls}")]
    private partial void LogWorkflows(IEnumerable<string> urls);
}
