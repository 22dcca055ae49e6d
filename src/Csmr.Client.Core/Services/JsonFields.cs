using System.Text.Json;

namespace Csmr.Client;

/// <summary>Reads fields that may be null.</summary>
internal static class JsonFields
{
    /// <summary>Returns a member; null if it is null, or if the answer lacks it.</summary>
    public static JsonElement? Find(this JsonElement json, string member) =>
        json.TryGetProperty(member, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    public static long? AsLong(this JsonElement field) => field.ValueKind == JsonValueKind.Null ? null : field.GetInt64();

    public static DateTimeOffset? AsTime(this JsonElement field) =>
        field.AsLong() is { } milliseconds ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : null;
}
