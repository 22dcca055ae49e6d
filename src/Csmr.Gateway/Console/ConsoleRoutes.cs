using System.Globalization;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Problems;
using Csmr.Gateway.Status;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Moves;
using Csmr.Grains.Routing;
using Microsoft.Net.Http.Headers;

namespace Csmr.Gateway.Console;

/// <summary>
/// The routes of the console: its files, which are open to all callers, and the data that it shows, which need the same permissions as other routes for the cluster.
/// </summary>
internal static class ConsoleRoutes
{
    private const string Path = "/console/";
    private const int GroupsMax = 500;
    private const int EventsMax = 200;

    // The page loads nothing from other sites, and no other site can show it in a frame. Text never becomes markup: only the page's template library may make some.
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; img-src 'self'; connect-src 'self'; "
        + "form-action 'none'; base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types lit-html";

    public static void Map(
        IEndpointRouteBuilder routes, Plan plan, IClusterView view, IClusterHistory history, IClusterCheckpoints checkpoints, IKeyMoves moves, RestOptions options, TimeProvider clock)
    {
        // Routes of the host application come first.
        routes.MapRead("/", RedirectAsync).AllowUnauthenticated().WithOrder(int.MaxValue);
        routes.MapRead(Path + "{**file}", AnswerFileAsync).AllowUnauthenticated().WithOrder(int.MaxValue);
        routes.MapRead("/v1/me", context => JsonAnswer.WriteRecordAsync(
            context, ConsoleAnswers.Caller(plan, history.Cluster, context.Features.Get<CallerIdentity>()?.Principal, options)))
            .RequirePrincipal();
        var status = routes.MapGroup("/v1").RequireAdministration(AdministrationArea.Status);
        var shared = new SharedStatus(view, clock);
        status.MapRead("/overview", async context =>
        {
            var (now, silo) = await shared.GetAsync();
            now = context.MaySeeKeys() ? now.WithKey() : now;
            var (skip, limit) = (ReadNumber(context, "skip", 0, int.MaxValue), ReadNumber(context, "limit", 50, GroupsMax));
            await JsonAnswer.WriteRecordAsync(context, ConsoleAnswers.Overview(plan, now, silo, shared.Age, skip, limit));
        });
        status.MapRead("/composition", context => JsonAnswer.WriteRecordAsync(context, ConsoleAnswers.Composition(plan)));
        status.MapRead("/history", async context =>
            await JsonAnswer.WriteRecordAsync(context, ConsoleAnswers.History(await history.GetCallsAsync())));
        status.MapRead("/servers", async context =>
            await JsonAnswer.WriteRecordAsync(context, ConsoleAnswers.Servers(await history.GetReportsAsync(), context.MaySeeKeys())));
        var ended = new EndedJobs(checkpoints, clock);
        status.MapRead("/events", async context =>
        {
            var limit = ReadNumber(context, "limit", 50, EventsMax);
            var jobs = (await ended.GetAsync()).OrderByDescending(static job => job.EndedAtMs).Take(limit);
            await JsonAnswer.WriteRecordAsync(context, ConsoleAnswers.Events(history.GetEvents(limit), jobs, context.MaySeeKeys()));
        });
        status.MapRead("/moves", async context => await JsonAnswer.WriteRecordAsync(
            context, ConsoleAnswers.Moves(plan, moves.Sets, await moves.ListMovedAsync(), context.MaySeeBorders())));
    }

    private static int ReadNumber(HttpContext context, string name, int usual, int max) =>
        int.TryParse(context.Request.Query[name], NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? Math.Min(number, max) : usual;

    // The address is relative, because a proxy may serve the gateway below a path of its own.
    private static Task RedirectAsync(HttpContext context)
    {
        var (root, path) = (context.Request.PathBase.ToUriComponent(), context.Request.Path);
        context.Response.Redirect(path.HasValue ? Path[1..] : $"./{root[(root.LastIndexOf('/') + 1)..]}{Path}");
        return Task.CompletedTask;
    }

    private static Task AnswerFileAsync(HttpContext context)
    {
        if (!context.Request.Path.StartsWithSegments(Path[..^1], out var below) || !below.HasValue)
        {
            // Without the last slash, the page's links would lead elsewhere.
            return RedirectAsync(context);
        }

        var path = context.GetRouteValue("file") as string ?? "";
        if (ConsoleFiles.Find(path) is not { } file)
        {
            return ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.NotFound, $"The console has no file '{Problem.Shown(path)}'."));
        }

        var (request, response) = (context.Request, context.Response);
        response.Headers.ETag = file.Tag;
        response.Headers.CacheControl = "no-cache";
        response.Headers.Vary = HeaderNames.AcceptEncoding;
        response.Headers.ContentSecurityPolicy = Policy;
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers["Referrer-Policy"] = "no-referrer";
        response.Headers["Cross-Origin-Opener-Policy"] = "same-origin";
        if (request.Headers.IfNoneMatch == file.Tag)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return Task.CompletedTask;
        }

        var content = file.Content;
        if (file.Compressed is { } compressed && request.GetTypedHeaders().AcceptEncoding.Any(static encoding => encoding.Value == "br" && encoding.Quality is not 0))
        {
            (content, response.Headers.ContentEncoding) = (compressed, "br");
        }

        response.ContentType = file.Type;
        response.ContentLength = content.Length;
        return response.Body.WriteAsync(content, context.RequestAborted).AsTask();
    }
}
