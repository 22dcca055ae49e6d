using Csmr.Client;
using Microsoft.Extensions.DependencyInjection;

// The namespace of all such extensions: applications import it already.
namespace Microsoft.Extensions.Hosting;

/// <summary>Registers the client at the builder of an application.</summary>
public static class CsmrClientHostExtensions
{
    /// <summary>Registers the client for the cluster of a connection string, as <c>builder.Services.AddCsmrClient(name)</c> does.</summary>
    /// <param name="builder">The application's builder.</param>
    /// <param name="connectionName">The name in <c>ConnectionStrings</c>.</param>
    /// <param name="configure">Changes the settings that the section <c>Csmr</c> and the connection string give.</param>
    /// <returns>The builder.</returns>
    public static IHostApplicationBuilder AddCsmrClient(
        this IHostApplicationBuilder builder, string connectionName, Action<CsmrClientSettings>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddCsmrClient(connectionName, configure);
        return builder;
    }
}
