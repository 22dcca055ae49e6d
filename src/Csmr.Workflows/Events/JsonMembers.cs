using System.Runtime.InteropServices;
using System.Text.Json;

namespace Csmr.Workflows.Events;

/// <summary>Reads and writes members that may be missing. A member of a wrong type counts as missing.</summary>
internal static class JsonMembers
{
    // The gateway has checked the depth of each value, and answers nest them deeper.
    private static readonly JsonDocumentOptions AnyDepth = new() { MaxDepth = int.MaxValue };

    public static JsonElement Parse(ReadOnlySpan<byte> json) => JsonElement.Parse(json, AnyDepth);

    public static JsonElement Find(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var member) ? member : default;

    public static string? FindText(this JsonElement json, string name) => json.Find(name).ToText();

    public static string? ToText(this JsonElement json) => json.ValueKind == JsonValueKind.String ? json.GetString() : null;

    public static long? FindNumber(this JsonElement json, string name) =>
        json.Find(name) is { ValueKind: JsonValueKind.Number } member && member.TryGetInt64(out var number) ? number : null;

    public static bool IsSet(this JsonElement json, string name) => json.Find(name).ValueKind == JsonValueKind.True;

    public static byte[]? FindObject(this JsonElement json, string name) =>
        json.Find(name) is { ValueKind: JsonValueKind.Object } member ? JsonMarshal.GetRawUtf8Value(member).ToArray() : null;

    public static IEnumerable<JsonElement> ListItems(this JsonElement json) =>
        json.ValueKind == JsonValueKind.Array ? json.EnumerateArray() : [];

    public static JsonBuilder Add(this JsonBuilder json, string name, string? text) => text is null ? json : json.Member(name).Text(text);

    public static JsonBuilder Add(this JsonBuilder json, string name, long? number) =>
        number is { } given ? json.Member(name).Number(given) : json;

    public static JsonBuilder Add(this JsonBuilder json, string name, bool isSet) => isSet ? json.Member(name).Raw("true"u8) : json;

    public static JsonBuilder Add(this JsonBuilder json, string name, byte[]? raw) => raw is null ? json : json.Member(name).Raw(raw);

    public static byte[] ToList(IEnumerable<string> texts) =>
        texts.Aggregate(new JsonBuilder().BeginList(), static (list, text) => list.Text(text)).EndList().ToUtf8();

    public static byte[] ToList(IEnumerable<byte[]> items) =>
        items.Aggregate(new JsonBuilder().BeginList(), static (list, item) => list.Raw(item)).EndList().ToUtf8();
}
