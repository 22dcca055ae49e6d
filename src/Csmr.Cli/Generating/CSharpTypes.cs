using System.Text.Json;
using System.Text.Json.Nodes;
using Csmr.Administration.Status;

namespace Csmr.Cli.Generating;

/// <summary>Maps declared types to C# types, and writes the records that these need.</summary>
/// <param name="names">The names of the types in the file.</param>
internal sealed class CSharpTypes(NameScope names)
{
    private readonly List<string> _records = [];

    /// <summary>The source text of each record.</summary>
    public IReadOnlyList<string> Records => _records;

    /// <summary>Returns the C# type of an argument or a field.</summary>
    /// <param name="declared">The argument or field.</param>
    /// <param name="name">The name for a record, if the type needs one.</param>
    /// <param name="isArgument">Whether the caller writes the value.</param>
    public string Map(Declaration declared, string name, bool isArgument) =>
        (MapSchema(ReadSchema(declared)) ?? Map(declared.ToType(), name, declared.Summary, isArgument))
        + (declared.Optional == true || declared.Nullable == true ? "?" : "");

    /// <summary>Whether a field is the result of a method that returns nothing.</summary>
    public static bool IsVoid(Declaration declared) => ReadSchema(declared)?["type"]?.ToString() == "null";

    /// <summary>Writes a record, and returns its name.</summary>
    public string AddRecord(string wanted, string summary, IReadOnlyList<Declaration> fields, bool isArgument)
    {
        var name = names.Take(wanted);
        var scope = NameScope.ForMembersOf(name);
        var members = fields.Select(field => (Field: field, Name: scope.Take(CSharpText.ToPascal(field.Name)))).ToArray();
        var parameters = members.Select(member => $"\n    {NameInJson(member.Name, member.Field.Name)}"
            + $"{Map(member.Field, name + member.Name, isArgument)} {member.Name}").ToArray();
        _records.Add(
            $"/// <summary>{CSharpText.ToComment(summary)}</summary>\n"
            + string.Concat(
                members.Select(static one => $"/// <param name=\"{one.Name}\">{CSharpText.ToComment(one.Field.Summary)}</param>\n"))
            + $"public sealed record {name}({string.Join(',', parameters)});\n");
        return name;
    }

    private static string NameInJson(string member, string field) => JsonNamingPolicy.CamelCase.ConvertName(member) == field
        ? ""
        : $"[property: global::System.Text.Json.Serialization.JsonPropertyName({CSharpText.ToLiteral(field)})] ";

    private static JsonObject? ReadSchema(Declaration declared) => JsonNode.Parse(declared.Schema ?? "null") as JsonObject;

    private static string? MapSchema(JsonNode? node) => node is not JsonObject schema ? null
        : (schema["type"]?.ToString(), schema["format"]?.ToString()) switch
        {
            ("string", "uuid") => "global::System.Guid",
            ("string", "date-time") => "global::System.DateTimeOffset",
            ("string", "date") => "global::System.DateOnly",
            ("string", "time") => "global::System.TimeOnly",
            ("string", "byte") => "byte[]",
            ("string", _) => "string",
            ("number", "decimal") => "decimal",
            ("number", _) => "double",
            ("integer", _) => "long",
            ("boolean", _) => "bool",
            ("array", _) when MapSchema(schema["items"]) is { } item => $"global::System.Collections.Generic.IReadOnlyList<{item}>",
            ("object", _) when MapSchema(schema["additionalProperties"]) is { } value =>
                $"global::System.Collections.Generic.IReadOnlyDictionary<string, {value}>",
            _ => null,
        };

    // A type that only a newer gateway knows counts as any JSON.
    private string Map(DeclaredType type, string name, string summary, bool isArgument) => type switch
    {
        { Type: "string" or "long" or "bool" } => type.Type,
        { Type: "list", Element: { } element } =>
            $"global::System.Collections.Generic.IReadOnlyList<{Map(element, $"{name}Item", summary, isArgument)}>",
        { Type: "record", Fields: { } fields } => AddRecord(name, summary, fields, isArgument),
        _ => isArgument ? "object" : "global::System.Text.Json.JsonElement",
    };
}
