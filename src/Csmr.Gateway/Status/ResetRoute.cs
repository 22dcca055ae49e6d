using System.Text.Json;
using Csmr.Gateway.Checkpoints;
using Csmr.Gateway.Invocations;
using Csmr.Grains.Upkeep;

namespace Csmr.Gateway.Status;

/// <summary>The route that lets lost groups begin empty.</summary>
internal static class ResetRoute
{
    public static async Task ServeAsync(HttpContext context, IClusterUpkeep upkeep)
    {
        var body = await JsonBody.ReadAsync(context, [("groups", JsonValueKind.Array), ("inDoubt", JsonValueKind.String)], Read);
        await (body switch
        {
            null => Task.CompletedTask,
            { Groups: [] } => JsonBody.WriteInvalidAsync(context, "'groups' is missing or empty: list the lost groups"),
            { InDoubt: not (null or "keep" or "undo") } => JsonBody.WriteInvalidAsync(context, "'inDoubt' must be 'keep' or 'undo'"),
            _ => CheckpointRoutes.ServeAsync(context, () => ResetAsync(context, upkeep, body)),
        });
    }

    private static async Task ResetAsync(HttpContext context, IClusterUpkeep upkeep, Body body)
    {
        var answer = await upkeep.ResetAsync(body.Groups, body.InDoubt is null ? null : body.InDoubt == "keep");
        await JsonAnswer.WriteRecordAsync(context, answer);
    }

    private static Body Read(JsonElement json) => new(
        [.. json.Member("groups")?.EnumerateArray().Select(static name => new GroupId(RequestedNames.Of(name.GetString()!))) ?? []],
        json.Member("inDoubt")?.GetString());

    private sealed record Body(GroupId[] Groups, string? InDoubt);
}
