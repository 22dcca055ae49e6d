using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Extensions;
using Medallion.Threading;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Options;

// The namespace of all such extensions: applications import it already.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers locks and a cache. They use the application's <see cref="ICsmrCaller"/>.</summary>
public static class CsmrServiceCollectionExtensions
{
    /// <summary>Registers a <see cref="CsmrLockProvider"/>, which is also the <see cref="IDistributedLockProvider"/>.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <returns>The application's services.</returns>
    public static IServiceCollection AddCsmrLocks(this IServiceCollection services, Action<CsmrLockOptions>? configure = null)
    {
        services.AddOptions<CsmrLockOptions>().Configure(configure ?? (static _ => { }))
            .Validate(static options => options.HasValidLease, CsmrLockOptions.LeaseRule).ValidateOnStart();
        return services
            .AddSingleton(static provider =>
                new CsmrLockProvider(provider.GetCaller(), provider.GetRequiredService<IOptions<CsmrLockOptions>>().Value))
            .AddSingleton<IDistributedLockProvider>(static provider => provider.GetRequiredService<CsmrLockProvider>());
    }

    /// <summary>Registers an <see cref="IDistributedCache"/>.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <returns>The application's services.</returns>
    public static IServiceCollection AddCsmrCache(this IServiceCollection services, Action<CsmrCacheOptions>? configure = null) => services
        .Configure(configure ?? (static _ => { }))
        .AddSingleton<IDistributedCache>(static provider => new CsmrCache(
            provider.GetCaller(),
            provider.GetRequiredService<IOptions<CsmrCacheOptions>>().Value,
            provider.GetService<TimeProvider>() ?? TimeProvider.System));
}
