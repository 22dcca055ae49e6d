using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Csmr.Client;
using Csmr.Client.Hosting;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

// The namespace of all such extensions: applications import it already.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the client in an application.</summary>
public static class CsmrClientServiceExtensions
{
    /// <summary>
    /// Registers a <see cref="CsmrClient"/>, which is also the <see cref="ICsmrCaller"/>, and the typed interfaces of the built-in services, such as <see cref="IKeyValueStore"/>.
    /// The client connects in the background and tries until it succeeds. Calls wait for the connection, at most for their own time.
    /// </summary>
    /// <remarks>
    /// The typed interfaces use the exposed service <see cref="CsmrClientSettings.Service"/>. For another one, use its name as the key: <c>[FromKeyedServices("orders")] IJobQueue jobs</c>.
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Changes the settings that the section <c>Csmr</c> of the configuration gives; null to use them as they are.</param>
    /// <returns>The application's services.</returns>
    public static IServiceCollection AddCsmrClient(this IServiceCollection services, Action<CsmrClientSettings>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddOptions<CsmrClientSettings>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigureOptions<CsmrClientSettings>, SettingsSource>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<CsmrClientSettings>, SettingsSource>());
        if (configure is not null)
        {
            services.Configure(configure);
        }

        services.TryAddSingleton(static provider => CsmrClient.Start(provider.GetRequiredService<IOptions<CsmrClientSettings>>().Value.ToOptions(provider.GetService<ILoggerFactory>())));
        return services.AddCaller<CsmrClient>(static provider => provider.GetRequiredService<IOptions<CsmrClientSettings>>().Value.Service);
    }

    /// <summary>Registers the client for the cluster of a connection string, such as the one that an Aspire AppHost gives.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="connectionName">The name in <c>ConnectionStrings</c>. Its text is <c>csmr://host:port/cluster</c>, or has
    /// <c>Gateways</c> and <c>ClusterId</c>.</param>
    /// <param name="configure">Changes the settings that the section <c>Csmr</c> and the connection string give.</param>
    /// <returns>The application's services.</returns>
    [OverloadResolutionPriority(-1)]
    [SuppressMessage("ApiDesign", "RS0026", Justification = "The priority gives a call with null to the released overload.")]
    public static IServiceCollection AddCsmrClient(
        this IServiceCollection services, string connectionName, Action<CsmrClientSettings>? configure = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionName);
        services.AddCsmrClient().AddOptions<CsmrClientSettings>().Configure<IServiceProvider>((settings, provider) =>
        {
            settings.Use(NamedConnection.Read(provider, connectionName));
            configure?.Invoke(settings);
        }).ValidateOnStart();
        return services;
    }
}
