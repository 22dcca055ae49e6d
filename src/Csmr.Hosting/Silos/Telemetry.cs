using Csmr.Client;
using Csmr.Gateway.Access;
using Csmr.Grains;
using Csmr.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Csmr.Hosting.Silos;

/// <summary>Exports metrics for Prometheus, and traces.</summary>
internal static class Telemetry
{
    /// <summary>The path of the metrics.</summary>
    public const string MetricsPath = "/metrics";

    public const string ServiceName = "csmr";

    /// <summary>The sources of the spans of the server, of its clients and of workers.</summary>
    public static readonly string[] Sources = [CallTrace.Name, ClientTelemetry.Name];

    public static readonly string[] OwnMeters = [GrainMeter.Name, JournalMeters.MeterName, ClientTelemetry.Name];

    // The runtime's metrics (memory, garbage collections, threads) and those of the web server's connections. They cost nothing for each call.
    private static readonly string[] Meters = [GrainMeter.Name, JournalMeters.MeterName, "System.Runtime", "Microsoft.AspNetCore.Server.Kestrel"];

    /// <summary>Collects metrics.</summary>
    /// <param name="services">The services of the silo that serves REST.</param>
    public static void Add(IServiceCollection services) => services.AddOpenTelemetry()
        .ConfigureResource(static resource => resource.AddService(ServiceName))
        .WithMetrics(static metrics => metrics
            .AddMeter(Meters)
            .AddPrometheusExporter(static exporter => exporter.ScrapeEndpointPath = MetricsPath));

    /// <summary>Sends traces. If a caller has started a trace, the caller decides whether it is sent; of all other calls, a share is traced.</summary>
    /// <param name="services">The services of one silo of the process.</param>
    /// <param name="collector">The address of the collector (OTLP over gRPC).</param>
    /// <param name="percent">The share in percent.</param>
    public static void AddTraces(IServiceCollection services, Uri collector, int percent) => services.AddOpenTelemetry()
        .ConfigureResource(static resource => resource.AddService(ServiceName))
        .WithTracing(traces => traces
            .AddSource([.. Sources, "Microsoft.AspNetCore"])
            .SetSampler(CreateSampler(percent))
            .AddOtlpExporter(exporter => exporter.Endpoint = collector));

    public static Sampler CreateSampler(int percent) => new ParentBasedSampler(new TraceIdRatioBasedSampler(percent / 100.0));

    /// <summary>Serves the metrics to callers that may read them.</summary>
    /// <param name="application">The web application.</param>
    public static void Map(WebApplication application) =>
        application.MapPrometheusScrapingEndpoint().RequireAdministration(AdministrationArea.Metrics).DisableRateLimiting();
}
