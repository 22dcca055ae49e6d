using Csmr.Hosting.Options;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Infrastructure;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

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
        if (endpoints.OfType<RouteEndpoint>().FirstOrDefault(one => IsOpen(one, app.ApplicationServices))?.RoutePattern.RawText is { } path)
        {
            var failure = new InvalidOperationException(
                $"MapCsmr(\"{path[..path.LastIndexOf("/v1/", StringComparison.Ordinal)]}\") would let each user call all operations, with "
                + "any key. Add RequireAuthorization(\"POLICY\") with a policy that asks for more than a login, or name the operations in "
                + "routes.Operations, or add AllowAnonymous().");
            UncaughtEnd.Expect(uncaught => uncaught == failure, StartException.Usage, failure.Message);
            throw failure;
        }
    };

    private static bool IsOpen(Endpoint endpoint, IServiceProvider services) =>
        endpoint.Metadata.GetMetadata<OpenRoutes>() is not null && !endpoint.Metadata.Any(one => ChoosesUsers(one, services));

    // RequireAuthorization() without a policy only asks for a login. An unknown name is left to the application's provider of policies.
    private static bool ChoosesUsers(object metadata, IServiceProvider services) => metadata switch
    {
        IAllowAnonymous or IAuthorizationRequirementData => true,
        IAuthorizeData named when !string.IsNullOrWhiteSpace(named.Roles) => true,
        IAuthorizeData named when !string.IsNullOrWhiteSpace(named.Policy) =>
            services.GetRequiredService<IOptions<AuthorizationOptions>>().Value.GetPolicy(named.Policy) is not { } known
            || ChoosesUsers(known, services),
        AuthorizationPolicy policy => policy.Requirements.Any(static need => need is not DenyAnonymousAuthorizationRequirement),
        _ => false,
    };
}
