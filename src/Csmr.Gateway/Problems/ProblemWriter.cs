using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Csmr.Client;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Status;
using Csmr.Gateway.Workflows;

namespace Csmr.Gateway.Problems;

/// <summary>Writes problems as <c>application/problem+json</c>.</summary>
internal static class ProblemWriter
{
    public const string ContentType = "application/problem+json";

    // The gateway's own texts are shorter, but they may contain long names of a caller or a manifest.
    private const int DetailCharsMax = 4000;

    /// <summary>Answers a request with a problem. The response must not have started.</summary>
    public static async Task WriteAsync(HttpContext context, Problem problem)
    {
        if (context.Features.Get<WorkflowMethod>() is not null)
        {
            GrpcStatus.Write(context.Response, problem);
            return;
        }

        var output = new ArrayBufferWriter<byte>(512);
        Write(context, problem, output);
        var response = context.Response;
        response.StatusCode = problem.Type.Status;
        response.ContentType = ContentType;
        response.ContentLength = output.WrittenCount;
        response.Headers[HeaderNames.RequestId] = GetId(context, problem);
        if (problem.RetryAfterMs > 0)
        {
            response.Headers.RetryAfter = ((problem.RetryAfterMs + 999L) / 1000).ToString(CultureInfo.InvariantCulture);
        }

        if (!HttpMethods.IsHead(context.Request.Method))
        {
            await response.Body.WriteAsync(output.WrittenMemory, context.RequestAborted);
        }
    }

    /// <summary>Returns the word for a call's outcome.</summary>
    public static string GetName(Certainty certainty) => certainty switch
    {
        Certainty.NotDone => "not-done",
        Certainty.Done => "done",
        _ => "unknown",
    };

    private static string GetId(HttpContext context, in Problem problem) =>
        string.IsNullOrEmpty(problem.RequestId) ? context.TraceIdentifier : problem.RequestId;

    // Without a listener for traces there is no activity. Then the caller's own trace id is used.
    private static string GetTraceId(HttpContext context) =>
        Activity.Current is { } current ? current.TraceId.ToHexString()
        : ActivityContext.TryParse(context.Request.Headers.TraceParent, null, out var caller) ? caller.TraceId.ToHexString()
        : context.TraceIdentifier;

    /// <summary>Writes the body of the answer.</summary>
    public static void Write(HttpContext context, in Problem problem, IBufferWriter<byte> output)
    {
        using var json = new Utf8JsonWriter(output, JsonAnswer.Readable);
        json.WriteStartObject();
        json.WriteString("type"u8, problem.Type.Uri);
        json.WriteString("title"u8, problem.Type.Title);
        json.WriteNumber("status"u8, problem.Type.Status);
        var detail = problem.Detail.Length <= DetailCharsMax ? problem.Detail : $"{problem.Detail[..DetailCharsMax]}…";
        json.WriteString("detail"u8, OnlyConcernsLastAttempt(context, problem) ? $"{detail}{(detail is [.., '.' or '?'] ? "" : ".")} {GatewayRemarks.OnlyLastAttempt}" : detail);
        json.WriteString("code"u8, string.IsNullOrEmpty(problem.Code) ? problem.Type.Slug : problem.Code);
        json.WriteString("outcome"u8, GetName(problem.Outcome));
        json.WriteString("requestId"u8, GetId(context, problem));
        json.WriteString("traceId"u8, GetTraceId(context));
        WriteOptional(json, "argument"u8, problem.Argument);
        WriteOptional(json, "idempotencyKey"u8, problem.IdempotencyKey);
        if (problem.RetryAfterMs > 0)
        {
            json.WriteNumber("retryAfterMs"u8, problem.RetryAfterMs);
        }

        if (problem.GroupTimeMs > 0)
        {
            json.WriteNumber("groupTimeMs"u8, problem.GroupTimeMs);
            json.WriteBoolean("nothingExecuted"u8, problem.MayStampAgain);
        }

        WriteSteps(json, problem);
        WriteOptional(json, "groups"u8, problem.Groups);
        WriteOptional(json, "obstacles"u8, problem.Obstacles);

        json.WriteEndObject();
    }

    /// <summary>
    /// Whether the answer only concerns the last attempt. A caller that repeats a call with an unknown outcome must not apply this answer to its first attempt: the operation or
    /// the caller's roles may have changed since. The answers of services, in contrast, apply to all attempts of a request.
    /// </summary>
    private static bool OnlyConcernsLastAttempt(HttpContext context, in Problem problem) =>
        problem.Outcome == Certainty.NotDone
        && problem.Type != ProblemTypes.Refused
        && problem.Type != ProblemTypes.Fault
        && (context.Request.Headers.ContainsKey(HeaderNames.IdempotencyKey) || context.Request.Headers.ContainsKey(HeaderNames.Session));

    private static void WriteOptional(Utf8JsonWriter json, ReadOnlySpan<byte> name, IReadOnlyList<string>? values)
    {
        if (values is not { Count: > 0 })
        {
            return;
        }

        json.WriteStartArray(name);
        foreach (var value in values)
        {
            json.WriteStringValue(value);
        }

        json.WriteEndArray();
    }

    private static void WriteOptional(Utf8JsonWriter json, ReadOnlySpan<byte> name, string? value)
    {
        if (!string.IsNullOrEmpty(value))
        {
            json.WriteString(name, value);
        }
    }

    private static void WriteSteps(Utf8JsonWriter json, in Problem problem)
    {
        if (problem.Steps is not { Count: > 0 } steps)
        {
            return;
        }

        json.WritePropertyName(StepsJson.Name);
        StepsJson.Write(json, steps);
    }
}
