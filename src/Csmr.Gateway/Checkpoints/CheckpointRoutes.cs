using System.Text.Json;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Csmr.Gateway.Status;
using Csmr.Grains.Checkpoints;
using Csmr.Replication.Ports;
using Microsoft.AspNetCore.Http.Features;

namespace Csmr.Gateway.Checkpoints;

/// <summary>The routes for checkpoints, and for the jobs that create, verify and restore them. They cover all silos.</summary>
internal static class CheckpointRoutes
{
    private const string Binary = "application/octet-stream";

    public static void Map(IEndpointRouteBuilder routes, IClusterCheckpoints checkpoints, ICheckpoints own)
    {
        var administration = routes.MapGroup("/v1").RequireAdministration(AdministrationArea.Checkpoints);
        administration.MapRead("/checkpoints", context => ServeAsync(context, async () =>
            await JsonAnswer.WriteRecordAsync(context, CheckpointAnswers.Of(await checkpoints.ListAsync()))));

        // This route takes precedence over an operation with the same name, which callers can still reach by its service.
        administration.MapPost("/checkpoints", context => CreateAsync(context, checkpoints)).WithOrder(-1);
        administration.MapRead("/checkpoints/{checkpoint}", context => FindAsync(context, checkpoints, found =>
            JsonAnswer.WriteRecordAsync(context, CheckpointAnswers.Of(found.Checkpoint, found.Silo))));
        administration.MapDelete("/checkpoints/{checkpoint}", context => FindAsync(context, checkpoints, async found =>
        {
            await checkpoints.DeleteAsync(found);
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }));
        administration.MapRead("/checkpoints/{checkpoint}/content", context => FindAsync(context, checkpoints, found => DownloadAsync(context, checkpoints, found)));
        administration.MapPut("/checkpoints/{checkpoint}/content", context => ServeAsync(context, () => UploadAsync(context, checkpoints, own)));
        administration.MapPost("/checkpoints/{checkpoint}/verify", context => VerifyAsync(context, checkpoints));
        administration.MapPost("/checkpoints/{checkpoint}/restore", context => RestoreAsync(context, checkpoints));
        administration.MapRead("/jobs", async context =>
            await JsonAnswer.WriteRecordAsync(context, CheckpointAnswers.Of(await checkpoints.ListJobsAsync())));
        administration.MapRead("/jobs/{job}", context => ServeAsync(context, () => AnswerJobAsync(context, checkpoints)))
            .RequireAdministration(AdministrationArea.Checkpoints, or: AdministrationArea.Members);
    }

    private static string GetId(HttpContext context) => RequestedNames.FromPath(context, "checkpoint");

    private static async Task CreateAsync(HttpContext context, IClusterCheckpoints checkpoints)
    {
        var body = await JsonBody.ReadAsync(context, [("id", JsonValueKind.String), ("services", JsonValueKind.Array)], static json => new
        {
            Id = json.Member("id")?.GetString(),
            Services = json.Member("services")?.EnumerateArray().Select(static name => RequestedNames.Of(name.GetString() ?? "")).ToArray(),
        });
        if (body is not null)
        {
            await JobResponse.StartAsync(context, () => checkpoints.CreateAsync(body.Id, body.Services));
        }
    }

    private static Task VerifyAsync(HttpContext context, IClusterCheckpoints checkpoints) =>
        JobResponse.StartAsync(context, () => checkpoints.VerifyAsync(GetId(context)));

    private static async Task RestoreAsync(HttpContext context, IClusterCheckpoints checkpoints)
    {
        var body = await JsonBody.ReadAsync(context, [("services", JsonValueKind.Object), ("saveFirst", JsonValueKind.True)], static json => new
        {
            SavesFirst = json.Member("saveFirst")?.GetBoolean() ?? false,
            Services = json.Member("services")?.EnumerateObject().ToDictionary(static pair => pair.Name, static pair => RequestedNames.Of(pair.Value.GetString() ?? ""), StringComparer.Ordinal),
        }, "services");
        if (body is not null)
        {
            var (key, problem) = ReadKey(context);
            await (problem is { } wrong
                ? ProblemWriter.WriteAsync(context, wrong)
                : JobResponse.StartAsync(context, () => body.SavesFirst
                    ? checkpoints.SaveAndRestoreAsync(GetId(context), body.Services, key)
                    : checkpoints.RestoreAsync(GetId(context), body.Services, key)));
        }
    }

    /// <summary>Reads the idempotency key and makes it unique to its caller. The length separates the caller's id from the key, so that different pairs never give the same text.</summary>
    private static (string? Key, Problem? Problem) ReadKey(HttpContext context)
    {
        var headers = new HeaderReader(context.Request.Headers);
        var key = headers.Key(HeaderNames.IdempotencyKey);
        return (key is not null && context.Features.Get<CallerIdentity>()?.Principal?.Id is { } caller ? $"{caller.Length}\0{caller}{key}" : key, headers.Problem);
    }

    private static async Task AnswerJobAsync(HttpContext context, IClusterCheckpoints checkpoints)
    {
        var id = RequestedNames.FromPath(context, "job");
        await (await checkpoints.FindJobAsync(id) is { } found
            ? JsonAnswer.WriteRecordAsync(context, CheckpointAnswers.Of(found))
            : ProblemWriter.WriteAsync(context, new Problem(
                ProblemTypes.UnknownJob,
                $"No server has a job '{Problem.Shown(id)}'. A server remembers its last hundred jobs until its process ends. Check the result of the job before you start it again.")));
    }

    private static Task FindAsync(HttpContext context, IClusterCheckpoints checkpoints, Func<KeptCheckpoint, Task> serve) =>
        ServeAsync(context, async () => await serve(await checkpoints.FindAsync(GetId(context))));

    /// <summary>Serves a request, and answers a refusal as a problem document.</summary>
    public static async Task ServeAsync(HttpContext context, Func<Task> serve)
    {
        try
        {
            await serve();
        }
        catch (JobRefusedException cause) when (!context.Response.HasStarted)
        {
            await JobResponse.WriteAsync(context, cause);
        }
        catch (CheckpointException cause) when (!context.Response.HasStarted)
        {
            // The cause is either the disk or the caller's input.
            var type = cause.InnerException is IOException or UnauthorizedAccessException ? ProblemTypes.Fault : ProblemTypes.InvalidArgument;
            await ProblemWriter.WriteAsync(context, new Problem(type, cause.Message));
        }
    }

    private static async Task DownloadAsync(HttpContext context, IClusterCheckpoints checkpoints, KeptCheckpoint found)
    {
        // Read the first part before the response starts, so that an error can still be answered as a problem document.
        var piece = await checkpoints.ReadAsync(found, offset: 0);
        var response = context.Response;
        response.ContentType = Binary;
        response.ContentLength = found.Checkpoint.FileBytes;
        response.Headers.ContentDisposition = $"attachment; filename=\"{found.Checkpoint.Id}.checkpoint\"";
        for (var offset = 0L; piece.Length > 0 && !HttpMethods.IsHead(context.Request.Method); piece = await checkpoints.ReadAsync(found, offset))
        {
            await response.Body.WriteAsync(piece, context.RequestAborted);
            offset += piece.Length;
        }
    }

    private static async Task UploadAsync(HttpContext context, IClusterCheckpoints checkpoints, ICheckpoints own)
    {
        var store = own.Store ?? throw new JobRefusedException(JobRefusal.NotHere, "this server keeps no checkpoints: start it with --checkpoints DIR, or send the file to a server that does");
        // A new name is used exactly as it is given, or refused.
        var id = context.Request.RouteValues["checkpoint"] as string ?? "";
        if ((await checkpoints.ListAsync()).Items.FirstOrDefault(kept => string.Equals(kept.Checkpoint.Id, id, StringComparison.Ordinal)) is { } there)
        {
            throw new JobRefusedException(JobRefusal.Conflict, $"checkpoint '{id}' already exists at server {there.Silo}: delete it first");
        }

        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            // Only the disk limits the size: the upload is written as it arrives, and verified before it counts as a checkpoint.
            limit.MaxRequestBodySize = null;
        }

        var stored = await store.ImportAsync(id, context.Request.Body, context.RequestAborted);
        context.Response.StatusCode = StatusCodes.Status201Created;
        await JsonAnswer.WriteRecordAsync(context, CheckpointAnswers.Of(stored, silo: null));
    }
}
