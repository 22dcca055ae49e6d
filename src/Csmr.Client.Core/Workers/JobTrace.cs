using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Csmr.Client;

/// <summary>Carries a trace from <c>enqueue</c> to the handler, in a member of the body. Readers that do not know it skip it.</summary>
internal static class JobTrace
{
    private const string Member = "traceparent";

    /// <summary>Adds the current trace to a body, if there is one.</summary>
    /// <exception cref="ArgumentException">The job cannot carry a trace. This does not depend on whether there is one.</exception>
    public static JsonObject Add(object? body, CallOptions? options)
    {
        if (options?.IdempotencyKey is not null)
        {
            throw new ArgumentException(
                $"A job with {nameof(JobOptions.IsTraced)} cannot have an idempotency key, because a retry has another trace. "
                + $"Use the job's {nameof(JobOptions.Id)}, or store the trace with the key and put it into the body as '{Member}'.",
                nameof(options));
        }

        var traced = JsonSerializer.SerializeToNode(body, JsonArguments.Options) as JsonObject ?? throw new ArgumentException(
            $"The body of a job with {nameof(JobOptions.IsTraced)} must be an object. Put the value into a record.", nameof(body));
        if (Activity.Current is { IdFormat: ActivityIdFormat.W3C } current)
        {
            traced.TryAdd(Member, current.Id);
        }

        return traced;
    }

    public static string? Find(JsonElement body) =>
        body.ValueKind == JsonValueKind.Object && body.TryGetProperty(Member, out var parent) && parent.ValueKind == JsonValueKind.String
        && ActivityContext.TryParse(parent.GetString(), null, out _)
            ? parent.GetString()
            : null;

    /// <summary>Reads a body. A type gets the trace only if it has a member for it: a dictionary does not.</summary>
    public static T? Read<T>(JsonElement body, JsonSerializerOptions format)
    {
        if (Find(body) is null
            || format.GetTypeInfo<T>().Properties.Any(
                static member => Member.Equals(member.Name, StringComparison.OrdinalIgnoreCase)))
        {
            return JobFormat.Read<T>(body, format);
        }

        var plain = JsonObject.Create(body)!;
        plain.Remove(Member);
        return JobFormat.Read<T>(JsonSerializer.SerializeToElement(plain, JsonArguments.Options), format);
    }
}
