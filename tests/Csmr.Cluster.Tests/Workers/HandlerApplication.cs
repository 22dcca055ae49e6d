using System.Collections.Concurrent;
using Csmr.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Workers;

/// <summary>A real host whose handlers do what a test says. It keeps the log of its workers.</summary>
internal sealed class HandlerApplication : IAsyncDisposable, ILoggerProvider, ILogger
{
    private readonly IHost _host;

    private HandlerApplication(ICsmrCaller caller, Action<IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Logging.AddProvider(this).AddFilter(static (category, _) => category == "Csmr.Client.Workers");
        register(builder.Services.AddSingleton(caller));
        _host = builder.Build();
    }

    public ConcurrentQueue<string> Lines { get; } = new();

    public bool IsRunning => !_host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested;

    public static async Task<HandlerApplication> StartAsync(ICsmrCaller caller, Action<IServiceCollection> register)
    {
        var application = new HandlerApplication(caller, register);
        await application._host.StartAsync();
        return application;
    }

    public static Task<HandlerApplication> WorkAsync<T>(
        ICsmrCaller caller, Func<CsmrJob<T>, CancellationToken, Task> handle, Action<CsmrWorkerOptions>? configure = null) =>
        StartAsync(caller, services => services.AddSingleton(handle).AddCsmrWorker<T, GivenJobHandler<T>>("mail", configure));

    public bool HasLogged(string text) => Lines.Any(line => line.Contains(text, StringComparison.Ordinal));

    /// <summary>Stops the host. The token ends its time for the shutdown.</summary>
    public Task StopAsync(CancellationToken timeOver = default) => _host.StopAsync(timeOver);

    public async ValueTask DisposeAsync()
    {
        await StopAsync(new CancellationToken(canceled: true));
        _host.Dispose();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Lines.Enqueue($"{logLevel} {formatter(state, exception)}");

    void IDisposable.Dispose()
    {
    }
}

internal sealed class GivenJobHandler<T>(Func<CsmrJob<T>, CancellationToken, Task> handle) : IJobHandler<T>
{
    public Task HandleAsync(CsmrJob<T> job, CancellationToken cancellationToken) => handle(job, cancellationToken);
}

internal sealed class GivenRuns(Func<CsmrRun, CancellationToken, Task> handle) : IScheduleHandler
{
    public Task HandleAsync(CsmrRun run, CancellationToken cancellationToken) => handle(run, cancellationToken);
}

internal sealed class GivenLeader(Func<CsmrTerm, CancellationToken, Task> lead) : ILeaderHandler
{
    public Task LeadAsync(CsmrTerm term, CancellationToken cancellationToken) => lead(term, cancellationToken);
}
