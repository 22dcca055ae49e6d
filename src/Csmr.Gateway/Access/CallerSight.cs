using System.Text;
using System.Text.Json.Nodes;
using Csmr.Administration;
using Csmr.Composition.Plans;

namespace Csmr.Gateway.Access;

/// <summary>Limits the descriptions of a composition to the operations that the caller may call.</summary>
internal static class CallerSight
{
    /// <summary>Returns null if the caller may see everything: there is no access control, or it may read all groups anyway.</summary>
    public static Principal? FindLimitedCaller(this HttpContext context) =>
        context.Features.Get<CallerIdentity>()?.Principal is { } caller && !caller.MayAdminister(AdministrationArea.Everything)
            ? caller
            : null;

    /// <summary>Names a permission that a caller lacks for a stream; null if it can read each key that the stream gives.</summary>
    public static string? FindMissing(this Principal caller, FollowedStore store) =>
        (caller.MayAdminister(AdministrationArea.Everything) ? [] : store.WholeReads).Prepend(store.Readers)
            .FirstOrDefault(reads => !reads.Any(caller.MayCall)) switch
        {
            null => null,
            [var read, ..] => AccessMiddleware.DescribePermission(read, RouteAccess.Default),
            _ => $"administer {AdministrationArea.Everything}",
        };

    /// <summary>Returns the plan with only the caller's operations and streams.</summary>
    public static Plan Limit(this HttpContext context, Plan plan) => context.FindLimitedCaller() is not { } caller ? plan : plan with
    {
        Operations = [.. plan.Operations.Where(caller.MayCall)],
        Followed = [.. plan.Followed.Where(store => caller.FindMissing(store) is null)],
    };

    /// <summary>Returns the answer to <c>GET /v1/operations</c> with only the caller's operations.</summary>
    public static byte[] Limit(this HttpContext context, Plan plan, byte[] description)
    {
        var shown = context.Limit(plan).Operations.Select(static one => one.FullName).ToHashSet(StringComparer.Ordinal);
        if (shown.Count == plan.Operations.Count)
        {
            return description;
        }

        var answer = JsonNode.Parse(description)!;
        var operations = answer["operations"]!.AsArray();
        operations.RemoveAll(one => !shown.Contains($"{one!["service"]}.{one["name"]}"));
        answer["partial"] = true;

        // A typed client finds the service of an entity by its read, which this caller may lack.
        var reads = plan.Operations.Where(static one => one.Name.StartsWith("read-", StringComparison.Ordinal))
            .Where(one => FindEntity(plan, one) is { } entity && one.Name == $"read-{entity}")
            .ToLookup(static one => one.Service, static one => one.Name["read-".Length..], StringComparer.Ordinal);
        foreach (var operation in operations.Where(one => reads.Contains($"{one!["service"]}")))
        {
            operation!["entities"] = new JsonArray([.. reads[$"{operation["service"]}"].Select(static name => JsonValue.Create(name))]);
        }

        return Encoding.UTF8.GetBytes(answer.ToJsonString());
    }

    private static string? FindEntity(Plan plan, OperationPlan operation) =>
        operation.Steps.Select(step => Grants.FindEntity(plan, step)).FirstOrDefault(static name => name is not null);
}
