using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.TaskHub;
using Csmr.TaskHub.Work;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Csmr.DurableTask;

/// <summary>The task hub of a program that has the server in its process. It starts with the program, or at its first call.</summary>
internal sealed class LocalHub : IHostedService, IAsyncDisposable, IDisposable
{
    private readonly Lock _lock = new();
    private readonly IWorkflowHost _host;
    private readonly ILogger _log;
    private Hub? _hub;
    private TaskHubService? _service;

    public LocalHub(IServiceProvider services)
    {
        _host = services.GetService<ICsmrCaller>() as IWorkflowHost ?? services.GetService<IWorkflowHost>()
            ?? throw new InvalidOperationException(
            "UseCsmr() needs the server in this program. Call builder.AddCsmr(), or give the address of a gateway's workflow port.");
        _log = (services.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance).CreateLogger("Csmr.TaskHub");
        Invoker = new LocalInvoker(GetService);
    }

    public LocalInvoker Invoker { get; }

    // A manifest without workflows stops the program here.
    public Task StartAsync(CancellationToken cancellationToken) => Task.FromResult(GetService());

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public ValueTask DisposeAsync() => _hub?.DisposeAsync() ?? ValueTask.CompletedTask;

    // A host may be disposed of without waiting. The loops end by themselves.
    public void Dispose() => _ = DisposeAsync().AsTask();

    private TaskHubService GetService()
    {
        lock (_lock)
        {
            return _service ??= new TaskHubService(_hub = new Hub(_host, _log));
        }
    }
}
