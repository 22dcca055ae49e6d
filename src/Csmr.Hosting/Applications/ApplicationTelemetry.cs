using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace Csmr.Hosting.Applications;

/// <summary>The logs, traces and metrics of an application with a server.</summary>
internal sealed class ApplicationTelemetry(
    IServiceCollection services, IConfiguration configuration, IHostEnvironment environment, ServerOptions options) : IDisposable
{
    private readonly OtlpExport? _export = OtlpExport.Find(configuration, environment.ApplicationName, options, tracesAll: true);

    private ILoggerProvider Logs => _export?.GetLogsFor(services) ?? NullLoggerProvider.Instance;

    public static void Add(IServiceCollection services)
    {
        services.AddOptions<LoggerFilterOptions>().Configure<ServerOptions>(static (filters, server) =>
            BorrowedLogs.AddDefaults(filters, server.LogLevel, hasAllNodes: server.Role == ServerRole.All));
        services.AddOptions<ConsoleLoggerOptions>().PostConfigure<ServerOptions>(static (console, server) =>
            console.FormatterName ??= server.LogFormat == LogFormat.Json ? ConsoleFormatterNames.Json : null);

        // These two count only if the application sets up OpenTelemetry itself.
        services.ConfigureOpenTelemetryTracerProvider(static traces => traces.AddSource(Telemetry.Sources));
        services.ConfigureOpenTelemetryMeterProvider(static metrics => metrics.AddMeter(Telemetry.OwnMeters));

        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<ApplicationTelemetry>(provider, services));
        services.AddSingleton(static provider => provider.GetRequiredService<ApplicationTelemetry>().Logs);
    }

    public void Start() => _export?.Start(services);

    public void Dispose() => _export?.Dispose();
}
