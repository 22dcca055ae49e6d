using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Csmr.Client.Hosting;

/// <summary>Registers what every client offers to an application.</summary>
internal static class CallerRegistration
{
    /// <summary>
    /// Registers a client as the <see cref="ICsmrCaller"/>, and the typed interfaces of the built-in services. All of them use the registered <see cref="ICsmrCaller"/>, so a test can replace it.
    /// </summary>
    /// <typeparam name="T">The client. It is registered already.</typeparam>
    /// <param name="services">The application's services.</param>
    /// <param name="findService">Returns the exposed service for the typed interfaces; null if the names of its operations are unique.</param>
    /// <returns>The application's services.</returns>
    public static IServiceCollection AddCaller<T>(this IServiceCollection services, Func<IServiceProvider, string?> findService)
        where T : class, ICsmrCaller
    {
        services.TryAddSingleton<ICsmrCaller>(static provider => provider.GetRequiredService<T>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, ClientLifetime>());
        services.TryAddSingleton(provider => new DefaultService(findService(provider)));
        return services
            .AddTyped<IKeyValueStore>()
            .AddTyped<ILockService>()
            .AddTyped<IRecordLog>()
            .AddTyped<IJobQueue>()
            .AddTyped<IRegistry>()
            .AddTyped<ISchedules>()
            .AddTyped<ICounter>()
            .AddTyped<IRandomSource>();
    }

    /// <summary>Registers an interface for its own or the default service, and with the name of any other service as the key.</summary>
    public static IServiceCollection AddTyped<T>(this IServiceCollection services)
        where T : class
    {
        services.TryAddSingleton(static provider => provider.GetTyped<T>(service: null, names: null));
        services.TryAddKeyedSingleton(KeyedService.AnyKey, static (provider, service) => provider.GetCaller().Service<T>(
            service as string
            ?? throw new InvalidOperationException($"The key of a keyed {typeof(T).Name} must be the name of an exposed service.")));
        return services;
    }

    public static T GetTyped<T>(this IServiceProvider provider, string? service, IReadOnlyDictionary<string, string>? names)
        where T : class =>
            provider.GetCaller().Service<T>(service ?? CsmrServiceAttribute.Find(typeof(T)) ?? provider.GetDefaultService(), names);

    public static ICsmrCaller GetCaller(this IServiceProvider provider) => provider.GetService<ICsmrCaller>()
        ?? throw new InvalidOperationException(
            "The application has no client. Call AddCsmrClient or AddCsmrRestClient, or register an InMemoryCluster as the ICsmrCaller.");

    /// <summary>Returns the client's setting <c>Service</c>; null if it has none.</summary>
    public static string? GetDefaultService(this IServiceProvider provider) =>
        provider.GetService<DefaultService>()?.Name is var name && string.IsNullOrWhiteSpace(name) ? null : name;

    private sealed record DefaultService(string? Name);
}
