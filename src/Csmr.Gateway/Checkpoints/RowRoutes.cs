using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Client;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Csmr.Gateway.Status;
using Csmr.Grains.Checkpoints;
using Microsoft.AspNetCore.Http.Features;

namespace Csmr.Gateway.Checkpoints;

/// <summary>The routes that export and import the rows of a service. They can do what a checkpoint and a restore can.</summary>
internal static class RowRoutes
{
    private const int TimeoutMs = 20_000;

    public static void Map(IEndpointRouteBuilder routes, IClusterRows rows)
    {
        var cluster = routes.MapGroup("/v1/cluster/services/{service}").RequireAdministration(AdministrationArea.Checkpoints);
        cluster.MapRead("/columns", context =>
            CheckpointRoutes.ServeAsync(context, () => JsonAnswer.WriteRecordAsync(context, rows.Describe(GetService(context)))));
        cluster.MapGet("/rows", context => CheckpointRoutes.ServeAsync(context, () => ExportAsync(context, rows)));
        cluster.MapPost("/rows", context => CheckpointRoutes.ServeAsync(context, () => ImportAsync(context, rows)));
    }

    private static string GetService(HttpContext context) => RequestedNames.FromPath(context, "service");

    private static async Task ExportAsync(HttpContext context, IClusterRows rows)
    {
        context.Response.ContentType = "application/jsonl";
        try
        {
            await rows.ExportAsync(
                GetService(context), async lines => await context.Response.Body.WriteAsync(lines, context.RequestAborted));
        }
        catch (JobRefusedException) when (context.Response.HasStarted)
        {
            // An answer without its end cannot pass for all rows.
            context.Abort();
        }
    }

    private static async Task ImportAsync(HttpContext context, IClusterRows rows)
    {
        var headers = new HeaderReader(context.Request.Headers);
        var key = headers.Key(HeaderNames.IdempotencyKey);
        if (headers.Problem is { } problem)
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        if (await ReadAsync(context) is not { } body)
        {
            return;
        }

        var request = new InvocationRequest { Operation = "import", Arguments = [.. "{}"u8], IdempotencyKey = key, TimeoutMs = TimeoutMs };
        var caller = context.Features.Get<CallerIdentity>()?.Principal?.Id;
        var (answer, failure) = await rows.ImportAsync(GetService(context), body, request, caller);
        await (answer is null
            ? ProblemWriter.WriteAsync(context, Problem.Of(request, failure!) with { Steps = null })
            : JsonAnswer.WriteRecordAsync(context, answer));
    }

    /// <summary>Returns null if it has answered with a problem.</summary>
    private static async Task<ImportRequest?> ReadAsync(HttpContext context)
    {
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = 2 * ImportRequest.BytesMax;
        }

        try
        {
            var bytes = await BodyReader.ReadAsync(context.Request, ImportRequest.BytesMax);
            if (bytes is not null
                && JsonSerializer.Deserialize<ImportRequest>(bytes, JsonSerializerOptions.Web) is { Rows.Count: <= ImportRequest.RowsMax } body)
            {
                return body;
            }

            var detail = $"A request may have {ImportRequest.RowsMax} rows and {ImportRequest.BytesMax} bytes. Send fewer rows.";
            await ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.TooLarge, detail));
        }
        catch (JsonException flaw)
        {
            await JsonBody.WriteInvalidAsync(
                context, $"the body must be like {{\"rows\": [{{\"key\": \"a\", \"value\": 1}}]}}, but is not at {flaw.Path}");
        }

        return null;
    }
}
