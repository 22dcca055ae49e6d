using Csmr.Administration.Status;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Problems;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Status;

/// <summary>The routes that show the cluster and its groups, for people and for monitoring.</summary>
internal static class ClusterRoutes
{
    public static void Map(IEndpointRouteBuilder routes, Plan plan, IClusterView view)
    {
        var status = routes.MapGroup("/v1").RequireAdministration(AdministrationArea.Status);
        status.MapRead("/cluster", async context =>
            await JsonAnswer.WriteRecordAsync(context, ClusterAnswers.Of(plan, await view.GetStatusAsync(context.RequestAborted))));
        status.MapRead("/groups", async context =>
        {
            var now = await view.GetStatusAsync(context.RequestAborted);
            var groups = now.Groups.Select(group => ClusterAnswers.Of(plan, group, context.MaySeeKeys(), context.MaySeeBorders()));
            await JsonAnswer.WriteRecordAsync(context, new GroupsAnswer([.. groups]));
        });
        status.MapRead("/groups/{group}", context => AnswerGroupAsync(context, plan, view));
    }

    private static async Task AnswerGroupAsync(HttpContext context, Plan plan, IClusterView view)
    {
        var id = new GroupId(RequestedNames.FromPath(context, "group"));
        var status = plan.Group(id) is null ? null : await view.GetGroupAsync(id, context.RequestAborted);
        if (status is null)
        {
            await ProblemWriter.WriteAsync(context, RequestedNames.UnknownGroup(plan, id));
            return;
        }

        await JsonAnswer.WriteRecordAsync(context, ClusterAnswers.Of(plan, status, context.MaySeeKeys(), context.MaySeeBorders()));
    }
}
