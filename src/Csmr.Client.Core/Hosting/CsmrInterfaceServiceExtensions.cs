using Csmr.Client;
using Csmr.Client.Hosting;

// The namespace of all such extensions: applications import it already.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers interfaces of the application that call operations.</summary>
public static class CsmrInterfaceServiceExtensions
{
    /// <summary>Lets the application ask for an interface that <see cref="CsmrServiceExtensions.Service"/> implements.</summary>
    /// <remarks>For a further exposed service, use its name as the key: <c>[FromKeyedServices("savings")] IBank bank</c>.</remarks>
    /// <typeparam name="T">An interface of your own, or a built-in one such as <see cref="IKeyValueStore"/>.</typeparam>
    /// <param name="services">The application's services.</param>
    /// <param name="service">The exposed service. If it is null, the interface's attribute counts, and then the client's setting.</param>
    /// <param name="names">The names of the operations in the composition, if they differ: <c>["put"] = "store-put"</c>.</param>
    /// <returns>The application's services.</returns>
    public static IServiceCollection AddCsmrService<T>(
        this IServiceCollection services, string? service = null, IReadOnlyDictionary<string, string>? names = null)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(services);
        return services.AddSingleton(provider => provider.GetTyped<T>(service, names)).AddTyped<T>();
    }
}
