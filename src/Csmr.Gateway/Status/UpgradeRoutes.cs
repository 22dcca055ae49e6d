using System.Text.Json;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Problems;
using Csmr.Grains.Upgrades;

namespace Csmr.Gateway.Status;

/// <summary>The routes that show the state of an upgrade and finish it.</summary>
internal static class UpgradeRoutes
{
    public static void Map(IEndpointRouteBuilder routes, IClusterUpgrade upgrade)
    {
        routes.MapRead("/v1/upgrade", async context => await WriteAsync(context, await upgrade.GetStatusAsync(context.RequestAborted))).RequireAdministration(AdministrationArea.Status);
        routes.MapPost("/v1/upgrade/finish", async context =>
        {
            var status = await upgrade.FinishAsync(context.RequestAborted);
            await (status.IsFinished
                ? WriteAsync(context, status)
                : ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.UpgradeBlocked, $"{string.Join(". ", status.Obstacles)}.") { Obstacles = status.Obstacles }));
        }).RequireAdministration(AdministrationArea.Members);
    }

    private static Task WriteAsync(HttpContext context, UpgradeStatus status) => JsonAnswer.WriteAsync(context, json => Write(json, status));

    private static void Write(Utf8JsonWriter json, UpgradeStatus status)
    {
        json.WriteStartObject();
        json.WriteNumber("level"u8, status.Level);
        json.WriteNumber("newest"u8, status.Newest);
        json.WriteBoolean("isFinished"u8, status.IsFinished);
        json.WriteBoolean("isKnown"u8, status.IsKnown);
        if (status.FinishesInSeconds is { } seconds)
        {
            json.WriteNumber("finishesInSeconds"u8, seconds);
        }
        else
        {
            json.WriteNull("finishesInSeconds"u8);
        }

        json.WriteStartArray("obstacles"u8);
        foreach (var obstacle in status.Obstacles)
        {
            json.WriteStringValue(obstacle);
        }

        json.WriteEndArray();
        json.WriteStartArray("silos"u8);
        foreach (var silo in status.Silos)
        {
            json.WriteStartObject();
            json.WriteString("name"u8, silo.Name);
            json.WriteString("program"u8, silo.Program);
            json.WriteNumber("level"u8, silo.Level);
            json.WriteNumber("newest"u8, silo.Newest);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteStartArray("groups"u8);
        foreach (var group in status.Groups)
        {
            json.WriteStartObject();
            json.WriteString("group"u8, group.Group.Name);
            json.WriteNumber("level"u8, group.Level);
            json.WriteString("machine"u8, group.Machine);
            json.WriteNumber("machineVersion"u8, group.MachineVersion);
            json.WriteNumber("newestMachineVersion"u8, group.NewestMachineVersion);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }
}
