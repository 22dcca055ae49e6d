using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Status;
using Csmr.Grains.Checkpoints;

namespace Csmr.Gateway.Checkpoints;

/// <summary>The routes that list backups and make one. An operation may be named <c>backups</c>, so they are below the cluster.</summary>
internal static class BackupRoutes
{
    public static void Map(IEndpointRouteBuilder routes, IClusterBackups backups)
    {
        var administration = routes.MapGroup("/v1/cluster").RequireAdministration(AdministrationArea.Checkpoints);
        administration.MapRead("/backups", context => CheckpointRoutes.ServeAsync(context, async () =>
            await JsonAnswer.WriteRecordAsync(context, CheckpointAnswers.Of(await backups.ListAsync()))));
        administration.MapPost("/backups", context => JobResponse.StartAsync(context, backups.CreateAsync));
    }
}
