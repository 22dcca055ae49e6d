using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Serialization.Configuration;
using Orleans.Serialization.TypeSystem;

namespace Csmr.Hosting.Silos;

/// <summary>Saves work of Orleans at the start of a silo.</summary>
internal static class QuickStart
{
    private static readonly ConcurrentDictionary<int, TypeConverter> ByCountOfTypes = [];

    public static void Use(IServiceCollection services, SiloSettings settings)
    {
        // A program may add filters for types.
        if (settings.HasProgramServices)
        {
            return;
        }

        // It lists the names of all types that can be sent. These are the same in each silo, until another assembly is loaded.
        services.AddSingleton(static silo => ByCountOfTypes.GetOrAdd(
            silo.GetRequiredService<IOptions<TypeManifestOptions>>().Value.Serializers.Count,
            static (_, silo) => ActivatorUtilities.CreateInstance<TypeConverter>(silo),
            silo));
    }
}
