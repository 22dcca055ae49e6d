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
        return services
            .AddTyped<IKeyValueStore>(findService)
            .AddTyped<ILockService>(findService)
            .AddTyped<IRecordLog>(findService)
            .AddTyped<IJobQueue>(findService)
            .AddTyped<IRegistry>(findService)
            .AddTyped<ISchedules>(findService)
            .AddTyped<ICounter>(findService)
            .AddTyped<IRandomSource>(findService);
    }

    private static IServiceCollection AddTyped<T>(this IServiceCollection services, Func<IServiceProvider, string?> findService)
        where T : class
    {
        services.TryAddSingleton(provider => provider.GetRequiredService<ICsmrCaller>().Service<T>(findService(provider) is var service && string.IsNullOrWhiteSpace(service) ? null : service));
        services.TryAddKeyedSingleton(KeyedService.AnyKey, static (provider, service) =>
            provider.GetRequiredService<ICsmrCaller>().Service<T>(service as string ?? throw new InvalidOperationException($"The key of a keyed {typeof(T).Name} must be the name of an exposed service.")));
        return services;
    }
}
