using System.Text.Json.Nodes;

namespace Csmr.Composition.Json;

/// <summary>Makes example values that fit a JSON schema.</summary>
public static class SchemaExamples
{
    /// <summary>Returns an example as JSON text; null if the schema says too little.</summary>
    public static string? Find(string? schema) => schema is null ? null : Find(JsonNode.Parse(schema));

    private static string? Find(JsonNode? node) => node is not JsonObject schema ? null
        : schema["enum"]?[0]?.ToJsonString() ?? (schema["format"] ?? schema["type"])?.ToString() switch
        {
            "uuid" => "\"6f1c2a52-8a3e-4b7d-9c55-0d2f4e6a8b10\"",
            "date-time" => "\"2030-01-31T12:00:00Z\"",
            "date" => "\"2030-01-31\"",
            "time" => "\"12:00:00\"",
            "string" when schema.ContainsKey("pattern") => "\"00:01:30\"", // only a TimeSpan has a pattern
            "byte" => "\"AQID\"",
            "decimal" or "double" or "float" => "1.5",
            "array" => $"[{Find(schema["items"])}]",
            "object" when schema.ContainsKey("additionalProperties") && !schema.ContainsKey("properties") => "{}",
            _ => null,
        };
}
