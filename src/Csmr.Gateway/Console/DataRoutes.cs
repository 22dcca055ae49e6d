using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Csmr.Gateway.Status;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Console;

/// <summary>
/// The routes that read the data of one group, also of a service that the composition does not expose. So they need the permission for everything, and are recorded in the audit log.
/// </summary>
internal static class DataRoutes
{
    public static void Map(IEndpointRouteBuilder routes, Plan plan, IServiceReader reader, IClusterHistory history, RestOptions options)
    {
        var data = routes.MapGroup("/v1/groups/{group}").RequireAdministration(AdministrationArea.Everything);
        data.MapPost("/data/{operation}", context =>
            ServeShardAsync(context, plan, shard => AnswerAsync(context, plan, shard, reader, options)));
        data.MapRead("/waiters", context => MemberRoutes.ServeAsync(context, plan, async group =>
        {
            var waiters = await history.GetWaitersAsync(group, context.Request.Query["key"].ToString());
            await JsonAnswer.WriteRecordAsync(context, ConsoleAnswers.Waiters(waiters));
        }));
        routes.MapRead("/v1/groups/{group}/lengths", context => ServeQueueAsync(context, plan, async (group, queue) =>
            await JsonAnswer.WriteRecordAsync(context, ConsoleAnswers.Lengths(await history.GetLengthsAsync(group, queue)))))
            .RequirePrincipal();
        routes.MapRead("/v1/groups/{group}/workers", context => ServeQueueAsync(context, plan, async (group, queue) =>
            await JsonAnswer.WriteRecordAsync(context, ConsoleAnswers.Workers(await history.GetWorkersAsync(group, queue)))))
            .RequirePrincipal();
    }

    // A shared group has several machines, so the path names one of its shards.
    private static Task ServeShardAsync(HttpContext context, Plan plan, Func<GroupId, Task> answer) =>
        plan.Shard(new GroupId(RequestedNames.FromPath(context, "group"))) is { } shard
            ? answer(shard.Id)
            : MemberRoutes.ServeAsync(context, plan, group => ProblemWriter.WriteAsync(context, new Problem(
                ProblemTypes.InvalidArgument,
                $"Group '{group}' is shared. Name one of its shards: "
                + $"{string.Join(", ", plan.Group(group)!.Shards.Select(static one => one.Id))}.")));

    // A caller that may count the jobs of a group's queues may also see their earlier numbers and their workers.
    private static Task ServeQueueAsync(HttpContext context, Plan plan, Func<GroupId, string, Task> answer)
    {
        var id = new GroupId(RequestedNames.FromPath(context, "group"));
        if (context.Features.Get<CallerIdentity>()?.Principal is { } principal && !principal.MayAdminister(AdministrationArea.Everything)
            && !ConsoleAnswers.FindReads(plan, principal).Select(static read => read.Steps[0])
                .Any(step => step.Operation.OfferedName == "stats" && step.Router.Groups.Contains(id)))
        {
            const string Needed = "call stats of this group, or administer *";
            var audit = context.RequestServices.GetService<AuditLog>();
            return AccessMiddleware.RefuseAsync(context, AccessMiddleware.CreateRefusal(principal, Needed), Needed, audit);
        }

        return MemberRoutes.ServeAsync(context, plan, group => answer(group, context.Request.Query["queue"].ToString()));
    }

    private static async Task AnswerAsync(HttpContext context, Plan plan, GroupId group, IServiceReader reader, RestOptions options)
    {
        if (JsonMedia.FindFault(context.Request) is { } fault)
        {
            await ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.UnsupportedMediaType, fault));
            return;
        }

        if (await BodyReader.ReadAsync(context.Request, options.BodyBytesMax) is not { } arguments)
        {
            await ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.TooLarge, $"The body is larger than {options.BodyBytesMax} bytes."));
            return;
        }

        var operation = RequestedNames.FromPath(context, "operation");
        GroupId? at = context.Request.Query["at"].ToString() is { Length: > 0 } holder ? new GroupId(RequestedNames.Of(holder)) : null;
        if (at is { } other && FindFault(plan, plan.Shard(group)!, other) is { } wrong)
        {
            await ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.InvalidArgument, wrong));
            return;
        }

        var reply = await reader.ReadAsync(group, operation, arguments, at, context.RequestAborted);
        await (reply.Status == CallStatus.Done
            ? JsonAnswer.WriteAsync(context, reply.Body)
            : ProblemWriter.WriteAsync(context, reply.Code == "unknown-operation"
                ? new Problem(ProblemTypes.UnknownOperation, $"The state machine of group '{group}' has no operation '{Problem.Shown(operation)}' that only reads.")
                : Problem.Of(new InvocationRequest { Operation = operation, Arguments = arguments }, reply)));
    }

    /// <summary>Tells why a group cannot have keys of another one; null if it can.</summary>
    private static string? FindFault(Plan plan, ShardPlan home, GroupId at)
    {
        var machine = home.Definition.Name;
        return plan.Group(at) is not { } other ? $"'at' is '{Problem.Shown(at.Name)}', but the composition has no such group."
            : other.Shards.All(shard => shard.Definition.Name != machine)
                ? $"'at' names a group that has keys of '{home.Id}' after a move. '{home.Id}' is a {machine}, but '{at}' is a "
                    + $"{other.MachineNames}."
            : home.Machine.Create(home.Settings) is not IDivisibleStateMachine ? $"The keys of a {machine} cannot be moved. Leave out 'at'."
            : null;
    }
}
