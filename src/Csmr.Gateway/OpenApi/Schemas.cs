using System.Globalization;
using System.Text.Json.Nodes;
using Csmr.Composition.Json;
using Microsoft.OpenApi;

namespace Csmr.Gateway.OpenApi;

/// <summary>Converts declared types to JSON schemas. The description contains limits that a schema cannot express, such as a length in bytes.</summary>
internal static class Schemas
{
    /// <summary>Creates the schema of an operation's arguments. Undeclared arguments are not allowed.</summary>
    public static OpenApiSchema ForArguments(string operation, IReadOnlyList<ParameterDefinition> parameters)
    {
        var schema = ForRecord(parameters);
        schema.Description = $"The arguments of `{operation}`.";
        return schema;
    }

    private static OpenApiSchema ForRecord(IReadOnlyList<ParameterDefinition> parameters) => new()
    {
        Type = JsonSchemaType.Object,
        AdditionalPropertiesAllowed = false,
        Properties = parameters.ToDictionary(static parameter => parameter.Name, ForParameter, StringComparer.Ordinal),
        Required = ToSet(parameters.Where(static parameter => !parameter.IsOptional).Select(static parameter => parameter.Name)),
    };

    /// <summary>Creates the schema of an answer: the result and the further fields, which are always present.</summary>
    public static OpenApiSchema ForAnswer(string operation, IReadOnlyList<FieldDefinition> fields)
    {
        var named = fields.Select(static (field, index) => index == 0 ? field with { Name = OutcomeJson.ResultName } : field).ToArray();
        var schema = ForFields(named);
        schema.Description = $"The answer of `{operation}`.";
        return schema;
    }

    /// <summary>Creates the schema of a type.</summary>
    public static OpenApiSchema Of(ValueType type)
    {
        if (type.Element is not null)
        {
            return new OpenApiSchema { Type = JsonSchemaType.Array, Items = IsAnyJson(type.Element) ? Nullable(Of(type.Element)) : Of(type.Element) };
        }

        return type.Carrier switch
        {
            ValueKind.String => new OpenApiSchema { Type = JsonSchemaType.String },
            ValueKind.Long => new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int64" },
            ValueKind.Bool => new OpenApiSchema { Type = JsonSchemaType.Boolean },
            _ when type.Fields.Count > 0 => ForFields(type.Fields),
            _ => new OpenApiSchema(),
        };
    }

    private static OpenApiSchema Of(ValueType type, string? schema) => schema is null ? Of(type) : JsonSchemas.Convert(schema);

    private static bool IsAnyJson(ValueType type) => type.Carrier == ValueKind.Json && type.Element is null && type.Fields.Count == 0;

    /// <summary>Creates the schema of an argument with its limits.</summary>
    public static IOpenApiSchema ForParameter(ParameterDefinition parameter)
    {
        var schema = Of(parameter.Type, parameter.Schema);
        schema.Description = Describe(parameter);
        if (parameter.Type.Carrier == ValueKind.Long)
        {
            schema.Minimum = parameter.Minimum?.ToString(CultureInfo.InvariantCulture);
            schema.Maximum = parameter.Maximum?.ToString(CultureInfo.InvariantCulture);
        }
        else if (parameter.Type.Carrier == ValueKind.String)
        {
            // A character has one to four bytes. The schema's limits must accept all texts that the service accepts.
            schema.MinLength = parameter.BytesMin is > 0 and var least ? (least + 3) / 4 : null;
            schema.MaxLength = parameter.BytesMax;
        }

        else if (parameter.Type.Element is { } element)
        {
            schema.MaxItems = parameter.ItemsMax;
            schema.Items = parameter.Items.Count == 0 ? schema.Items : element.Fields.Count == 0 ? ForParameter(parameter.Items[0]) : ForRecord(parameter.Items);
        }

        return parameter.IsOptional ? Nullable(schema) : schema;
    }

    /// <summary>
    /// Allows null in a schema. A schema without a type already allows it, but client generators need the keyword <c>nullable</c>, for which the library has no property.
    /// </summary>
    public static OpenApiSchema Nullable(OpenApiSchema schema)
    {
        if (schema.Type is not null)
        {
            schema.Type |= JsonSchemaType.Null;
        }
        else
        {
            schema.Extensions = new Dictionary<string, IOpenApiExtension>(StringComparer.Ordinal) { ["nullable"] = new JsonNodeExtension(JsonValue.Create(true)) };
        }

        return schema;
    }

    /// <summary>Creates the list of required members; null if it is empty, because an empty <c>required</c> is invalid.</summary>
    public static HashSet<string>? ToSet(IEnumerable<string> names)
    {
        var set = names.ToHashSet(StringComparer.Ordinal);
        return set.Count > 0 ? set : null;
    }

    private static OpenApiSchema ForFields(IReadOnlyList<FieldDefinition> fields) => new()
    {
        Type = JsonSchemaType.Object,
        Properties = fields.ToDictionary(static field => field.Name, ForField, StringComparer.Ordinal),
        Required = ToSet(fields.Select(static field => field.Name)),
    };

    private static IOpenApiSchema ForField(FieldDefinition field)
    {
        var schema = Of(field.Type, field.Schema);
        schema.Description = MarkdownText.Of(field.Summary);
        return field.IsNullable ? Nullable(schema) : schema;
    }

    private static string Describe(ParameterDefinition parameter) => (parameter.BytesMin, parameter.BytesMax) switch
    {
        (null, null) => MarkdownText.Of(parameter.Summary),
        (null, var most) => $"{Sentence(parameter.Summary)} At most {most} bytes of UTF-8.",
        (var least, null) => $"{Sentence(parameter.Summary)} At least {least} bytes of UTF-8.",
        var (least, most) => $"{Sentence(parameter.Summary)} {least} to {most} bytes of UTF-8.",
    };

    // Some summaries have no full stop at the end, and another sentence follows.
    private static string Sentence(string summary)
    {
        var text = MarkdownText.Of(summary);
        return text.Length > 0 && char.IsLetterOrDigit(text[^1]) ? $"{text}." : text;
    }
}
