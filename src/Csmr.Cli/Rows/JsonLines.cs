using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Csmr.Cli.Rows;

/// <summary>Reads JSON Lines. A line has <c>key</c> and <c>value</c> as in an export, or the key beside the members.</summary>
internal static class JsonLines
{
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false, MaxDepth = 48 };

    public static IEnumerable<FileRow> Read(RowFile file, ImportOptions options)
    {
        using var text = file.Open();
        for (var number = 1L; text.ReadLine() is { } line; number++)
        {
            if (!string.IsNullOrWhiteSpace(line))
            {
                yield return Read(number, line.TrimStart('\ufeff'), options.KeyColumn ?? RowFormat.KeyColumn, options.SkippedColumns);
            }
        }
    }

    private static FileRow Read(long number, string line, string keyMember, string? skipped)
    {
        try
        {
            using var document = JsonDocument.Parse(line, Strict);
            var row = document.RootElement;
            return row.ValueKind == JsonValueKind.Object && row.TryGetProperty(keyMember, out var key)
                && key.ValueKind is JsonValueKind.String or JsonValueKind.Number
                ? new FileRow(number, Write(row, keyMember, key.ToString(), skipped))
                : new FileRow(number, null, $"The line must be an object with a text in '{keyMember}'. --key-column names another member.");
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException or FormatException)
        {
            var place = cause is JsonException { BytePositionInLine: { } at } ? $" at byte {at + 1}" : "";
            return new FileRow(
                number, null, $"The line is no good JSON{place}. Each line must have one whole object, with each member once.");
        }
    }

    private static bool IsOfExport(JsonElement row, JsonProperty member) => member.NameEquals(RowFormat.KeyColumn)
        || member.NameEquals(RowFormat.ValueColumn)
        || (member.NameEquals("notes") && row.TryGetProperty("migration", out _))
        || ((member.NameEquals("migration") || member.NameEquals(RowFormat.TtlColumn))
            && member.Value.ValueKind == JsonValueKind.Number && member.Value.TryGetInt32(out _));

    private static byte[] Write(JsonElement row, string keyMember, string key, string? skipped)
    {
        var isWrapped = keyMember == RowFormat.KeyColumn && row.TryGetProperty(RowFormat.ValueColumn, out _)
            && row.EnumerateObject().All(member => IsOfExport(row, member));
        var others = row.EnumerateObject().Where(member => !member.NameEquals(keyMember));
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteString(RowFormat.KeyColumn, key);
            if (!isWrapped)
            {
                WriteValue(json, others, skipped);
            }

            foreach (var member in isWrapped ? others : [])
            {
                if (member.NameEquals(RowFormat.ValueColumn) && member.Value.ValueKind == JsonValueKind.Object)
                {
                    WriteValue(json, member.Value.EnumerateObject(), skipped);
                }
                else
                {
                    Write(json, member);
                }
            }

            json.WriteEndObject();
        }

        return bytes.WrittenSpan.ToArray();
    }

    private static void WriteValue(Utf8JsonWriter json, IEnumerable<JsonProperty> members, string? skipped)
    {
        json.WriteStartObject(RowFormat.ValueColumn);
        foreach (var member in members.Where(member => !RowFormat.IsSkipped(member.Name, skipped)))
        {
            Write(json, member);
        }

        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, JsonProperty member)
    {
        json.WritePropertyName(member.Name);
        json.WriteRawValue(JsonMarshal.GetRawUtf8Value(member.Value), skipInputValidation: true);
    }
}
