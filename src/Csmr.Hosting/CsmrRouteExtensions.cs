using System.Diagnostics.CodeAnalysis;
using Csmr.Gateway.Hosting;
using Csmr.Hosting;
using Csmr.Hosting.Applications;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

// The namespace of all such extensions: applications import it already.
namespace Microsoft.AspNetCore.Builder;

/// <summary>Offers operations among the routes of an application.</summary>
public static class CsmrRouteExtensions
{
    /// <summary>
    /// Offers exposed operations as <c>POST {prefix}/v1/{operation}</c>, with the headers and answers of REST. The application
    /// starts only if you name the operations, require a policy, or add <c>AllowAnonymous</c>. Without that last one, a caller must be
    /// logged in. The console and the administration stay on the server's own port.
    /// </summary>
    /// <param name="routes">The application, or a group of its routes.</param>
    /// <param name="prefix">The beginning of the paths, such as <c>/staff</c>.</param>
    /// <param name="configure">Sets options.</param>
    /// <returns>The routes, for <c>RequireAuthorization</c> and the like.</returns>
    /// <exception cref="InvalidOperationException">The application has not called <c>AddCsmr</c>.</exception>
    public static IEndpointConventionBuilder MapCsmr(
        this IEndpointRouteBuilder routes, [StringSyntax("Route")] string prefix = "", Action<CsmrRouteOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(routes);
        var server = routes.ServiceProvider.GetService<ApplicationServer>()
            ?? throw new InvalidOperationException("MapCsmr needs the server. Call builder.AddCsmr() before builder.Build().");
        var options = new CsmrRouteOptions();
        configure?.Invoke(options);
        var offered = new ApplicationRoutes(options.Operations, options.IdentifyUser);
        server.WhenStarted(silos => offered.Open(silos.Settings[0].Plan, silos.Settings[0].Rest, silos.Services));
        var group = routes.MapGroup(prefix);
        offered.Map(group);
        if (options.Operations is null)
        {
            routes.ServiceProvider.GetRequiredService<OpenRoutes>().Watch(group);
        }

        return group;
    }
}
