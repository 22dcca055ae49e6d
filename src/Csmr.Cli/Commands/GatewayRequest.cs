using System.Text.Json;
using System.Text.Json.Serialization;

namespace Csmr.Cli.Commands;

/// <summary>A request to a gateway.</summary>
internal sealed record GatewayRequest(HttpMethod Method, string Path)
{
    // A null is an option that the user has left out. A gateway refuses it for a filter.
    private static readonly JsonSerializerOptions WithoutNulls = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    /// <summary>The header of an answer with its tag.</summary>
    public const string AnswerTag = "Csmr-Answer-Tag";

    /// <summary>The limit of a request that reads whole states. The server's own limits grow with their size.</summary>
    public static readonly TimeSpan ScanLimit = TimeSpan.FromDays(1);

    /// <summary>The body as UTF-8 text; null for none.</summary>
    public byte[]? Json { get; init; }

    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>Whether the request changes nothing.</summary>
    public bool IsRead { get; init; } = Method == HttpMethod.Get;

    /// <summary>The maximum time for an answer. A change of a group's members waits for the group.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromSeconds(60);

    public static GatewayRequest Get(string path) => new(HttpMethod.Get, path);

    public static GatewayRequest Post(string path, object? body = null, string? idempotencyKey = null) => new(HttpMethod.Post, path)
    {
        Json = body is null ? null : JsonSerializer.SerializeToUtf8Bytes(body, WithoutNulls),
        Headers = idempotencyKey is null ? [] : [("Idempotency-Key", RequestKey.FormatHeader(idempotencyKey))],
    };
}
