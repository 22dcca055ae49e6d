using System.Text.Json;
using Csmr.Composition.Findings;

namespace Csmr.Composition.Json;

/// <summary>Checks JSON values against declared lists and records. Replicas store these texts up to a semicolon.</summary>
internal static class JsonShape
{
    /// <summary>Finds the first difference between a value and its type.</summary>
    /// <param name="type">The type.</param>
    /// <param name="canonical">The value: canonical JSON text.</param>
    /// <returns>The problem, as a text that follows the value's name; null if there is none.</returns>
    public static string? Find(ValueType type, ReadOnlySpan<byte> canonical)
    {
        if (ReferenceEquals(type, ValueType.Json))
        {
            return null;
        }

        var reader = new Utf8JsonReader(canonical, new JsonReaderOptions { MaxDepth = int.MaxValue });
        reader.Read();
        return Find(type, ref reader);
    }

    /// <summary>Whether a value is a number.</summary>
    /// <param name="canonical">The value: canonical JSON text.</param>
    /// <returns>Whether it is.</returns>
    public static bool IsNumber(ReadOnlySpan<byte> canonical) => canonical is [(byte)'-' or (>= (byte)'0' and <= (byte)'9'), ..];

    private static string? Find(ValueType type, ref Utf8JsonReader reader)
    {
        if (type.Element is not null)
        {
            return reader.TokenType == JsonTokenType.StartArray ? FindInList(type.Element, ref reader) : $"must be a {type}";
        }

        if (type.Carrier == ValueKind.Json && !ReferenceEquals(type, ValueType.Json))
        {
            return reader.TokenType == JsonTokenType.StartObject ? FindInRecord(type, ref reader) : "must be an object";
        }

        var fits = type.Carrier switch
        {
            ValueKind.String => reader.TokenType == JsonTokenType.String,
            ValueKind.Long => reader.TokenType == JsonTokenType.Number && reader.TryGetInt64(out _),
            ValueKind.Bool => reader.TokenType is JsonTokenType.True or JsonTokenType.False,
            _ => true,
        };
        var isOtherNumber = type.Carrier == ValueKind.Long && reader.TokenType == JsonTokenType.Number;
        reader.Skip();
        return fits ? null : isOtherNumber ? "must be an integer of 64 bits, without fraction or exponent" : $"must be a {type}";
    }

    private static string? FindInList(ValueType element, ref Utf8JsonReader reader)
    {
        for (var i = 0; reader.Read() && reader.TokenType != JsonTokenType.EndArray; i++)
        {
            if (Find(element, ref reader) is { } mismatch)
            {
                return $"item {i} {mismatch}";
            }
        }

        return null;
    }

    private static string? FindInRecord(ValueType type, ref Utf8JsonReader reader)
    {
        var missing = type.Fields.Where(static field => !field.IsNullable).Select(static field => field.Name).ToHashSet(StringComparer.Ordinal);
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = reader.GetString();
            var field = type.Fields.FirstOrDefault(field => field.Name == name);
            if (field is null)
            {
                return $"cannot have the member '{Suggestion.Shown(name!)}'; {Suggestion.Among(name!, "its members are", type.Fields.Select(static field => field.Name))}";
            }

            missing.Remove(field.Name);
            reader.Read();
            if (reader.TokenType == JsonTokenType.Null && field.IsNullable)
            {
                continue;
            }

            if (Find(field.Type, ref reader) is { } mismatch)
            {
                return $"member '{name}' {mismatch}";
            }
        }

        return missing.Count > 0 ? $"lacks the member '{missing.Order(StringComparer.Ordinal).First()}'" : null;
    }
}
