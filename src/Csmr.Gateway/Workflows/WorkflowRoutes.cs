using System.Text;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Client.Hosting;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Csmr.Gateway.Status;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Workflows;

/// <summary>The routes with which an operator sees and changes workflows. The manifest need not expose their service.</summary>
internal sealed class WorkflowRoutes(IWorkflowHost host)
{
    public const string NoKey = "'key' is missing: give the id of the instance";

    private const int LimitDefault = 100;
    private const int ReadyTypesMax = 20;

    private static readonly ParameterDefinition Limit = Optional("limit", ValueType.Long) with { Minimum = 1, Maximum = 1000 };

    private static readonly ParameterDefinition[] ListQuery =
        [Optional("status", ValueType.String), Optional("prefix", ValueType.String), Optional("from", ValueType.String), Limit];

    private static readonly ParameterDefinition[] InstanceQuery =
        [Optional("key", ValueType.String), Optional("from", ValueType.Long) with { Minimum = 0 }, Limit];

    private static readonly (string, JsonValueKind) Key = ("key", JsonValueKind.String);
    private static readonly (string, JsonValueKind) Reason = ("reason", JsonValueKind.String);

    public void Map(IEndpointRouteBuilder routes)
    {
        var cluster = routes.MapGroup("/v1/cluster").RequireAdministration(AdministrationArea.Workflows);
        cluster.MapRead("/workflows", host.Guard(ListAsync));
        cluster.MapRead("/workflows/instance", host.Guard(ShowAsync));
        MapChange("raise", "raise-event", Key, ("name", JsonValueKind.String), ("data", JsonValueKind.String));
        MapChange("terminate", "terminate-workflow", Key, ("output", JsonValueKind.String), ("recursive", JsonValueKind.True));
        MapChange("suspend", "suspend-workflow", Key, Reason);
        MapChange("resume", "resume-workflow", Key, Reason);
        MapChange("rewind", "rewind-workflow", Key, Reason);
        new WorkflowPurgeRoutes(host).Map(cluster);
        new WorkflowSettingsRoutes(host).Map(cluster);

        void MapChange(string verb, string operation, params (string, JsonValueKind)[] members) =>
            cluster.MapPost($"/workflows/{verb}", host.Guard(context => ChangeAsync(context, operation, members)));
    }

    private static ParameterDefinition Optional(string name, ValueType type) => new(name, type, "") { IsOptional = true };

    // Release 1.2.0 has stored the 0 with which the SDK for JavaScript says "now".
    private static ListedWorkflow ReadInstance(JsonElement json)
    {
        var instance = StatusJson.Read<ListedWorkflow>(json);
        return instance.StartAtMs > 0 ? instance : instance with { StartAtMs = null };
    }

    // A payload is a text in answers and in requests. The machine takes it as a value.
    private static byte[]? ToArguments(JsonElement body)
    {
        var arguments = new JsonBuilder().BeginObject();
        foreach (var member in body.EnumerateObject().Where(static one => one.Value.ValueKind != JsonValueKind.Null))
        {
            var json = member.Name == "data" ? member.Value.GetString()! : member.Value.GetRawText();
            if (!IsJson(json))
            {
                return null;
            }

            arguments.Member(member.Name).Raw(Encoding.UTF8.GetBytes(json));
        }

        return arguments.EndObject().ToUtf8();
    }

    private static bool IsJson(string text)
    {
        try
        {
            JsonDocument.Parse(text).Dispose();
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private async Task ListAsync(HttpContext context)
    {
        if (!QueryArguments.TryRead(context.Request.Query, ListQuery, out var given, out var problem))
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        var arguments = new JsonBuilder().BeginObject();
        arguments.Member("prefix").Text(given[1].IsNull ? "" : given[1].AsString());
        arguments.Member("from").Value(given[2]).Member("limit").Value(given[3]);
        if (!given[0].IsNull)
        {
            arguments.Member("statuses").BeginList().Value(given[0]).EndList();
        }

        var page = await host.CallAsync("list-workflows", arguments.EndObject().ToUtf8());
        var groups = await Task.WhenAll(host.Workflows!.Groups.Select(group => WorkflowCounts.ReadAsync(host.CallAsync, group)));
        var counts = groups.SelectMany(static group => group.Statuses)
            .GroupBy(static pair => pair.Key, static pair => pair.Value)
            .ToDictionary(static same => same.Key, static same => same.Sum());
        await JsonAnswer.WriteRecordAsync(context, new WorkflowsAnswer(
            counts,
            [.. WorkflowCounts.Join(groups.SelectMany(static group => group.Ready)).Take(ReadyTypesMax)],
            [.. page.Result.EnumerateArray().Select(ReadInstance)],
            page.Field("next").GetString())
        {
            Stuck = WorkflowCounts.Join(groups.Select(static group => group.Stuck), ReadyTypesMax),
        });
    }

    private async Task ShowAsync(HttpContext context)
    {
        if (!QueryArguments.TryRead(context.Request.Query, InstanceQuery, out var given, out var problem) || given[0].IsNull)
        {
            await (problem.Type is null ? JsonBody.WriteInvalidAsync(context, NoKey) : ProblemWriter.WriteAsync(context, problem));
            return;
        }

        var from = given[1].IsNull ? 0 : given[1].AsLong();
        var limit = given[2].IsNull ? LimitDefault : (int)given[2].AsLong();
        var history = await host.CallAsync("workflow-history", Begin().Member("from").Number(from).EndObject().ToUtf8());
        var found = await host.CallAsync("get-workflow", Begin().Member("withData").Value(Value.Of(true)).EndObject().ToUtf8());
        if (found.Result.ValueKind == JsonValueKind.Null)
        {
            await ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.UnknownWorkflow, "The workflow has just been purged."));
            return;
        }

        var events = history.Result.EnumerateArray().Take(limit).Select(StatusJson.Read<WorkflowStep>).ToArray();
        var hasMore = events.Length < history.Result.GetArrayLength() || history.Json.Member("next") is not null;
        var work = await host.CallAsync("list-work", Begin().EndObject().ToUtf8());
        long? next = hasMore ? from + events.Length : null;
        await JsonAnswer.WriteRecordAsync(context, new WorkflowAnswer(ReadInstance(found.Result), events, next)
        {
            Work = work.Result.EnumerateArray().Select(WorkflowCounts.ReadOpenWork).ToArray() is [_, ..] open ? open : null,
        });

        JsonBuilder Begin() => new JsonBuilder().BeginObject().Member("key").Value(given[0]);
    }

    private async Task ChangeAsync(HttpContext context, string operation, (string, JsonValueKind)[] members)
    {
        if (await JsonBody.ReadAsync(context, members, static body => new Change(ToArguments(body))) is not { } change)
        {
            return;
        }

        if (change.Arguments is null)
        {
            await JsonBody.WriteInvalidAsync(context, "the data of the event is not JSON. Put a text into double quotes");
            return;
        }

        var answer = await host.CallAsync(operation, change.Arguments);
        await JsonAnswer.WriteRecordAsync(context, new WorkflowChangeAnswer(answer.Result.GetBoolean()));
    }

    private sealed record Change(byte[]? Arguments);
}
