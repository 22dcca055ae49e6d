using Csmr.Gateway.Problems;
using Microsoft.AspNetCore.Http.Features;

namespace Csmr.Gateway.Workflows;

/// <summary>The status of a gRPC call, which is in two headers or trailers. This project has no library for gRPC.</summary>
internal static class GrpcStatus
{
    private const string Code = "grpc-status";
    private const string Message = "grpc-message";

    private const string PermissionDenied = "7";
    private const string Unavailable = "14";
    private const string Unauthenticated = "16";

    /// <summary>Ends a call with a refusal, also if its stream has begun. A call past a limit is unavailable, so SDKs retry it.</summary>
    public static void Write(HttpResponse response, Problem refusal)
    {
        if (!response.HasStarted)
        {
            response.ContentType = "application/grpc";
        }

        var fields = GetFields(response);
        fields[Message] = Uri.EscapeDataString(refusal.Detail);
        fields[Code] = refusal.Type == ProblemTypes.Unauthenticated ? Unauthenticated
            : refusal.Type == ProblemTypes.Forbidden ? PermissionDenied
            : Unavailable;
    }

    /// <summary>Returns the HTTP status that means the same as the status of a call that has ended.</summary>
    public static int ToHttp(HttpResponse response) => GetFields(response)[Code].ToString() switch
    {
        "0" => StatusCodes.Status200OK,
        "3" => StatusCodes.Status400BadRequest,
        "5" => StatusCodes.Status404NotFound,
        "6" or "9" => StatusCodes.Status409Conflict,
        Unavailable => StatusCodes.Status503ServiceUnavailable,
        _ => StatusCodes.Status500InternalServerError,
    };

    // An answer without messages has only headers.
    private static IHeaderDictionary GetFields(HttpResponse response) =>
        response.HasStarted ? response.HttpContext.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers : response.Headers;
}
