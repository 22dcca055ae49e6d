using System.Text.Json.Nodes;
using Microsoft.OpenApi;

namespace Csmr.Gateway.OpenApi;

/// <summary>Converts the JSON Schemas of definitions to those of OpenAPI 3.0. Parts that it cannot express allow any value.</summary>
internal static class JsonSchemas
{
    public static OpenApiSchema Convert(string schema) => Convert(JsonNode.Parse(schema));

    private static OpenApiSchema Convert(JsonNode? node)
    {
        if (node is not JsonObject schema || !Enum.TryParse<JsonSchemaType>($"{schema["type"]}", ignoreCase: true, out var type)
            || type == JsonSchemaType.Null)
        {
            return new OpenApiSchema();
        }

        return new OpenApiSchema
        {
            Type = type,
            Format = schema["format"]?.ToString(),
            Pattern = schema["pattern"]?.ToString(),
            Enum = (schema["enum"] as JsonArray)?.OfType<JsonNode>().Select(static choice => choice.DeepClone()).ToList(),
            Items = type == JsonSchemaType.Array ? Convert(schema["items"]) : null,
            Properties = (schema["properties"] as JsonObject)?
                .ToDictionary(static member => member.Key, static IOpenApiSchema (member) => Convert(member.Value)),
            Required = Schemas.ToSet((schema["required"] as JsonArray ?? []).Select(static name => $"{name}")),
            AdditionalProperties = schema["additionalProperties"] is JsonObject values ? Convert(values) : null,
        };
    }
}
