using System.Reflection;

namespace Csmr.Gateway.Problems;

/// <summary>All types of errors, and the mapping of call results and HTTP statuses to them.</summary>
public static class ProblemTypes
{
    public static ProblemType InvalidArgument { get; } = new(
        "invalid-argument", 400, "Invalid argument", "An argument is missing, unknown, out of its bounds or of a wrong type. Correct it.");

    public static ProblemType InvalidRequest { get; } = new(
        "invalid-request", 400, "Invalid request", "A header or the HTTP message itself is invalid. Correct it.");

    public static ProblemType Unauthenticated { get; } = new(
        "unauthenticated", 401, "Not authenticated", "Send a valid key or token: Authorization: Bearer ….");

    public static ProblemType Forbidden { get; } = new(
        "forbidden", 403, "Forbidden", "The caller's roles do not allow this.");

    public static ProblemType NotFound { get; } = new(
        "not-found", 404, "No such path", "The server has nothing at this path. See /openapi/v1.json.");

    public static ProblemType UnknownOperation { get; } = new(
        "unknown-operation", 404, "Unknown operation", "The composition has no such operation. GET /v1/operations lists them.");

    public static ProblemType UnknownGroup { get; } = new(
        "unknown-group", 404, "Unknown group", "The composition has no such group. GET /v1/groups lists them.");

    public static ProblemType UnknownCheckpoint { get; } = new(
        "unknown-checkpoint", 404, "Unknown checkpoint", "No server has such a checkpoint. GET /v1/checkpoints lists them.");

    public static ProblemType UnknownJob { get; } = new(
        "unknown-job", 404, "Unknown job", "No server knows such a job. GET /v1/jobs lists the known ones.");

    public static ProblemType UnknownWorkflow { get; } = new(
        "unknown-workflow", 404, "Unknown workflow", "There is no workflow with this id. GET /v1/cluster/workflows lists them.");

    public static ProblemType MethodNotAllowed { get; } = new(
        "method-not-allowed", 405, "Method not allowed", "The path requires another method. The header Allow names it.");

    public static ProblemType RequestTimeout { get; } = new(
        "request-timeout", 408, "Request too slow", "The body arrived too slowly. Send the request again.");

    public static ProblemType Refused { get; } = new(
        "refused", 409, "Refused", "The service refused the call. The code and the detail give the reason.");

    public static ProblemType UpgradeBlocked { get; } = new(
        "upgrade-blocked", 409, "Upgrade blocked", "The upgrade cannot be finished yet. The member obstacles lists the reasons.");

    public static ProblemType Expired { get; } = new(
        "expired", 409, "Request expired", "The request is too old, or its earlier answer is no longer valid. An earlier attempt may have been executed.")
    {
        Outcome = Certainty.Unknown,
    };

    public static ProblemType RemovedOperation { get; } = new(
        "removed-operation", 410, "Removed operation", "The composition no longer offers the operation. The detail gives the reason.");

    public static ProblemType TooLarge { get; } = new(
        "too-large", 413, "Request too large", "The request is too large. Send less, or raise the limit that the detail names.");

    public static ProblemType UnsupportedMediaType { get; } = new(
        "unsupported-media-type", 415, "Unsupported media type", "The body must be application/json in UTF-8, without a content encoding.");

    public static ProblemType KeyReused { get; } = new(
        "key-reused", 422, "Idempotency key reused", "The key was used for another request. Use a new key for each new request.");

    public static ProblemType Overloaded { get; } = new(
        "overloaded", 429, "Overloaded", "Too many calls are waiting. Try again after the time in Retry-After.");

    public static ProblemType TooManyRequests { get; } = new(
        "too-many-requests", 429, "Too many requests", "The client sends too many requests. Try again after the time in Retry-After.");

    public static ProblemType Fault { get; } = new(
        "fault", 500, "Fault", "An internal error has occurred. The outcome says whether the call was executed.")
    {
        Outcome = Certainty.Unknown,
    };

    public static ProblemType Unavailable { get; } = new(
        "unavailable", 503, "Unavailable", "No leader with a quorum could be reached. Try again after the time in Retry-After.");

    public static ProblemType NotReady { get; } = new(
        "not-ready", 503, "Not ready", "This server reaches no leader of the groups in the answer.");

    public static ProblemType OutcomeUnknown { get; } = new(
        "outcome-unknown", 504, "Outcome unknown", "The call may have been executed, or may still be. Retry it with the same idempotency key to learn its result.")
    {
        Outcome = Certainty.Unknown,
    };

    /// <summary>All types, sorted by status.</summary>
    public static IReadOnlyList<ProblemType> All { get; } =
    [
        .. typeof(ProblemTypes)
            .GetProperties(BindingFlags.Public | BindingFlags.Static)
            .Where(static property => property.PropertyType == typeof(ProblemType))
            .Select(static property => (ProblemType)property.GetValue(null)!)
            .OrderBy(static type => type.Status),
    ];

    /// <summary>Returns the type of error for a call's result.</summary>
    /// <param name="status">The call's status, except <see cref="CallStatus.Done"/>.</param>
    /// <returns>The type.</returns>
    public static ProblemType Of(CallStatus status) => status switch
    {
        CallStatus.Refused => Refused,
        CallStatus.InvalidArgument => InvalidArgument,
        CallStatus.UnknownOperation => UnknownOperation,
        CallStatus.RemovedOperation => RemovedOperation,
        CallStatus.TooLarge => TooLarge,
        CallStatus.Overloaded => Overloaded,
        CallStatus.Unavailable => Unavailable,
        CallStatus.OutcomeUnknown => OutcomeUnknown,
        CallStatus.KeyReused => KeyReused,
        CallStatus.Expired => Expired,
        _ => Fault,
    };

    /// <summary>Returns the type of error for a status that the web server has set.</summary>
    /// <param name="status">The HTTP status, at least 400.</param>
    /// <returns>The type.</returns>
    internal static ProblemType FromStatus(int status) => status switch
    {
        StatusCodes.Status404NotFound => NotFound,
        StatusCodes.Status405MethodNotAllowed => MethodNotAllowed,
        StatusCodes.Status408RequestTimeout => RequestTimeout,
        StatusCodes.Status413PayloadTooLarge => TooLarge,
        StatusCodes.Status415UnsupportedMediaType => UnsupportedMediaType,
        >= 500 => Fault,
        _ => InvalidRequest,
    };
}
