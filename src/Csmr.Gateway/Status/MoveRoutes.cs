using System.Text.Json;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Checkpoints;
using Csmr.Gateway.Invocations;
using Csmr.Grains.Moves;

namespace Csmr.Gateway.Status;

/// <summary>The route that moves a range of keys to another group.</summary>
internal static class MoveRoutes
{
    public static void Map(IEndpointRouteBuilder routes, Plan plan, IKeyMoves moves) => routes.MapGroup("/v1/groups/{group}")
        .RequireAdministration(AdministrationArea.Members)
        .MapPost("/moves", context => ServeAsync(context, plan, moves));

    // The path may also name a shard, or a service with 'movesTo'.
    private static Task ServeAsync(HttpContext context, Plan plan, IKeyMoves moves)
    {
        var name = RequestedNames.FromPath(context, "group");
        return plan.Shards.Any(shard => shard.Id.Name == name || (shard.MovesTo is not null && shard.Service == name))
            ? MoveAsync(context, new GroupId(name), moves)
            : MemberRoutes.ServeAsync(context, plan, home => MoveAsync(context, home, moves));
    }

    private static async Task MoveAsync(HttpContext context, GroupId home, IKeyMoves moves)
    {
        var body = await JsonBody.ReadAsync(context, [("into", JsonValueKind.String), ("from", JsonValueKind.String), ("to", JsonValueKind.String)], static json => new
        {
            Into = json.Member("into")?.GetString(),
            From = json.Member("from")?.GetString(),
            To = json.Member("to")?.GetString(),
        }, "from", "to");
        if (body is null)
        {
            return;
        }

        await (body.Into is { } group
            ? JobResponse.StartAsync(context, () => Task.FromResult(moves.Move(home, body.From, body.To, new GroupId(RequestedNames.Of(group)))))
            : JsonBody.WriteInvalidAsync(context, "'into' is missing: name the group that receives the keys"));
    }
}
