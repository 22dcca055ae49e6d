using System.Security.Claims;
using Csmr.Administration;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Console;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Csmr.Gateway.Status;
using Csmr.Grains.Routing;
using Microsoft.AspNetCore.Authorization;

namespace Csmr.Gateway.Hosting;

/// <summary>Serves operations in the web server of an application, for the users of its login.</summary>
/// <param name="grants">The offered operations, written as in an access file; null for <c>service.*</c> of each service.</param>
/// <param name="identify">Returns the id of a user; null if the user has none.</param>
public sealed class ApplicationRoutes(IReadOnlyList<string>? grants, Func<ClaimsPrincipal, string?> identify)
{
    private const string OperationValue = "csmrOperation";
    private const string ServiceValue = "csmrService";

    private RequestDelegate _serve = static context => RefuseAsync(context, ProblemTypes.NotReady, "The server has not started.");

    /// <summary>Adds the routes. The manifest is not read yet, so they take any name.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost($"/v1/{{{OperationValue}}}", context => _serve(context));
        routes.MapPost($"/v1/services/{{{ServiceValue}}}/{{{OperationValue}}}", context => _serve(context));
        routes.MapRead(OperationRoutes.ListPath, context => _serve(context));
    }

    /// <summary>Connects the routes with a silo.</summary>
    /// <exception cref="InvalidOperationException">A grant names no operation.</exception>
    public void Open(Plan plan, RestOptions options, IServiceProvider silo)
    {
        var invoker = silo.GetRequiredService<IInvoker>();
        var offered = grants?.SelectMany(grant => FindGranted(plan, grant))
            ?? plan.Operations.Where(one => Grants.Covers(plan, Grants.AllServices, one));
        Role[] roles = [new("", offered.Select(static one => one.UniqueName).ToHashSet(StringComparer.Ordinal), new HashSet<string>())];
        var unsent = silo.GetService<UnsentAnswers>() ?? new UnsentAnswers(options.UnsentBytesMax, TimeProvider.System);
        var endpoints = new OperationEndpoints(plan, options, invoker, silo.GetRequiredService<ILogger<InvocationEndpoint>>(), audit: null)
            .Endpoints.Cast<RouteEndpoint>().OrderBy(static endpoint => endpoint.Order)
            .ToLookup(static endpoint => endpoint.RoutePattern.RawText!, StringComparer.OrdinalIgnoreCase);
        var limits = new RequestLimits(
            context =>
            {
                context.Features.Set(unsent);
                return HttpMethods.IsPost(context.Request.Method)
                    ? CallAsync(context, plan, endpoints)
                    : JsonAnswer.WriteAsync(context, context.Limit(plan, invoker.Describe()));
            },
            options);
        var log = silo.GetRequiredService<ILogger<ProblemMiddleware>>();
        _serve = new ProblemMiddleware(context => AdmitAsync(context, roles, limits.InvokeAsync), new ServedPlan(plan), log).InvokeAsync;
    }

    private static OperationPlan[] FindGranted(Plan plan, string grant)
    {
        OperationPlan[] granted = [.. plan.Operations.Where(operation => Grants.Covers(plan, grant, operation))];
        if (granted.Length > 0)
        {
            return granted;
        }

        var hint = Suggestion.Among(grant, "there are", plan.Operations.Select(static operation => operation.FullName));
        throw new InvalidOperationException($"MapCsmr finds no exposed operation '{grant}'. Write service.operation or service.*: {hint}");
    }

    private static async Task CallAsync(HttpContext context, Plan plan, ILookup<string, RouteEndpoint> endpoints)
    {
        var name = (string)context.GetRouteValue(OperationValue)!;
        var service = (string?)context.GetRouteValue(ServiceValue);
        if (endpoints[service is null ? $"/v1/{name}" : $"/v1/services/{service}/{name}"].FirstOrDefault() is not { } endpoint)
        {
            await ProblemWriter.WriteAsync(context, Problem.OfUnknownOperation(context.Limit(plan), service, name));
        }
        else if (!await AccessMiddleware.TryRefuseAsync(context, endpoint.Metadata.GetOrderedMetadata<OperationPlan>(), audit: null))
        {
            await WorkerNames.ServeAsync(context, endpoint.RequestDelegate!);
        }
    }

    private static Task RefuseAsync(HttpContext context, ProblemType type, string detail) =>
        ProblemWriter.WriteAsync(context, new Problem(type, detail) { Outcome = Certainty.NotDone });

    private Task AdmitAsync(HttpContext context, Role[] roles, RequestDelegate next)
    {
        var isLoggedIn = context.User.Identities.Any(static identity => identity.IsAuthenticated);
        if (!isLoggedIn && context.GetEndpoint()?.Metadata.GetMetadata<IAllowAnonymous>() is null)
        {
            return RefuseAsync(context, ProblemTypes.Unauthenticated, "Log in first. To serve everybody, add AllowAnonymous() to MapCsmr.");
        }

        var user = isLoggedIn ? identify(context.User) : "";
        if (isLoggedIn && string.IsNullOrEmpty(user))
        {
            return RefuseAsync(context, ProblemTypes.Forbidden, "The login does not say who you are. Set IdentifyUser in MapCsmr.");
        }

        // Any page can send such a request with the user's cookies. With a type of JSON, the browser asks the application first (CORS).
        if (string.IsNullOrEmpty(context.Request.ContentType) && CrossOriginCalls.IsFrom(context.Request))
        {
            return RefuseAsync(context, ProblemTypes.Forbidden, $"A page of another address must send Content-Type: application/json.");
        }

        context.Features.Set(new CallerIdentity(new Principal(user!, roles) { User = user }, ""));
        return next(context);
    }
}
