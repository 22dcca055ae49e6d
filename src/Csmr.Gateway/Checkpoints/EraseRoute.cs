using System.Text.Json;
using Csmr.Gateway.Access;
using Csmr.Gateway.Invocations;
using Csmr.Grains.Checkpoints;

namespace Csmr.Gateway.Checkpoints;

/// <summary>The route that begins an erasure.</summary>
internal static class EraseRoute
{
    private const int GraceSecondsMax = 86_400;

    public static void Map(IEndpointRouteBuilder routes, IClusterErasure erasure) =>
        routes.MapPost("/v1/cluster/erase", context => BeginAsync(context, erasure)).RequireAdministration(AdministrationArea.Checkpoints);

    private static async Task BeginAsync(HttpContext context, IClusterErasure erasure)
    {
        var body = await JsonBody.ReadAsync(context, [("graceSeconds", JsonValueKind.Number)], static json => new
        {
            Seconds = json.Member("graceSeconds")?.GetDouble() ?? IClusterErasure.UsualGrace.TotalSeconds,
        });
        if (body is not null)
        {
            await (body.Seconds is >= 0 and <= GraceSecondsMax
                ? JobResponse.StartAsync(context, () => Task.FromResult(erasure.Begin(TimeSpan.FromSeconds(body.Seconds))))
                : JsonBody.WriteInvalidAsync(context, $"'graceSeconds' must be 0 to {GraceSecondsMax}"));
        }
    }
}
