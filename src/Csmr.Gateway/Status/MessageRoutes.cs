using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Client;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Status;

/// <summary>The routes for failed messages. They show and change the data of any service, so they need each permission.</summary>
internal static class MessageRoutes
{
    private const int LimitDefault = 100;

    private static readonly ParameterDefinition[] Query =
    [
        new("after", ValueType.String, "") { IsOptional = true },
        new("limit", ValueType.Long, "") { IsOptional = true, Minimum = 1, Maximum = 500 },
        new("waiting", ValueType.Bool, "") { IsOptional = true },
    ];

    private static readonly (string, JsonValueKind)[] Members =
        [("service", JsonValueKind.String), ("key", JsonValueKind.String), ("number", JsonValueKind.Number)];

    private static readonly (string, JsonValueKind)[] MembersOfDrop =
        [.. Members, ("waiting", JsonValueKind.True), ("to", JsonValueKind.String)];

    public static void Map(IEndpointRouteBuilder routes, Plan plan, IClusterMessages messages)
    {
        var cluster = routes.MapGroup("/v1/cluster").RequireAdministration(AdministrationArea.Everything);
        cluster.MapRead("/messages", context => ListAsync(context, messages));
        cluster.MapPost("/messages/resend", context => EndAsync(context, plan, messages, sendsAgain: true));
        cluster.MapPost("/messages/drop", context => EndAsync(context, plan, messages, sendsAgain: false));
    }

    private static async Task ListAsync(HttpContext context, IClusterMessages messages)
    {
        if (!QueryArguments.TryRead(context.Request.Query, Query, out var given, out var problem))
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        var limit = given[1].IsNull ? LimitDefault : (int)given[1].AsLong();
        var listsWaiting = !given[2].IsNull && given[2].AsBool();
        await (await messages.ListAsync(given[0].IsNull ? null : given[0].AsString(), limit, listsWaiting) is { } page
            ? JsonAnswer.WriteRecordAsync(context, page)
            : JsonBody.WriteInvalidAsync(context, "'after' must be the 'next' of an earlier answer"));
    }

    private static async Task EndAsync(HttpContext context, Plan plan, IClusterMessages messages, bool sendsAgain)
    {
        if (await JsonBody.ReadAsync(context, sendsAgain ? Members : MembersOfDrop, Read, "number", "to") is not { } body)
        {
            return;
        }

        var senders = plan.ListSenders().SelectMany(static group => group.Shards).ToList();
        var group = senders.Find(one => one.Service == body.Service && one.Part == (one.Function?.FindPartition(body.Key) ?? 0));
        var flaw = body.Key.Length == 0 ? "'key' is missing: give the key of the sender"
            : body.Number < 1 ? "'number' must be an integer above 0. Leave it out for all such messages of the sender"
            : body is { Receiver: not null, IsWaiting: false } ? "'to' chooses among waiting messages. Add \"waiting\": true, or leave it out"
            : group is null ? "'service' must be the service of the sender: "
                + Suggestion.Among(body.Service, "there are", senders.Select(static one => one.Service).Distinct())
            : null;
        if (flaw is not null)
        {
            await JsonBody.WriteInvalidAsync(context, flaw);
            return;
        }

        var (reply, count) = body.IsWaiting
            ? await messages.DropWaitingAsync(group!.Id, body.Key, body.Number, body.Receiver)
            : await messages.EndDeadAsync(group!.Id, body.Key, body.Number, sendsAgain);
        await (reply.Status == CallStatus.Done
            ? JsonAnswer.WriteRecordAsync(context, new MessageCountAnswer(count))
            : ProblemWriter.WriteAsync(context, Problem.Of(new InvocationRequest { Operation = "messages", Arguments = [] }, reply)));
    }

    private static Body Read(JsonElement json) => new(
        RequestedNames.Of(json.Member("service")?.GetString() ?? ""),
        json.Member("key")?.GetString() ?? "",
        json.Member("number") is not { } given ? null : given.TryGetInt64(out var number) ? number : 0,
        json.Member("waiting")?.GetBoolean() ?? false,
        json.Member("to")?.GetString());

    private sealed record Body(string Service, string Key, long? Number, bool IsWaiting, string? Receiver);
}
