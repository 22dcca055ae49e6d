using System.ComponentModel;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;
using Csmr.States;

namespace Csmr.UserCode.Json;

/// <summary>Describes the types of an entity's arguments and results to manifests and clients.</summary>
internal sealed class DeclaredTypes(CallJson json, XmlComments comments)
{
    private static readonly Dictionary<Type, (long? Least, long? Most)> Integers = new()
    {
        [typeof(long)] = (null, null),
        [typeof(int)] = (int.MinValue, int.MaxValue),
        [typeof(uint)] = (0, uint.MaxValue),
        [typeof(short)] = (short.MinValue, short.MaxValue),
        [typeof(ushort)] = (0, ushort.MaxValue),
        [typeof(byte)] = (0, byte.MaxValue),
        [typeof(sbyte)] = (sbyte.MinValue, sbyte.MaxValue),
    };

    // What the exporter does not know, or does not say.
    private static readonly Dictionary<Type, (string Type, string Format)> Formats = new()
    {
        [typeof(DateTime)] = ("string", "date-time"),
        [typeof(DateTimeOffset)] = ("string", "date-time"),
        [typeof(byte[])] = ("string", "byte"),
        [typeof(decimal)] = ("number", "decimal"),
        [typeof(double)] = ("number", "double"),
        [typeof(float)] = ("number", "float"),
    };

    private static readonly JsonSchemaExporterOptions Exporting = new() { TransformSchemaNode = Complete };

    public static Type Plain(Type type) => Nullable.GetUnderlyingType(type) ?? type;

    // Reflection gives the default of a nullable enum as a number.
    public static object? GetDefault(ParameterInfo parameter) => NewFields.GetDefault(parameter);

    public static (long? Least, long? Most) GetBounds(Type type) => Integers.GetValueOrDefault(Plain(type));

    /// <summary>Returns the type, and a schema if the type alone does not say all.</summary>
    /// <param name="type">The type of an argument or result.</param>
    /// <param name="nullability">Tells whether the items of a list may be null.</param>
    /// <param name="isArgument">Whether members with defaults may be left out.</param>
    public (ValueType Type, string? Schema) Describe(Type type, NullabilityInfo? nullability, bool isArgument) =>
        Describe(Plain(type), nullability, isArgument, []);

    private (ValueType Type, string? Schema) Describe(Type type, NullabilityInfo? nullability, bool isArgument, Type[] outer)
    {
        if (type == typeof(string) || type == typeof(bool) || Integers.ContainsKey(type))
        {
            return (type == typeof(string) ? ValueType.String : type == typeof(bool) ? ValueType.Bool : ValueType.Long, null);
        }

        var info = json.Describe(type);
        if (outer.Contains(type))
        {
            return (ValueType.Json, null);
        }

        if (info is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null, Properties.Count: > 0 })
        {
            var members = info.Properties.Where(static member => member.Get is not null);
            return (ValueType.Record([.. members.Select(member => Describe(member, isArgument, [.. outer, type]))]), null);
        }

        var schema = info.GetJsonSchemaAsNode(Exporting);
        var items = nullability?.ElementType ?? nullability?.GenericTypeArguments.FirstOrDefault();
        if (info is { Kind: JsonTypeInfoKind.Enumerable, ElementType: { } element } && Plain(element) == element
            && items?.ReadState != NullabilityState.Nullable)
        {
            var (item, itemSchema) = Describe(element, items, isArgument, [.. outer, type]);
            return (ValueType.ListOf(item), itemSchema is null ? null : schema.ToJsonString());
        }

        var isText = schema is JsonObject known && known["type"] is JsonValue kind && kind.ToString() == "string";
        return (isText ? ValueType.String : ValueType.Json, schema is JsonObject ? schema.ToJsonString() : null);
    }

    private FieldDefinition Describe(JsonPropertyInfo member, bool isArgument, Type[] outer)
    {
        var context = new NullabilityInfoContext();
        var nullability = member.AttributeProvider switch
        {
            PropertyInfo property => context.Create(property),
            FieldInfo field => context.Create(field),
            _ => null,
        };
        var (type, schema) = member.CustomConverter is null
            ? Describe(Plain(member.PropertyType), nullability, isArgument, outer)
            : (ValueType.Json, null);
        var summary = CallJson.FindAttributes<DescriptionAttribute>(member).FirstOrDefault()?.Description
            ?? (member.AttributeProvider is MemberInfo written ? comments.FindSummary(written) : null);
        var mayBeMissing = isArgument ? !member.IsRequired : member.ShouldSerialize is not null;
        return new FieldDefinition(member.Name, type, summary ?? "", member.IsGetNullable || mayBeMissing) { Schema = schema };
    }

    // Whether a value may be null stands beside the schema, in its definition.
    private static JsonNode Complete(JsonSchemaExporterContext context, JsonNode schema)
    {
        if (Formats.TryGetValue(Plain(context.TypeInfo.Type), out var known))
        {
            return new JsonObject { ["type"] = known.Type, ["format"] = known.Format };
        }

        if (schema is JsonObject members && (members["type"] is JsonArray || (members["type"] is null && members["enum"] is not null)))
        {
            members["type"] = members["type"]?[0]?.ToString() ?? "string";
        }

        return schema;
    }
}
