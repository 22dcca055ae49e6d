using Csmr.Composition.Plans;
using Csmr.Gateway.Problems;

namespace Csmr.Gateway.Access;

/// <summary>
/// Checks whether the caller may use the route of a request, before the body is read. The decision depends on the route
/// and not on the path, so that another spelling of the path cannot avoid it.
/// </summary>
/// <param name="next">The next middleware.</param>
/// <param name="control">Identifies callers; null if there is no access file and only the audit log is enabled.</param>
/// <param name="audit">Records administration and refusals; null if it is disabled.</param>
internal sealed class AccessMiddleware(RequestDelegate next, AccessControl? control, AuditLog? audit)
{
    /// <summary>Identifies the caller, for the limits and for the decision.</summary>
    public static async Task IdentifyAsync(HttpContext context, AccessControl control, RequestDelegate next)
    {
        context.Features.Set(await control.IdentifyAsync(context.Request));
        await next(context);
    }

    /// <summary>Refuses a call and records it.</summary>
    public static Task RefuseAsync(HttpContext context, Problem problem, string needed, AuditLog? audit)
    {
        RestMeter.Refused(problem.Type.Slug);
        audit?.Refused(context, needed, problem.Type.Status, problem.Detail);
        if (problem.Type == ProblemTypes.Unauthenticated)
        {
            context.Response.Headers.WWWAuthenticate = "Bearer";
        }

        return ProblemWriter.WriteAsync(context, problem);
    }

    public Task InvokeAsync(HttpContext context)
    {
        var endpoint = context.GetEndpoint();
        var operation = endpoint?.Metadata.GetMetadata<OperationPlan>();
        var access = endpoint?.Metadata.GetMetadata<RouteAccess>() ?? (endpoint is RouteEndpoint ? RouteAccess.Default : RouteAccess.NotFound);
        if (control is not null && (operation is not null || access.Need != RoutePermission.Nothing) && CheckPermission(context, operation, access) is { } refusal)
        {
            return RefuseAsync(context, refusal, DescribePermission(operation, access), audit);
        }

        return audit is not null && operation is null && access.Need == RoutePermission.Administration && AdministrationArea.IsAudited(access.Area)
            ? AdministerAsync(context, access.Area)
            : next(context);
    }

    /// <summary>Returns the refusal of an identified caller; null if it may go on.</summary>
    public static Problem? CheckPermission(HttpContext context, OperationPlan? operation, RouteAccess access)
    {
        var identity = context.Features.Get<CallerIdentity>()!;
        if (identity.Principal is not { } principal)
        {
            return new Problem(ProblemTypes.Unauthenticated, identity.Reason) { Outcome = Certainty.NotDone };
        }

        var isAllowed = operation is not null ? principal.MayCall(operation)
            : access.Need == RoutePermission.Principal || principal.MayAdminister(access.Area) || (access.Or is { } other && principal.MayAdminister(other));
        return isAllowed ? null : CreateRefusal(principal, DescribePermission(operation, access));
    }

    /// <summary>Refuses a request whose body calls an operation that the caller may not call, and records it.</summary>
    /// <returns>Whether it was refused; false if the caller may call all operations, or if there is no access file.</returns>
    public static async Task<bool> TryRefuseAsync(HttpContext context, IEnumerable<OperationPlan> called, AuditLog? audit)
    {
        if (context.Features.Get<CallerIdentity>()?.Principal is not { } principal
            || called.FirstOrDefault(operation => !principal.MayCall(operation)) is not { } missing)
        {
            return false;
        }

        var needed = principal.User is null ? DescribePermission(missing, RouteAccess.Default) : $"call {missing.FullName}";
        await RefuseAsync(context, CreateRefusal(principal, needed), needed, audit);
        return true;
    }

    public static Problem CreateRefusal(Principal principal, string needed)
    {
        var detail = principal.User is null
            ? $"'{principal.Name}' has no role that allows {needed}."
            : $"The application does not offer to {needed} at this path.";
        return new Problem(ProblemTypes.Forbidden, detail) { Outcome = Certainty.NotDone };
    }

    public static string DescribePermission(OperationPlan? operation, RouteAccess access) =>
        operation is { Needs.Count: > 0 } ? $"call {string.Join(" and ", operation.Needs.Select(static one => one.FullName))}"
        : operation is not null ? $"call {operation.FullName}"
        : access.Need == RoutePermission.Administration ? $"administer {access.Area}{(access.Or is { } or ? $" or {or}" : "")}"
        : "to be known";

    private async Task AdministerAsync(HttpContext context, string area)
    {
        try
        {
            await next(context);
        }
        catch
        {
            context.Response.StatusCode = StatusCodes.Status500InternalServerError;
            throw;
        }
        finally
        {
            audit!.Administered(context, $"administer {area}");
        }
    }
}
