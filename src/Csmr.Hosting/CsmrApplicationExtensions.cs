using System.Text.Json;
using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Hosting.Applications;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

// The namespace of all such extensions: applications import it already.
namespace Microsoft.Extensions.Hosting;

/// <summary>Adds the server of CSMR to an application.</summary>
public static class CsmrApplicationExtensions
{
    private const string NotStarted = "The server has not started. It starts with the application, so call it after app.StartAsync().";

    /// <summary>
    /// Runs the server with this program's entities, and registers an <see cref="ICsmrCaller"/> and the typed interfaces. The settings
    /// come from the section <c>Csmr:Server</c>, or from <c>CSMR_</c> variables. The manifest is <c>csmr.yaml</c> beside the program.
    /// </summary>
    /// <remarks>If the server cannot start, the application's start throws. If it fails later, the exit code is 1.</remarks>
    /// <typeparam name="TBuilder">The kind of the builder.</typeparam>
    /// <param name="builder">The builder of a web application, or of another host.</param>
    /// <param name="configureJson">Changes the JSON format of the caller's arguments and results.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">The application has a server or a client already.</exception>
    public static TBuilder AddCsmr<TBuilder>(this TBuilder builder, Action<JsonSerializerOptions>? configureJson = null)
        where TBuilder : IHostApplicationBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        if (services.Any(static service => service.ServiceType == typeof(CsmrClient) && !service.IsKeyedService))
        {
            throw new InvalidOperationException("The application has a server or a client of CSMR already. Call only AddCsmr, and once.");
        }

        services.AddSingleton(static provider =>
            ApplicationSettings.Read(provider.GetRequiredService<IConfiguration>()) with { IsInApplication = true });
        services.AddOptions<HostOptions>().PostConfigure<ServerOptions>(AddDrainTime);
        ApplicationTelemetry.Add(services);
        services.AddSingleton<ApplicationServer>();
        services.AddSingleton<OpenRoutes>();
        services.AddSingleton<IStartupFilter>(static provider => provider.GetRequiredService<OpenRoutes>());

        // The first service starts first, and stops last.
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(static host => host.GetRequiredService<ApplicationServer>()));
        services.AddSingleton(provider =>
        {
            var server = provider.GetRequiredService<ApplicationServer>();
            var options = new CsmrClientOptions { ClusterId = "", ConfigureJson = configureJson };
            var first = new FirstConnection(server.Started, static () => NotStarted);
            return new CsmrClient(() => server.Cluster, provider, options, host: null, first);
        });
        ProgramServices.AddCaller(services);
        services.AddSingleton<IWorkflowHost, ApplicationWorkflows>();
        return builder;
    }

    private static void AddDrainTime(HostOptions host, ServerOptions server)
    {
        if (host.ShutdownTimeout != Timeout.InfiniteTimeSpan)
        {
            host.ShutdownTimeout += TimeSpan.FromSeconds(server.DrainSeconds);
        }
    }
}
