using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Silos;

/// <summary>The data directory of a node in a user's own silo. It stops the host if the disk fails, and closes with the host.</summary>
internal sealed partial class JoinedStorage(NodeStorage storage, IHostApplicationLifetime lifetime, ILogger<JoinedStorage> logger)
    : BackgroundService, IAsyncDisposable
{
    /// <summary>Opens the directory at once, because the silo's services need it when they are made.</summary>
    public static void Add(ISiloBuilder silo, string findings, SiloSettings settings)
    {
        var (storage, early) = (new NodeStorage(settings), new ConcurrentQueue<string>(findings.Split(['\r', '\n']).Except([""])));
        Action<string> warn = early.Enqueue;
        try
        {
            storage.Open(warning => warn(warning));
            storage.CheckData();
        }
        catch
        {
            _ = storage.DisposeAsync().AsTask();
            throw;
        }

        storage.AddReplicas(silo);
        silo.Services.AddHostedService(services =>
        {
            var joined = ActivatorUtilities.CreateInstance<JoinedStorage>(services, storage);
            warn = joined.LogWarning;
            early.ToList().ForEach(warn);
            return joined;
        });
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return storage.DisposeAsync();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        LogFailed((await storage.Failed.WaitAsync(stoppingToken)).Message);
        lifetime.StopApplication();
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Warning}")]
    private partial void LogWarning(string warning);

    [LoggerMessage(Level = LogLevel.Critical, Message = "The server stops, because its disk has failed: {Reason}")]
    private partial void LogFailed(string reason);
}
