using Csmr.Gateway.Access;

namespace Csmr.Gateway.Workflows;

/// <summary>The rules for a method of Durable Task's protocol.</summary>
/// <param name="Access">The permission that it needs.</param>
internal sealed record WorkflowMethod(RouteAccess Access)
{
    private static readonly WorkflowMethod Known = new(RouteAccess.NotFound) { IsLimited = true };
    private static readonly WorkflowMethod Client = new(Needing(AdministrationArea.Workflows)) { IsLimited = true };
    private static readonly WorkflowMethod Administration = Client with { Audit = AuditMoment.End };
    private static readonly WorkflowMethod Wait = Client with { IsLimited = false, CheckPause = TimeSpan.FromSeconds(10) };
    private static readonly WorkflowMethod Worker = new(Needing(AdministrationArea.WorkflowWork));
    private static readonly WorkflowMethod Stream = Worker with { Audit = AuditMoment.Begin, CheckPause = TimeSpan.FromSeconds(1) };
    private static readonly WorkflowMethod History = new(Needing(AdministrationArea.Workflows, AdministrationArea.WorkflowWork));

    /// <summary>Whether the limits of requests count it. Waits must not take all places, and a refused result would repeat work.</summary>
    public bool IsLimited { get; init; }

    public AuditMoment Audit { get; init; }

    /// <summary>The time after which the permission of a call that still runs is checked again; null for a short call.</summary>
    public TimeSpan? CheckPause { get; init; }

    /// <summary>Finds the rules by the route and not by the path, so that another spelling of the path cannot avoid them.</summary>
    public static WorkflowMethod Of(Endpoint? endpoint) => (endpoint as RouteEndpoint)?.RoutePattern.RawText?.Split('/')[^1] switch
    {
        null or "Hello" or ['{', ..] => Known,
        "StartInstance" or "RaiseEvent" or "GetInstance" or "QueryInstances" or "ListInstanceIds" => Client,
        "WaitForInstanceStart" or "WaitForInstanceCompletion" => Wait,
        "StreamInstanceHistory" => History,
        "GetWorkItems" => Stream,
        var name when name.StartsWith("Complete", StringComparison.Ordinal) => Worker,
        var name when name.StartsWith("Abandon", StringComparison.Ordinal) => Worker,
        _ => Administration,
    };

    private static RouteAccess Needing(string area, string? or = null) => new(RoutePermission.Administration, area, or);
}

/// <summary>When the audit log gets a call that is allowed.</summary>
internal enum AuditMoment
{
    /// <summary>It is the daily work of a program, as the call of an operation is.</summary>
    Never = 0,

    Begin = 1,

    End = 2,
}
