using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.Composition.Json;
using Csmr.States;

namespace Csmr.UserCode.Json;

/// <summary>What the JSON of states and of calls has in common.</summary>
internal static class CanonicalJson
{
    /// <summary>A value stands inside an answer, or inside the items of a list.</summary>
    public const int DepthMax = JsonCanonicaliser.DepthMax - 2;

    /// <summary>Makes options. Of two converters for a type, the first one counts.</summary>
    public static JsonSerializerOptions CreateOptions(Action<JsonTypeInfo> modifier, IEnumerable<JsonConverter> converters, bool isState)
    {
        var resolver = JsonTypeInfoResolver.Combine(new TypedIds(runsConstructors: !isState), new DefaultJsonTypeInfoResolver());
        var options = new JsonSerializerOptions
        {
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            MaxDepth = DepthMax,
            TypeInfoResolver = resolver.WithAddedModifier(modifier),
        };
        foreach (var converter in converters.Append(new UtcDateTimeConverter()).Append(new DateTimeOffsetConverter()))
        {
            options.Converters.Add(converter);
        }

        return options;
    }

    /// <summary>The serializer escapes what its version of Unicode does not know. All replicas must write the same bytes.</summary>
    public static byte[] Write(object? value, JsonTypeInfo type)
    {
        var json = JsonOutput.Write(value, type);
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
