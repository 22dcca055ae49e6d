using Csmr.Administration.Status;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Problems;
using Csmr.Grains.Routing;
using Csmr.Grains.Upgrades;

namespace Csmr.Gateway.Status;

/// <summary>The routes that show the state of an upgrade and finish it.</summary>
internal static class UpgradeRoutes
{
    public static void Map(IEndpointRouteBuilder routes, IClusterUpgrade upgrade, IClusterView view)
    {
        routes.MapRead("/v1/upgrade", async context =>
        {
            var (status, cluster) = (upgrade.GetStatusAsync(context.RequestAborted), view.GetStatusAsync(context.RequestAborted));
            var builds = (await cluster).Groups.Select(group => FindBuild(group, context.MaySeeKeys()));
            await WriteAsync(context, await status, [.. builds.OfType<GroupBuild>()]);
        }).RequireAdministration(AdministrationArea.Status);
        routes.MapPost("/v1/upgrade/finish", async context =>
        {
            var status = await upgrade.FinishAsync(context.RequestAborted);
            await (status.IsFinished
                ? WriteAsync(context, status, [])
                : ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.UpgradeBlocked, $"{string.Join(". ", status.Obstacles)}.") { Obstacles = status.Obstacles }));
        }).RequireAdministration(AdministrationArea.Members);
    }

    private static GroupBuild? FindBuild(GroupStatus group, bool showsKeys)
    {
        var replicas = group.Replicas.Where(static replica => replica.Status?.Code is not null).ToArray();
        if (replicas.MaxBy(static replica => (replica.Status!.IsServing, replica.Status.AppliedUpTo))?.Status!.Code is not { } newest)
        {
            return null;
        }

        var obstacles = replicas.Select(replica => replica.Status!.Code! switch
        {
            { Missing: { } missing } => $"{replica.Node} lacks build {missing}, and waits for a snapshot",
            { Running: var running } when running != newest.Named => $"{replica.Node} runs build {running}",
            _ => null,
        });
        var wait = newest.Obstacle is { } obstacle ? $"the leader waits, because {obstacle}" : null;
        var all = obstacles.Append(wait).Append(newest.Migration?.Describe(showsKeys));
        return new GroupBuild(group.Id.Name, newest.Named, [.. all.OfType<string>()]);
    }

    private static Task WriteAsync(HttpContext context, UpgradeStatus status, GroupBuild[] builds) =>
        JsonAnswer.WriteRecordAsync(context, Describe(status) with { Builds = builds.Length > 0 ? builds : null });

    private static UpgradeAnswer Describe(UpgradeStatus status) => new(
        status.Level,
        status.Newest,
        status.IsFinished,
        status.IsKnown,
        status.FinishesInSeconds,
        status.Obstacles,
        [.. status.Silos.Select(static silo => new SiloVersion(silo.Name, silo.Program, silo.Level, silo.Newest))],
        [.. status.Groups.Select(static group =>
            new GroupLevel(group.Group.Name, group.Level, group.Machine, group.MachineVersion, group.NewestMachineVersion))]);
}
