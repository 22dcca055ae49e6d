using Csmr.Composition.Status;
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

    private static Task WriteAsync(HttpContext context, UpgradeStatus status) => JsonAnswer.WriteRecordAsync(context, new UpgradeAnswer(
        status.Level,
        status.Newest,
        status.IsFinished,
        status.IsKnown,
        status.FinishesInSeconds,
        status.Obstacles,
        [.. status.Silos.Select(static silo => new SiloVersion(silo.Name, silo.Program, silo.Level, silo.Newest))],
        [.. status.Groups.Select(static group =>
            new GroupLevel(group.Group.Name, group.Level, group.Machine, group.MachineVersion, group.NewestMachineVersion))]));
}
