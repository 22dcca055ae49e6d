namespace Csmr.Gateway.Access;

/// <summary>The areas of administration that a role can contain.</summary>
public static class AdministrationArea
{
    /// <summary>See the cluster: silos, groups and replicas.</summary>
    public const string Status = "status";

    /// <summary>Read the metrics.</summary>
    public const string Metrics = "metrics";

    /// <summary>Change the members and leaders of groups.</summary>
    public const string Members = "members";

    /// <summary>Create, download and restore checkpoints.</summary>
    public const string Checkpoints = "checkpoints";

    /// <summary>Start, read, change and delete the instances of workflows.</summary>
    public const string Workflows = "workflows";

    /// <summary>Run workflows and activities. A worker can make a workflow call each operation under <c>calls</c>.</summary>
    public const string WorkflowWork = "workflow-work";

    /// <summary>All areas, including future ones.</summary>
    public const string Everything = "*";

    /// <summary>All values.</summary>
    internal static IReadOnlyList<string> All { get; } = [Status, Metrics, Members, Checkpoints, Workflows, WorkflowWork, Everything];

    /// <summary>Whether requests in an area are recorded in the audit log. Monitoring reads the others every few seconds.</summary>
    internal static bool IsAudited(string area) => area is not (Status or Metrics);
}

/// <summary>
/// Sets the permissions that routes require if there is an access file. The route of an operation requires that operation. Routes without a setting require
/// <see cref="AdministrationArea.Everything"/>.
/// </summary>
public static class RouteAccessExtensions
{
    /// <summary>Requires an area of administration for routes, and records their requests in the audit log.</summary>
    /// <param name="routes">The routes, or a group of them.</param>
    /// <param name="area">One of <see cref="AdministrationArea"/>.</param>
    /// <param name="or">An alternative area; null for none.</param>
    /// <typeparam name="T">The type of the builder.</typeparam>
    /// <returns>The routes.</returns>
    public static T RequireAdministration<T>(this T routes, string area, string? or = null)
        where T : IEndpointConventionBuilder => routes.WithMetadata(new RouteAccess(RoutePermission.Administration, area, or));

    /// <summary>Opens routes to all callers with a key or token.</summary>
    internal static T RequirePrincipal<T>(this T routes)
        where T : IEndpointConventionBuilder => routes.WithMetadata(new RouteAccess(RoutePermission.Principal, ""));

    /// <summary>Opens routes to all callers.</summary>
    internal static T AllowUnauthenticated<T>(this T routes)
        where T : IEndpointConventionBuilder => routes.WithMetadata(new RouteAccess(RoutePermission.Nothing, ""));
}

/// <summary>The kind of permission that a route requires.</summary>
internal enum RoutePermission
{
    /// <summary>No permission.</summary>
    Nothing = 0,

    /// <summary>Any valid key or token.</summary>
    Principal = 1,

    /// <summary>An area of administration.</summary>
    Administration = 2,
}

/// <summary>The permission that a route requires, as metadata of the route.</summary>
/// <param name="Need">The kind of permission.</param>
/// <param name="Area">The area of administration.</param>
/// <param name="Or">An alternative area; null for none.</param>
internal sealed record RouteAccess(RoutePermission Need, string Area, string? Or = null)
{
    /// <summary>The default for routes without a setting.</summary>
    public static RouteAccess Default { get; } = new(RoutePermission.Administration, AdministrationArea.Everything);

    /// <summary>For requests without a matching route or method.</summary>
    public static RouteAccess NotFound { get; } = new(RoutePermission.Principal, "");
}
