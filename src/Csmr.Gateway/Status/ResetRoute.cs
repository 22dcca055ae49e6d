using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Gateway.Checkpoints;
using Csmr.Gateway.Invocations;
using Csmr.Grains.Upkeep;

namespace Csmr.Gateway.Status;

/// <summary>The routes that give groups up: lost ones begin empty, and those of a removed service are dropped.</summary>
internal static class ResetRoute
{
    private static readonly (string, JsonValueKind) InDoubt = ("inDoubt", JsonValueKind.String);

    public static async Task ServeAsync(HttpContext context, IClusterUpkeep upkeep)
    {
        var body = await JsonBody.ReadAsync(context, [("groups", JsonValueKind.Array), InDoubt], Read);
        await (body switch
        {
            null => Task.CompletedTask,
            { Groups: [] } => JsonBody.WriteInvalidAsync(context, "'groups' is missing or empty: list the lost groups"),
            _ => AnswerAsync(context, body, keeps => upkeep.ResetAsync(body.Groups, keeps)),
        });
    }

    public static async Task DropAsync(HttpContext context, IClusterUpkeep upkeep)
    {
        var body = await JsonBody.ReadAsync(context, [("services", JsonValueKind.Array), InDoubt], Read);
        await (body switch
        {
            null => Task.CompletedTask,
            { Services: [] } => JsonBody.WriteInvalidAsync(context, "'services' is missing or empty: list the removed services"),
            _ => AnswerAsync(context, body, keeps => upkeep.DropAsync(body.Services, keeps)),
        });
    }

    private static Task AnswerAsync(HttpContext context, Body body, Func<bool?, Task<ResetAnswer>> run)
    {
        if (body.InDoubt is not (null or "keep" or "undo"))
        {
            return JsonBody.WriteInvalidAsync(context, "'inDoubt' must be 'keep' or 'undo'");
        }

        bool? keeps = body.InDoubt is null ? null : body.InDoubt == "keep";
        return CheckpointRoutes.ServeAsync(context, async () => await JsonAnswer.WriteRecordAsync(context, await run(keeps)));
    }

    private static Body Read(JsonElement json) => new(
        [.. json.Member("groups")?.EnumerateArray().Select(static name => new GroupId(RequestedNames.Of(name.GetString()!))) ?? []],
        [.. json.Member("services")?.EnumerateArray().Select(static name => RequestedNames.Of(name.GetString()!)) ?? []],
        json.Member("inDoubt")?.GetString());

    private sealed record Body(GroupId[] Groups, string[] Services, string? InDoubt);
}
