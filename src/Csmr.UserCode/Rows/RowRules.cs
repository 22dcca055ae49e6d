using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Machines.Rows;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.Rows;

/// <summary>Finds the mistakes in an imported row that the class would read without a word.</summary>
internal static class RowRules
{
    /// <summary>Returns null, or why the row cannot be stored.</summary>
    /// <param name="type">The class.</param>
    /// <param name="row">The row.</param>
    /// <param name="passed">The last migration that it has passed.</param>
    public static string? FindFlaw(EntityType type, Row row, int passed)
    {
        var value = row.Value;
        var isCurrent = passed == type.Migrations.Last;
        if (type.Exact.Types.Of(type.Class).Json.Kind != JsonTypeInfoKind.Object)
        {
            return null;
        }

        if (value.ValueKind != JsonValueKind.Object || row.TtlSeconds is not null)
        {
            return "The value must be an object with the members of the class, and an entity has no 'ttlSeconds'.";
        }

        // The class knows nothing of the members of a later build. The migration refuses such a row.
        var columns = Array.FindAll(type.Rows.Columns, one => one.Before is null || one.Before > passed);
        foreach (var member in passed <= type.Migrations.Last ? value.EnumerateObject() : Enumerable.Empty<JsonProperty>())
        {
            var flaw = Array.Find(columns, one => member.NameEquals(one.Name)) is not { } column ? DescribeUnknown(type, member, columns)
                : isCurrent ? FindFlaw(type, column, member.Value, isExported: row.Migration is not null)
                : null;
            if (flaw is not null)
            {
                return flaw;
            }
        }

        return isCurrent && Renames.Find(value, type.Class, type.Exact.Types) is { } rename
            ? $"A member seems misspelt or renamed. {rename}"
            : null;
    }

    private static string DescribeUnknown(EntityType type, JsonProperty member, RowColumn[] columns) =>
        $"{type.Class.Name} has no member '{member.Name}'. Rename it, or give it to --skip-columns. "
        + $"It has: {string.Join(", ", columns.Select(static one => one.Name).Distinct())}.";

    // An export has what a method has stored: also a null that the class does not expect, or the number of no member of an enum.
    private static string? FindFlaw(EntityType type, RowColumn column, JsonElement value, bool isExported)
    {
        var member = Array.Find(type.Exact.Types.Of(type.Class).Members, one => one.Name == column.Name)!;
        var declared = member.HasConverter ? typeof(object) : DeclaredTypes.Plain(member.Field.FieldType);
        var flaw = value.ValueKind switch
        {
            JsonValueKind.Null when !column.IsNullable && !isExported => "cannot be null. Leave it out for the value of its initializer.",
            JsonValueKind.Number when IsTooLarge(value, declared) => "is too large.",
            JsonValueKind.String or JsonValueKind.Number when declared.IsEnum => FindEnumFlaw(value.ToString(), declared, isExported),
            _ => null,
        };
        return flaw is null ? null : $"'{column.Name}' of {type.Class.Name} {flaw}";
    }

    private static bool IsTooLarge(JsonElement number, Type declared) => declared == typeof(float)
        ? !number.TryGetSingle(out var single) || !float.IsFinite(single)
        : declared == typeof(double) && (!number.TryGetDouble(out var wide) || !double.IsFinite(wide));

    private static string? FindEnumFlaw(string text, Type declared, bool isExported)
    {
        if (declared.IsDefined(typeof(FlagsAttribute)) || declared.IsDefined(typeof(JsonConverterAttribute)))
        {
            return null;
        }

        var names = Array.ConvertAll(
            declared.GetFields(BindingFlags.Public | BindingFlags.Static),
            static one => one.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name ?? one.Name);
        var isKnown = long.TryParse(text, provider: null, out var number)
            ? isExported || Enum.IsDefined(declared, Enum.ToObject(declared, number))
            : names.Contains(text.Trim(), StringComparer.OrdinalIgnoreCase);
        return isKnown ? null : $"must be one of these: {string.Join(", ", names)}.";
    }
}
