using Csmr.Gateway.Hosting;
using Csmr.Hosting.Options;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using OpenTelemetry;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Sends the traces, metrics and logs of the process to the collector that the <c>OTEL_</c> variables name. It leaves a signal to a
/// program that sets up OpenTelemetry for it, because the collector would get it twice.
/// </summary>
internal sealed class OtlpExport : IDisposable
{
    private const string TracesSignal = "TRACES";
    private const string MetricsSignal = "METRICS";
    private const string LogsSignal = "LOGS";

    private readonly IConfiguration _configuration;
    private readonly ServerOptions _options;
    private readonly ServiceProvider _providers;

    private OtlpExport(IConfiguration configuration, string program, ServerOptions options, bool tracesAll)
    {
        _configuration = configuration;
        _options = options;
        var services = new ServiceCollection().AddSingleton(configuration);
        services.Configure<OpenTelemetryLoggerOptions>(static logs => logs.IncludeFormattedMessage = true);
        services.AddOpenTelemetry()
            .ConfigureResource(resource => resource.AddService(program).AddEnvironmentVariableDetector())
            .WithMetrics(metrics => metrics.AddMeter([.. Telemetry.OwnMeters, "System.*", "Microsoft.AspNetCore.*", $"{program}*"]))
            .WithTracing(traces =>
            {
                traces.AddSource([.. Telemetry.Sources, "System.Net.Http", $"{program}*"]);
                traces.AddAspNetCoreInstrumentation(static web => web.Filter = static context => !IsMonitoring(context));
                if (!tracesAll && configuration["OTEL_TRACES_SAMPLER"] is null)
                {
                    traces.SetSampler(Telemetry.CreateSampler(options.TracePercent));
                }
            })
            .UseOtlpExporter();
        _providers = services.BuildServiceProvider();
    }

    public ILoggerProvider Logs =>
        IsWanted(_configuration, LogsSignal) ? _providers.GetRequiredService<ILoggerProvider>() : NullLoggerProvider.Instance;

    /// <summary>Makes the export; null if no collector is named.</summary>
    /// <param name="configuration">Has the variables.</param>
    /// <param name="program">The default name of the service. Sources and meters whose names begin with it are sent too.</param>
    /// <param name="options">The settings of the server.</param>
    /// <param name="tracesAll">Whether each request is traced by default, instead of the share in the options.</param>
    public static OtlpExport? Find(IConfiguration configuration, string program, ServerOptions options, bool tracesAll) =>
        Array.Exists([TracesSignal, MetricsSignal, LogsSignal], signal => IsWanted(configuration, signal))
            ? new OtlpExport(configuration, program, options, tracesAll)
            : null;

    /// <summary>Sends the log of a silo. Traces and metrics are those of the whole process, so its last silo starts them.</summary>
    public SiloSettings AddTo(SiloSettings silo) => silo with
    {
        Services = silo.Services + (services =>
        {
            services.AddSingleton(GetLogsFor(services));
            if (silo.Directory is null || !silo.HasAllNodes)
            {
                Start(services);
            }
        }),
    };

    public ILoggerProvider GetLogsFor(IServiceCollection host) => Has<LoggerProvider>(host) ? NullLoggerProvider.Instance : Logs;

    /// <summary>Starts to send traces and metrics.</summary>
    public void Start(IServiceCollection host)
    {
        if (IsWanted(_configuration, TracesSignal) && _options.Otlp is null && !Has<TracerProvider>(host))
        {
            _providers.GetRequiredService<TracerProvider>();
        }

        if (IsWanted(_configuration, MetricsSignal) && !Has<MeterProvider>(host))
        {
            _providers.GetRequiredService<MeterProvider>();
        }
    }

    public void Dispose() => _providers.Dispose();

    private static bool Has<T>(IServiceCollection services) => services.Any(static service => service.ServiceType == typeof(T));

    private static bool IsWanted(IConfiguration configuration, string signal)
    {
        string?[] endpoints = [configuration[$"OTEL_EXPORTER_OTLP_{signal}_ENDPOINT"], configuration["OTEL_EXPORTER_OTLP_ENDPOINT"]];
        return !Array.TrueForAll(endpoints, string.IsNullOrWhiteSpace) && configuration[$"OTEL_{signal}_EXPORTER"] is not "none";
    }

    // Probes and the console ask the server's own port every few seconds.
    private static bool IsMonitoring(HttpContext context) => context.Request.Path.StartsWithSegments("/health", StringComparison.Ordinal)
        || (!HttpMethods.IsPost(context.Request.Method) && context.RequestServices.GetService<ServingState>() is not null);
}
