using System.Text.Json;
using Csmr.Administration.Balancing;
using Csmr.Administration.Status;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Checkpoints;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Upkeep;

namespace Csmr.Gateway.Status;

/// <summary>The routes that verify replicas, show the balancer, and drain nodes.</summary>
internal static class UpkeepRoutes
{
    public static void Map(IEndpointRouteBuilder routes, Plan plan, IClusterUpkeep upkeep)
    {
        routes.MapRead("/v1/cluster/balance", context => AnswerBalanceAsync(context, upkeep))
            .RequireAdministration(AdministrationArea.Status, or: AdministrationArea.Members);
        routes.MapRead("/v1/cluster/removed-services", context => AnswerAsync(context, upkeep.ListRemovedAsync))
            .RequireAdministration(AdministrationArea.Status, or: AdministrationArea.Checkpoints);
        routes.MapPost("/v1/cluster/drop-service", context => ResetRoute.DropAsync(context, upkeep))
            .RequireAdministration(AdministrationArea.Checkpoints);
        var changes = routes.MapGroup("/v1").RequireAdministration(AdministrationArea.Members);
        changes.MapPost("/groups/{group}/verify", context =>
            MemberRoutes.ServeAsync(context, plan, group => VerifyAsync(context, group, upkeep)));
        changes.MapPost("/cluster/drain", context => DrainAsync(context, upkeep));
        changes.MapPost("/cluster/reset-groups", context => ResetRoute.ServeAsync(context, upkeep));
        changes.MapDelete("/cluster/drain", async context =>
        {
            await upkeep.EndDrainsAsync();
            await JsonAnswer.WriteRecordAsync(context, new DrainAnswer([], []));
        });
    }

    private static Task AnswerBalanceAsync(HttpContext context, IClusterUpkeep upkeep) => AnswerAsync(context, async () =>
    {
        var balance = await upkeep.GetBalanceAsync();
        return context.MaySeeBorders() ? balance : BalanceReport.HideKeys(balance);
    });

    private static async Task VerifyAsync(HttpContext context, GroupId group, IClusterUpkeep upkeep)
    {
        var body = await JsonBody.ReadAsync(
            context,
            [("repair", JsonValueKind.True), ("trust", JsonValueKind.String)],
            static json => new { Repair = json.Member("repair")?.GetBoolean(), Trust = json.Member("trust")?.GetString() });
        if (body is not null)
        {
            await AnswerAsync(context, () => body.Trust is null
                ? upkeep.VerifyAsync(group, body.Repair)
                : upkeep.OverruleAsync(group, RequestedNames.Of(body.Trust), body.Repair));
        }
    }

    private static async Task DrainAsync(HttpContext context, IClusterUpkeep upkeep)
    {
        if (await JsonBody.ReadAsync(context, [("nodes", JsonValueKind.Array)], ReadNodes) is { } nodes)
        {
            await (nodes.Length == 0
                ? JsonBody.WriteInvalidAsync(context, "'nodes' is missing or empty: list the nodes to empty")
                : AnswerAsync(context, () => upkeep.DrainAsync(nodes)));
        }
    }

    private static string[] ReadNodes(JsonElement body) =>
        [.. body.Member("nodes")?.EnumerateArray().Select(static node => RequestedNames.Of(node.GetString()!)) ?? []];

    private static async Task AnswerAsync<T>(HttpContext context, Func<Task<T>> ask)
    {
        try
        {
            await JsonAnswer.WriteRecordAsync(context, await ask());
        }
        catch (JobRefusedException cause)
        {
            await JobResponse.WriteAsync(context, cause);
        }
    }
}
