using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.Composition.Json;

namespace Csmr.UserCode.Json;

/// <summary>What the JSON of states and of calls has in common.</summary>
internal static class CanonicalJson
{
    public static JsonSerializerOptions CreateOptions(Action<JsonTypeInfo> modifier) => new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = JsonCanonicaliser.DepthMax - 2,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { modifier } },
        Converters = { new UtcDateTimeConverter(), new DateTimeOffsetConverter() },
    };

    /// <summary>The serializer escapes what its version of Unicode does not know. All replicas must write the same bytes.</summary>
    public static byte[] Write(object? value, JsonTypeInfo type)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(value, type);
        if (!json.AsSpan().Contains((byte)'\\'))
        {
            return json;
        }

        var reader = new Utf8JsonReader(json);
        reader.Read();
        return new JsonCanonicaliser(new byte[json.Length]).Read(ref reader, out var canonical) is JsonError.None
            ? canonical
            : throw new JsonException("The value has two members of one name, or a text that is no Unicode.");
    }
}
