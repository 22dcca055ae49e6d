using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Client;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Csmr.Gateway.Status;
using Csmr.Grains.Checkpoints;

namespace Csmr.Gateway.Checkpoints;

/// <summary>The route that deletes any entity. The key is in the body, because logs have the paths.</summary>
internal static class DeleteKeyRoute
{
    public static void Map(IEndpointRouteBuilder routes, IEntityDeletion deletion) => routes
        .MapPost("/v1/cluster/services/{service}/delete-key", context =>
            CheckpointRoutes.ServeAsync(context, () => RunAsync(context, deletion)))
        .RequireAdministration(AdministrationArea.Checkpoints);

    private static async Task RunAsync(HttpContext context, IEntityDeletion deletion)
    {
        var headers = new HeaderReader(context.Request.Headers);
        var idempotencyKey = headers.Key(HeaderNames.IdempotencyKey);
        if (headers.Problem is { } problem)
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        var key = await JsonBody.ReadAsync(context, [("key", JsonValueKind.String)], static json => json.Member("key")?.GetString() ?? "");
        if (key is null)
        {
            return;
        }

        var request = new InvocationRequest { Operation = "delete-key", Arguments = [.. "{}"u8], IdempotencyKey = idempotencyKey };
        var caller = context.Features.Get<CallerIdentity>()?.Principal?.Id;
        var reply = await deletion.DeleteAsync(RequestedNames.FromPath(context, "service"), key, request, caller);
        await (reply.Status == CallStatus.Done
            ? JsonAnswer.WriteRecordAsync(
                context, new DeletedKeyAnswer(JsonElement.Parse(reply.Body).GetProperty("result").GetBoolean()))
            : ProblemWriter.WriteAsync(context, Problem.Of(request, reply) with { Steps = null }));
    }
}
