using Csmr.Administration.Status;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Status;

/// <summary>
/// The health checks of an orchestrator. A process is alive if it answers, independently of other silos. A silo with replicas is ready
/// if each of them takes part in its group and has nearly all chosen slots. A silo without replicas is ready if it accepts calls
/// (<see cref="IClusterView.TakesCalls"/>). No process with a stopped replica is ready, and none that waits for a restore.
/// </summary>
internal static class HealthRoutes
{
    private static readonly byte[] Live = StatusJson.Write(new HealthAnswer("live"));
    private static readonly byte[] Ready = StatusJson.Write(new HealthAnswer("ready"));

    public static void Map(IEndpointRouteBuilder routes, IClusterView view, ServingState state)
    {
        // Open to all callers, and without rate limits, because a busy silo is alive.
        var health = routes.MapGroup("/health").AllowUnauthenticated().DisableRateLimiting();
        health.MapRead("/live", static context => JsonAnswer.WriteAsync(context, Live));
        health.MapRead("/ready", context =>
            state.IsDraining ? AnswerAsync(context, "This server is stopping.", [])
            : view.AwaitedRestore is { } reason ? AnswerAsync(context, reason, [])
            : state.IsStarting ? AnswerAsync(context, "The application is starting.", [])
            : context.Request.Query["groups"] == "all" ? AnswerGroupsAsync(context, view)
            : context.Request.Query["groups"] == "any" ? AnswerCallersAsync(context, view)
            : state.FindStoppedReplicas().ToArray() is { Length: > 0 } stopped ? AnswerStoppedAsync(context, stopped)
            : view.LocalReplicas is { } replicas ? AnswerReplicaAsync(context, replicas)
            : AnswerCallersAsync(context, view));
    }

    // The question of a load balancer. One group in trouble must not take a server away from the callers of the others.
    private static Task AnswerCallersAsync(HttpContext context, IClusterView view) =>
        view.TakesCalls ? JsonAnswer.WriteAsync(context, Ready) : AnswerNotReadyAsync(context, view, isReadyWithLeaders: false);

    // The question of a client's health check: whether every group has a leader.
    private static Task AnswerGroupsAsync(HttpContext context, IClusterView view) =>
        view.IsReady ? AnswerServedAsync(context, view) : AnswerNotReadyAsync(context, view, isReadyWithLeaders: true);

    // The route is open to all callers, so it shows no keys.
    private static Task AnswerServedAsync(HttpContext context, IClusterView view)
    {
        var hangs = string.Join(' ', view.Hangs.Select(static hang => $"{hang.Group}: {hang.Call.Describe(showsKey: false)}"));
        return JsonAnswer.WriteAsync(context, hangs.Length == 0 ? Ready : StatusJson.Write(new HealthAnswer("ready") { Detail = hangs }));
    }

    private static Task AnswerStoppedAsync(HttpContext context, (GroupId Group, string Reason)[] stopped) => AnswerAsync(
        context,
        $"Some replicas of this server have stopped. Restart the server. {string.Join(" ", stopped.Select(static replica => replica.Reason))}",
        [.. stopped.Select(static replica => replica.Group.Name).Distinct(StringComparer.Ordinal)]);

    private static Task AnswerReplicaAsync(HttpContext context, LocalReplicaStatus replicas) => replicas.Absent.Count == 0
        ? JsonAnswer.WriteAsync(context, Ready)
        : AnswerAsync(
            context,
            $"Some replicas of this server do not take part in their groups: {string.Join("; ", replicas.Absent.Select(static absent => $"{absent.Key}: {absent.Value}"))}.",
            [.. replicas.Absent.Keys.Select(static group => group.Name)]);

    private static async Task AnswerNotReadyAsync(HttpContext context, IClusterView view, bool isReadyWithLeaders)
    {
        var status = await view.GetStatusAsync(context.RequestAborted);
        GroupStatus[] missing = [.. status.Groups.Where(static group => !group.IsServed())];
        if (missing.Length == 0 && isReadyWithLeaders)
        {
            await AnswerServedAsync(context, view);
            return;
        }

        var reasons = missing.GroupBy(static group => group.Trouble, static group => group.Id.Name, StringComparer.Ordinal).Select(static groups => $"{string.Join(", ", groups)}: {groups.Key}");
        await AnswerAsync(
            context,
            missing.Length > 0
                ? $"No leader answers for {string.Join(" ", reasons)}"
                : "Every group has a leader again, but this server has not noticed it yet. Retry the request.",
            [.. missing.Select(static group => group.Id.Name)]);
    }

    private static Task AnswerAsync(HttpContext context, string detail, string[] groups) =>
        ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.NotReady, detail) { Groups = groups, RetryAfterMs = 1000 });

    /// <summary>Whether a group's leader answers commands.</summary>
    public static bool IsServed(this GroupStatus group) => group.Replicas.Any(static replica => replica is { IsReachable: true, Status.IsServing: true });
}
