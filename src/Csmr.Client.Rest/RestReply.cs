using System.Net;
using System.Text;
using System.Text.Json;

namespace Csmr.Client.Rest;

/// <summary>Reads the HTTP answers of gateways, and of the proxies before them.</summary>
internal static class RestReply
{
    private const string ProblemType = "application/problem+json";
    private const string ProblemPrefix = "urn:csmr:problem:";

    /// <summary>Reads an HTTP answer.</summary>
    /// <param name="response">The answer.</param>
    /// <param name="isExplained">Whether the answer contains the steps.</param>
    public static async Task<Attempt> ReadAsync(HttpResponseMessage response, bool isExplained)
    {
        var body = await response.Content.ReadAsByteArrayAsync().ConfigureAwait(false);
        try
        {
            if (response.IsSuccessStatusCode)
            {
                return new Attempt(ReadResult(response, body, isExplained), null);
            }

            if (response.Content.Headers.ContentType?.MediaType == ProblemType)
            {
                return ReadProblem(body);
            }
        }
        catch (Exception cause) when (cause is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            // Another program than a gateway has answered.
        }

        return new Attempt(null, Judge(response));
    }

    /// <summary>Reads whether a waiting call got no other answer in time.</summary>
    public static bool ReadUnwanted(HttpResponseMessage response) => GetHeader(response, "Csmr-Unwanted") == "true";

    /// <summary>Reads the description of the operations.</summary>
    /// <exception cref="CsmrException">The answer is a failure.</exception>
    public static async Task<JsonElement> ReadDescriptionAsync(HttpResponseMessage response) => response.IsSuccessStatusCode
        ? JsonElement.Parse(await response.Content.ReadAsByteArrayAsync().ConfigureAwait(false))
        : throw (await ReadAsync(response, isExplained: false).ConfigureAwait(false)).Failure!.ToException();

    /// <summary>Reads the names of the groups that are not ready.</summary>
    /// <exception cref="CsmrException">The answer names no groups.</exception>
    public static async Task<string[]> ReadGroupsAsync(HttpResponseMessage response)
    {
        if (response.IsSuccessStatusCode)
        {
            return [];
        }

        if (response.Content.Headers.ContentType?.MediaType == ProblemType)
        {
            using var problem = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync().ConfigureAwait(false));
            if (problem.RootElement.TryGetProperty("groups", out var groups))
            {
                return [.. groups.EnumerateArray().Select(static group => group.GetString()!)];
            }
        }

        throw (await ReadAsync(response, isExplained: false).ConfigureAwait(false)).Failure!.ToException();
    }

    private static CallResult ReadResult(HttpResponseMessage response, byte[] body, bool isExplained)
    {
        IReadOnlyList<StepReply> steps = [];
        var answer = body;
        if (isExplained && FindSteps(body) is > 0 and var end)
        {
            using var whole = JsonDocument.Parse(body);
            steps = ReadSteps(whole.RootElement);
            answer = [.. body.AsSpan(0, end), (byte)'}'];
        }

        var result = new CallResult(answer.AsSpan())
        {
            RequestId = GetHeader(response, "Csmr-Request-Id") ?? "",
            IsReplayed = GetHeader(response, "Idempotency-Replayed") == "true",
            Age = long.TryParse(GetHeader(response, "Csmr-Age-Ms"), out var age) ? TimeSpan.FromMilliseconds(age) : default,
            Steps = steps,
        };
        return result.Json.ValueKind == JsonValueKind.Object && result.Json.TryGetProperty("result", out _) ? result : throw new JsonException("The answer has no result.");
    }

    // The gateway adds the steps behind the answer. Without them, the answer has its own bytes again, and so its tag.
    private static int FindSteps(ReadOnlySpan<byte> body)
    {
        var reader = new Utf8JsonReader(body);
        var end = 0;
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.PropertyName && reader.CurrentDepth == 1)
            {
                end = reader.ValueTextEquals("steps"u8) ? (int)reader.TokenStartIndex - 1 : 0;
            }
        }

        return end;
    }

    private static Attempt ReadProblem(byte[] body)
    {
        using var document = JsonDocument.Parse(body);
        var problem = document.RootElement;
        var type = problem.GetProperty("type").GetString()!;
        var slug = type.StartsWith(ProblemPrefix, StringComparison.Ordinal) ? type[ProblemPrefix.Length..] : throw new JsonException("This is no problem of a gateway.");
        var failure = new CallFailure
        {
            Status = ReadStatus(slug),
            Certainty = GetText(problem, "outcome") switch
            {
                "not-done" => Certainty.NotDone,
                "done" => Certainty.Done,
                _ => Certainty.Unknown,
            },
            Code = GetText(problem, "code"),
            Message = GetText(problem, "detail").Replace($" {GatewayRemarks.OnlyLastAttempt}", "", StringComparison.Ordinal),
            Argument = GetText(problem, "argument") is { Length: > 0 } argument ? argument : null,
            RequestId = GetText(problem, "requestId"),
            RetryAfter = problem.TryGetProperty("retryAfterMs", out var pause) ? TimeSpan.FromMilliseconds(pause.GetInt64()) : null,
            Steps = ReadSteps(problem),
        };

        var isUnexecuted = problem.TryGetProperty("nothingExecuted", out var said) && said.GetBoolean();
        var groupTimeMs = problem.TryGetProperty("groupTimeMs", out var time) ? time.GetInt64() : 0;
        return new Attempt(null, failure) { GroupTimeMs = groupTimeMs, MayStampAgain = groupTimeMs > 0 && isUnexecuted };
    }

    private static CallStatus ReadStatus(string slug) => slug switch
    {
        "refused" => CallStatus.Refused,
        "unknown-operation" => CallStatus.UnknownOperation,
        "removed-operation" => CallStatus.RemovedOperation,
        "too-large" => CallStatus.TooLarge,
        "overloaded" or "too-many-requests" => CallStatus.Overloaded,
        "unavailable" or "not-ready" or "request-timeout" => CallStatus.Unavailable,
        "outcome-unknown" => CallStatus.OutcomeUnknown,
        "key-reused" => CallStatus.KeyReused,
        "expired" => CallStatus.Expired,
        "fault" => CallStatus.Fault,
        _ => CallStatus.InvalidArgument,
    };

    private static StepReply[] ReadSteps(JsonElement answer) => !answer.TryGetProperty("steps", out var steps) ? [] :
    [
        .. steps.EnumerateArray().Select(static step => new StepReply
        {
            Step = GetText(step, "step"),
            State = GetText(step, "state"),
            Group = GetText(step, "group"),
            Slot = step.TryGetProperty("slot", out var slot) ? slot.GetInt64() : 0,
            Call = GetText(step, "call"),
            Answer = step.TryGetProperty("answer", out var result) ? Encoding.UTF8.GetBytes(result.GetRawText()) : [],
            Code = GetText(step, "code"),
            Detail = GetText(step, "detail"),
        }),
    ];

    /// <summary>Judges an answer that is not from a gateway, but from a proxy or another server.</summary>
    private static CallFailure Judge(HttpResponseMessage response)
    {
        var (status, address) = ((int)response.StatusCode, response.RequestMessage?.RequestUri);
        var message = response.Headers.Location is { } location && status is >= 300 and < 400
            ? $"{address} answered with status {status} and leads to {location}. Use that server's address."
            : $"{address} answered with status {status}, and not as a gateway does. Check the address, and the proxies before the gateway.";

        var (kind, code) = response.StatusCode switch
        {
            // A proxy may have passed the request on before it lost the gateway.
            < HttpStatusCode.MultipleChoices or >= HttpStatusCode.InternalServerError => (CallStatus.OutcomeUnknown, "outcome-unknown"),
            HttpStatusCode.TooManyRequests => (CallStatus.Overloaded, "overloaded"),
            HttpStatusCode.RequestTimeout => (CallStatus.Unavailable, "request-timeout"),
            HttpStatusCode.RequestEntityTooLarge => (CallStatus.TooLarge, "too-large"),
            HttpStatusCode.Unauthorized or HttpStatusCode.ProxyAuthenticationRequired => (CallStatus.InvalidArgument, "unauthenticated"),
            HttpStatusCode.Forbidden => (CallStatus.InvalidArgument, "forbidden"),
            HttpStatusCode.MethodNotAllowed => (CallStatus.InvalidArgument, "method-not-allowed"),
            HttpStatusCode.UnsupportedMediaType => (CallStatus.InvalidArgument, "unsupported-media-type"),
            HttpStatusCode.NotFound or HttpStatusCode.Gone or < HttpStatusCode.BadRequest => (CallStatus.UnknownOperation, "not-found"),
            _ => (CallStatus.InvalidArgument, "invalid-request"),
        };
        return new CallFailure
        {
            Status = kind,
            Certainty = kind == CallStatus.OutcomeUnknown ? Certainty.Unknown : Certainty.NotDone,
            Code = code,
            Message = message,
            RetryAfter = response.Headers.RetryAfter?.Delta,
        };
    }

    private static string GetText(JsonElement json, string name) => json.TryGetProperty(name, out var text) ? text.GetString() ?? "" : "";

    private static string? GetHeader(HttpResponseMessage response, string name) => response.Headers.TryGetValues(name, out var values) ? values.First() : null;
}
