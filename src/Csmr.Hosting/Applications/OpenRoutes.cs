using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Infrastructure;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Hosting.Applications;

/// <summary>Stops the start of an application whose <c>MapCsmr</c> would give all operations to each user of its login.</summary>
internal sealed class OpenRoutes : IStartupFilter
{
    private bool _hasAny;

    /// <summary>Marks routes that name no operations. The application adds their policy later, perhaps at a group above them.</summary>
    public void Watch(IEndpointConventionBuilder routes)
    {
        _hasAny = true;
        routes.WithMetadata(this);
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        next(app);
        var endpoints = _hasAny ? app.ApplicationServices.GetRequiredService<EndpointDataSource>().Endpoints : [];
        if (endpoints.OfType<RouteEndpoint>().FirstOrDefault(IsOpen) is { RoutePattern.RawText: { } path })
        {
            throw new InvalidOperationException(
                $"MapCsmr(\"{path[..path.LastIndexOf("/v1/", StringComparison.Ordinal)]}\") would let each user call all operations, with "
                + "any key. Add RequireAuthorization(\"POLICY\"), or name the operations in routes.Operations, or add AllowAnonymous().");
        }
    };

    private static bool IsOpen(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<OpenRoutes>() is not null && !endpoint.Metadata.Any(ChoosesUsers);

    // RequireAuthorization() without a policy only asks for a login.
    private static bool ChoosesUsers(object metadata) => metadata switch
    {
        IAllowAnonymous or IAuthorizationRequirementData => true,
        IAuthorizeData named => !string.IsNullOrWhiteSpace(named.Policy) || !string.IsNullOrWhiteSpace(named.Roles),
        AuthorizationPolicy policy => policy.Requirements.Any(static need => need is not DenyAnonymousAuthorizationRequirement),
        _ => false,
    };
}
