using System.Text;
using System.Text.Json;
using Csmr.Machines.Rows;

namespace Csmr.Cli.Rows;

/// <summary>
/// Reads JSON Lines as named values. A line has <c>key</c> and <c>value</c> as in an export, or the key beside the members.
/// </summary>
internal static class JsonLines
{
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false, MaxDepth = 48 };

    /// <summary>Lists the lines that are not empty.</summary>
    /// <exception cref="RowFileException">A line is too long or has a bad byte, or the file is one list.</exception>
    public static IEnumerable<NamedRow> Read(RowFile file, ClassColumns columns, string keyName)
    {
        var isFirst = true;
        foreach (var (number, line) in Split(file))
        {
            var text = line.TrimStart('\ufeff');
            if (string.IsNullOrWhiteSpace(text))
            {
                continue;
            }

            if (isFirst && text.AsSpan().TrimStart() is ['[', ..])
            {
                throw new RowFileException($"{file.Path}:{number}: the file is a list. Give each object a line of its own: jq -c '.[]'");
            }

            isFirst = false;
            yield return Read(number, text, columns, keyName);
        }
    }

    // ReadLine has no limit.
    private static IEnumerable<(long Number, string Text)> Split(RowFile file)
    {
        using var text = file.Open();
        var buffer = new char[1 << 14];
        var line = new StringBuilder();
        var number = 1L;
        var isAfterReturn = false;
        while (Fill(text, buffer, file) is { IsEmpty: false } rest)
        {
            while (rest.Span.IndexOfAny('\r', '\n') is >= 0 and var end)
            {
                if (end > 0 || !isAfterReturn || rest.Span[0] != '\n')
                {
                    yield return (number, Take(line.Append(rest[..end]), number++, file));
                }

                isAfterReturn = rest.Span[end] == '\r';
                rest = rest[(end + 1)..];
            }

            isAfterReturn &= rest.IsEmpty;
            RequireRoom(line.Append(rest).Length, number, file);
        }

        yield return (number, Take(line, number, file));
    }

    private static ReadOnlyMemory<char> Fill(StreamReader text, char[] buffer, RowFile file)
    {
        try
        {
            return buffer.AsMemory(0, text.Read(buffer));
        }
        catch (DecoderFallbackException cause)
        {
            throw file.Refuse(cause);
        }
    }

    private static string Take(StringBuilder line, long number, RowFile file)
    {
        var text = line.ToString();
        line.Clear();
        RequireRoom(Encoding.UTF8.GetByteCount(text), number, file);
        return text;
    }

    private static void RequireRoom(int bytes, long number, RowFile file)
    {
        if (bytes > RowFile.RowBytesMax)
        {
            throw file.RefuseLongRow(number, "Give each object a line of its own");
        }
    }

    private static NamedRow Read(long number, string line, ClassColumns columns, string keyName)
    {
        try
        {
            using var document = JsonDocument.Parse(line, Strict);
            var row = document.RootElement;
            if (FindKey(row, keyName) is not { } name
                || row.GetProperty(name).ValueKind is not (JsonValueKind.String or JsonValueKind.Number))
            {
                var problem = $"The line must be an object with a text in '{keyName}'. --key-column names another member.";
                return new NamedRow(number) { Problem = problem };
            }

            if (FindBadMigration(row, columns) is { } bad)
            {
                return new NamedRow(number) { Problem = $"{RowNames.Shorten(bad)} in 'migration' is no integer such as 1234." };
            }

            var key = new NamedValue(name, ValueForm.Text, row.GetProperty(name).ToString(), IsExact: false);
            return name == RowFormat.KeyColumn && IsWrapped(row, columns)
                ? ReadWrapped(number, row, key, columns.IsStore)
                : new NamedRow(number) { Key = key, Members = ReadMembers(row, except: name, isStored: columns.IsStore) };
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException or FormatException)
        {
            var place = cause is JsonException { BytePositionInLine: { } at } ? $" at byte {at + 1}" : "";
            return new NamedRow(number)
            {
                Problem = $"The line is no good JSON{place}: {RowNames.Shorten(line.Trim())} "
                    + "Each line must have one whole object, with each member once.",
            };
        }
    }

    private static string? FindKey(JsonElement row, string keyName)
    {
        if (row.ValueKind != JsonValueKind.Object)
        {
            return null;
        }

        return row.TryGetProperty(keyName, out _)
            ? keyName
            : RowNames.Find(keyName, [.. row.EnumerateObject().Select(static one => one.Name)]);
    }

    // Otherwise the line would count as one with its members beside the key, and 'value' would get the blame.
    private static string? FindBadMigration(JsonElement row, ClassColumns columns) =>
        !columns.IsStore && !columns.Own.Contains(RowFormat.ValueColumn) && !columns.IsSkipped(RowFormat.ValueColumn)
        && row.TryGetProperty(RowFormat.ValueColumn, out _) && row.TryGetProperty("migration", out var migration) && !IsCount(migration)
            ? migration.GetRawText()
            : null;

    private static bool IsCount(JsonElement value) => value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out _);

    // A class may have a member 'value' of its own.
    private static bool IsWrapped(JsonElement row, ClassColumns columns) => row.TryGetProperty(RowFormat.ValueColumn, out var value)
        && (value.ValueKind == JsonValueKind.Object || !columns.Own.Contains(RowFormat.ValueColumn))
        && row.EnumerateObject().All(member => IsOfExport(row, member));

    private static bool IsOfExport(JsonElement row, JsonProperty member) => member.NameEquals(RowFormat.KeyColumn)
        || member.NameEquals(RowFormat.ValueColumn)
        || ((member.NameEquals("notes") || member.NameEquals("class")) && row.TryGetProperty("migration", out _))
        || ((member.NameEquals("migration") || member.NameEquals(RowFormat.TtlColumn)) && IsCount(member.Value));

    private static NamedRow ReadWrapped(long number, JsonElement row, NamedValue key, bool isStore)
    {
        var value = row.GetProperty(RowFormat.ValueColumn);
        var isObject = value.ValueKind == JsonValueKind.Object;
        var isExported = row.TryGetProperty("migration", out var migration);
        return new NamedRow(number)
        {
            Key = key with { IsExact = (isStore || isExported) && row.GetProperty(key.Name).ValueKind == JsonValueKind.String },
            Members = isObject ? ReadMembers(value, except: null, isStored: isStore || isExported) : [],
            Whole = isObject ? null : new NamedValue(RowFormat.ValueColumn, ValueForm.Json, value.GetRawText()),
            Migration = isExported ? migration.GetInt32() : null,
            IsComplete = isExported,
            TtlSeconds = row.TryGetProperty(RowFormat.TtlColumn, out var seconds) ? seconds.GetInt32() : null,
            Notes = row.TryGetProperty("notes", out var notes) ? notes.GetRawText() : null,
            Class = row.TryGetProperty("class", out var described) ? described.ToString() : null,
        };
    }

    /// <summary>Lists the members of an object. If they have their stored form, a text needs no second look.</summary>
    private static List<NamedValue> ReadMembers(JsonElement owner, string? except, bool isStored)
    {
        var members = new List<NamedValue>();
        foreach (var member in owner.EnumerateObject().Where(member => except is null || !member.NameEquals(except)))
        {
            members.Add(member.Value.ValueKind == JsonValueKind.String && !isStored
                ? new NamedValue(member.Name, ValueForm.Text, member.Value.GetString()!)
                : new NamedValue(member.Name, ValueForm.Json, member.Value.GetRawText()));
        }

        return members;
    }
}
