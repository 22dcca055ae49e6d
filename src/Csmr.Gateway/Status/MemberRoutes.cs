using System.Globalization;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Status;

/// <summary>The routes that change the members and leaders of groups.</summary>
internal static class MemberRoutes
{
    public static void Map(IEndpointRouteBuilder routes, Plan plan, IClusterAdmin admin)
    {
        var group = routes.MapGroup("/v1/groups/{group}").RequireAdministration(AdministrationArea.Members);
        group.MapPost("/replicas", context => ServeAsync(context, plan, async id =>
        {
            if (await ReadAsync(context, ("node", JsonValueKind.String), ("witness", JsonValueKind.True)) is { } body)
            {
                var change = new MemberChange(body.Node, body.IsWitness, Removed: null);
                await (body.Node is null
                    ? JsonBody.WriteInvalidAsync(context, "'node' is missing: name the node that gets the replica")
                    : AnswerAsync(context, await admin.ChangeAsync(id, change, context.RequestAborted)));
            }
        }));
        group.MapDelete("/replicas/{replica}", context => ServeAsync(context, plan, async id =>
        {
            var name = RequestedNames.FromPath(context, "replica");
            await (int.TryParse(name.TrimStart('r'), NumberStyles.None, CultureInfo.InvariantCulture, out var replica)
                ? AnswerAsync(context, await admin.ChangeAsync(id, new MemberChange(Node: null, IsWitness: false, replica), context.RequestAborted))
                : JsonBody.WriteInvalidAsync(context, await ExplainNameAsync(context, plan, id, name)));
        }));
        group.MapPost("/leader", context => ServeAsync(context, plan, async id =>
        {
            if (await ReadAsync(context, ("node", JsonValueKind.String)) is { } body)
            {
                await AnswerAsync(context, await admin.HandOverAsync(id, body.Node, context.RequestAborted));
            }
        }));
    }

    /// <summary>Handles a request for a group of the plan.</summary>
    public static Task ServeAsync(HttpContext context, Plan plan, Func<GroupId, Task> serve)
    {
        var id = new GroupId(RequestedNames.FromPath(context, "group"));
        return plan.Group(id) is null
            ? ProblemWriter.WriteAsync(context, RequestedNames.UnknownGroup(plan, id))
            : serve(id);
    }

    /// <summary>Explains a name that is no replica's. Often it is that of the replica's node.</summary>
    private static async Task<string> ExplainNameAsync(HttpContext context, Plan plan, GroupId group, string name)
    {
        var cluster = await context.RequestServices.GetRequiredService<IClusterView>().GetStatusAsync(context.RequestAborted);
        var replicas = cluster.Groups.First(status => status.Id == group).Replicas;
        var all = string.Join(", ", replicas.Select(static replica => $"{replica.Id} on {replica.Node}"));
        return replicas.FirstOrDefault(replica => replica.Node == name) is { } there ? $"{name} is a node; its replica is {there.Id}"
            : plan.Nodes.Contains(name) ? $"{name} is a node without a replica of {group}; the group has {all}"
            : $"a replica has a name such as r0 or r1; the group has {all}";
    }

    private static Task<MemberBody?> ReadAsync(HttpContext context, params (string Name, JsonValueKind Kind)[] members) => JsonBody.ReadAsync(context, members, static json => new MemberBody(
        json.Member("node")?.GetString() is { } node ? RequestedNames.Of(node) : null,
        json.Member("witness")?.GetBoolean() ?? false));

    private static Task AnswerAsync(HttpContext context, ChangeReply reply) => reply.Outcome switch
    {
        ChangeOutcome.Done => JsonAnswer.WriteRecordAsync(
            context, new MemberChangeAnswer("done", reply.Replica is { } replica ? $"r{replica}" : null, reply.Leader)),
        ChangeOutcome.Refused => ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.Refused, reply.Reason ?? "")),
        ChangeOutcome.NotLeader => ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.Unavailable, $"No leader of the group could be reached. Nothing was changed. {reply.Reason}".TrimEnd()) { RetryAfterMs = 1000 }),
        _ => ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.OutcomeUnknown, reply.Reason ?? ExplainUnknown(RequestedNames.FromPath(context, "group")))),
    };

    private static string ExplainUnknown(string group) =>
        $"The leader was replaced during the change. 'csmr groups {group}' or GET /v1/groups/{group} shows whether it was done.";

    private sealed record MemberBody(string? Node, bool IsWitness);
}
