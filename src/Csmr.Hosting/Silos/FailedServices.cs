using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Csmr.Hosting.Silos;

/// <summary>Tells a host that a background service has stopped from one that was asked to stop.</summary>
internal static partial class FailedServices
{
    public const string LogCategory = "Csmr.Server.Services";

    /// <summary>Finds the service that has stopped a host; null if there is none.</summary>
    public static BackgroundService? Find(IServiceProvider host)
    {
        var options = host.GetRequiredService<IOptions<HostOptions>>().Value;
        var services = host.GetServices<IHostedService>().OfType<BackgroundService>();
        return options.BackgroundServiceExceptionBehavior == BackgroundServiceExceptionBehavior.StopHost
            ? services.FirstOrDefault(static service => service.ExecuteTask is { IsFaulted: true })
            : null;
    }

    /// <summary>Whether an exception is that of the service. The host throws it again at the end of its stop.</summary>
    public static bool IsFailureOf(BackgroundService? service, object thrown) =>
        service?.ExecuteTask?.Exception?.InnerException is { } cause
        && (thrown == cause || (thrown is AggregateException all && all.InnerExceptions.Contains(cause)));

    /// <summary>Logs the exception of that service, and returns the reason of the stop as a clause; null if there is none.</summary>
    public static string? Report(IServiceProvider host)
    {
        if (Find(host) is not { ExecuteTask.Exception.InnerException: { } cause } service)
        {
            return null;
        }

        var name = service.GetType().Name;
        var log = host.GetRequiredService<ILoggerFactory>().CreateLogger(LogCategory);
        LogFailed(log, cause, name);
        return $"the service {name} has failed with {cause.GetType().Name}";
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "The service {Service} has failed.")]
    private static partial void LogFailed(ILogger log, Exception cause, string service);
}
