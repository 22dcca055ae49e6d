using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;

namespace Csmr.Client;

/// <summary>
/// The JSON format of an application's interfaces. The cluster declares their names, so these are always in camel case, and so are the
/// texts of enums. Only the converters come from the client's format.
/// </summary>
internal static class InterfaceFormat
{
    /// <summary>The name of the first field of each answer.</summary>
    public const string ResultField = "result";

    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Known = [];

    /// <summary>The format in which the server reads and writes the types of an entity's methods.</summary>
    public static ValueFormat OfClasses => field ??= new(JsonArguments.CreateFormat(static format =>
    {
        format.Converters.Add(new JsonStringEnumConverter(JsonNamingPolicy.CamelCase));
        format.TypeInfoResolver = new DefaultJsonTypeInfoResolver();
    }));

    public static JsonSerializerOptions Of(ICsmrCaller caller) => Known.GetValue(
        JsonArguments.FormatOf(caller),
        static own => JsonArguments.CreateFormat(format =>
        {
            foreach (var converter in EnumTexts.Of(own).Converters)
            {
                format.Converters.Add(converter);
            }
        }));

    /// <summary>Returns the JSON contract of a type, or of the type in a <see cref="Nullable{T}"/>.</summary>
    public static JsonTypeInfo GetContract(this JsonSerializerOptions format, Type type) =>
        format.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

    /// <summary>Whether a type is filled from all fields of an answer. Otherwise it is read from the field <c>result</c>.</summary>
    /// <param name="type">The type.</param>
    /// <param name="isResultObject">Whether the result is an object, or can be one.</param>
    /// <param name="fields">The number of fields in the answer.</param>
    public static bool IsWholeAnswer(this JsonTypeInfo type, bool isResultObject, int fields) => type.Kind == JsonTypeInfoKind.Object
        && (!isResultObject || (fields > 1 && type.Properties.Any(static member => member.HasName(ResultField))));

    public static bool HasName(this JsonPropertyInfo member, string name) => member.Name.Equals(name, StringComparison.OrdinalIgnoreCase);
}
