using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Client.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Status;

namespace Csmr.Gateway.Workflows;

/// <summary>The routes that delete instances of workflows: one, or those that fit a filter.</summary>
internal sealed class WorkflowPurgeRoutes(IWorkflowHost host)
{
    private const int RoundMax = 500;

    private static readonly string[] Ended = ["completed", "failed", "terminated", "canceled"];

    private static readonly (string, JsonValueKind) Recursive = ("recursive", JsonValueKind.True);
    private static readonly (string, JsonValueKind)[] OfOne = [("key", JsonValueKind.String), Recursive];

    private static readonly (string, JsonValueKind)[] OfMany =
    [
        ("statuses", JsonValueKind.Array), ("prefix", JsonValueKind.String), ("name", JsonValueKind.String),
        ("endedBeforeMs", JsonValueKind.Number), ("from", JsonValueKind.String), Recursive,
    ];

    private WorkflowPurge Purge => new(host, host.Time);

    public void Map(IEndpointRouteBuilder cluster)
    {
        cluster.MapPost("/workflows/purge", host.Guard(PurgeOneAsync));
        cluster.MapPost("/workflows/purge-many", host.Guard(PurgeManyAsync));
    }

    private static Request Read(JsonElement body) => new(body.Member("recursive")?.GetBoolean() ?? false)
    {
        Key = body.Member("key")?.GetString(),
        Statuses = body.Member("statuses") is { } given ? [.. given.EnumerateArray().Select(static one => one.GetString()!)] : Ended,
        Prefix = body.Member("prefix")?.GetString() ?? "",
        Name = body.Member("name")?.GetString(),
        EndedBeforeMs = body.Member("endedBeforeMs") is not { } time ? long.MaxValue : time.TryGetInt64(out var ms) ? ms : null,
        From = body.Member("from")?.GetString() ?? "",
    };

    private static string? FindFlaw(Request request)
    {
        if (request.Statuses.Length == 0 || request.Statuses.Except(Ended).Any())
        {
            return $"only instances that have ended can be purged. 'statuses' must have some of: {string.Join(", ", Ended)}";
        }

        return request.EndedBeforeMs is null ? "'endedBeforeMs' must be a whole number of milliseconds since 1970" : null;
    }

    private static bool Fits(JsonElement instance, Request request) =>
        instance.GetProperty("endedAtMs").GetInt64() < request.EndedBeforeMs
        && (request.Name?.Equals(instance.GetProperty("name").GetString(), StringComparison.OrdinalIgnoreCase) ?? true);

    private async Task PurgeOneAsync(HttpContext context)
    {
        if (await JsonBody.ReadAsync(context, OfOne, Read) is not { } request)
        {
            return;
        }

        await (request.Key is null
            ? JsonBody.WriteInvalidAsync(context, WorkflowRoutes.NoKey)
            : JsonAnswer.WriteRecordAsync(context, new WorkflowChangeAnswer(await Purge.RunAsync(request.Key, request.IsRecursive) > 0)));
    }

    private async Task PurgeManyAsync(HttpContext context)
    {
        if (await JsonBody.ReadAsync(context, OfMany, Read, "statuses", "prefix", "name", "endedBeforeMs") is not { } request)
        {
            return;
        }

        if (FindFlaw(request) is { } flaw)
        {
            await JsonBody.WriteInvalidAsync(context, flaw);
            return;
        }

        var arguments = new JsonBuilder().BeginObject().Member("statuses").BeginList();
        Array.ForEach(request.Statuses, status => arguments.Text(status));
        arguments.EndList().Member("prefix").Text(request.Prefix).Member("from").Text(request.From).Member("limit").Number(RoundMax);
        var page = await host.CallAsync("list-workflows", arguments.EndObject().ToUtf8());
        var ids = page.Result.EnumerateArray().Where(one => Fits(one, request)).Select(static one => one.GetProperty("key").GetString()!);
        var count = await Purge.TryAsync(ids, request.IsRecursive);
        await JsonAnswer.WriteRecordAsync(context, new WorkflowPurgeAnswer(count.Purged, count.Obstacles, page.Field("next").GetString()));
    }

    private sealed record Request(bool IsRecursive)
    {
        public string? Key { get; init; }

        public required string[] Statuses { get; init; }

        public required string Prefix { get; init; }

        public string? Name { get; init; }

        /// <summary>Null if it is no whole number.</summary>
        public long? EndedBeforeMs { get; init; }

        public required string From { get; init; }
    }
}
