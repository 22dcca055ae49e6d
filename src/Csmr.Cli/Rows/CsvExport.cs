using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using CsvHelper;
using CsvHelper.Configuration;

namespace Csmr.Cli.Rows;

/// <summary>Writes JSON Lines as CSV. Each member of an entity is a column. The value of a store is one.</summary>
internal static class CsvExport
{
    private const int ColumnsMax = 1000;

    private static readonly SearchValues<char> Separators = SearchValues.Create(",;\t|\"\r\n");

    /// <summary>Reads the lines twice.</summary>
    /// <param name="lines">The lines.</param>
    /// <param name="output">Gets the CSV.</param>
    /// <param name="delimiter">What stands between two cells.</param>
    /// <param name="written">Is told the number of rows so far.</param>
    public static void Write(Stream lines, Stream output, string delimiter, Action<long> written)
    {
        var (members, own, lacksMembers) = ListColumns(lines);

        // Excel needs the mark to take the file for UTF-8.
        using var text = new StreamWriter(output, new UTF8Encoding(encoderShouldEmitUTF8Identifier: true), leaveOpen: true);
        using var csv = new CsvWriter(text, new CsvConfiguration(CultureInfo.InvariantCulture) { Delimiter = delimiter });
        string[] header = [RowFormat.KeyColumn, .. members?.Select(NameMember) ?? [RowFormat.ValueColumn], .. own.Select(NameOwn)];
        Array.ForEach(lacksMembers ? [.. header, RowFormat.MissingColumn] : header, name => WriteText(csv, name));
        csv.NextRecord();
        var rows = 0L;
        foreach (var row in Read(lines))
        {
            Write(csv, row, "key");
            if (members is null)
            {
                WriteAnyValue(csv, row.GetProperty("value"));
            }

            members?.ForEach(member => Write(csv, row.GetProperty("value"), member));
            own.ForEach(name => Write(csv, row, name));
            if (lacksMembers)
            {
                WriteText(csv, string.Join(',', members!.Where(member => !row.GetProperty("value").TryGetProperty(member, out _))));
            }

            csv.NextRecord();
            written(++rows);
        }
    }

    private static string NameOwn(string name) => name is "migration" or "notes" ? $"${name}" : name;

    private static string NameMember(string name) =>
        name.Equals(RowFormat.KeyColumn, StringComparison.OrdinalIgnoreCase)
            || name.StartsWith(RowFormat.MemberPrefix, StringComparison.Ordinal)
            ? RowFormat.MemberPrefix + name
            : name;

    private static IEnumerable<JsonElement> Read(Stream lines)
    {
        lines.Position = 0;
        using var reader = new StreamReader(lines, leaveOpen: true);
        while (reader.ReadLine() is { } line)
        {
            using var row = JsonDocument.Parse(line);
            yield return row.RootElement;
        }
    }

    /// <summary>
    /// Returns the members of the entities, or null for a store, the further members of the lines, and whether an entity lacks a member.
    /// </summary>
    private static (List<string>? Members, List<string> Own, bool LacksMembers) ListColumns(Stream lines)
    {
        var members = new OrderedDictionary<string, bool>(StringComparer.Ordinal);
        var own = new SortedSet<string>(StringComparer.Ordinal);
        var fewest = int.MaxValue;
        foreach (var row in Read(lines))
        {
            own.UnionWith(row.EnumerateObject().Skip(2).Select(static member => member.Name));
            if (!own.Contains("migration"))
            {
                continue;
            }

            if (row.GetProperty("value") is not { ValueKind: JsonValueKind.Object } state || members.Count > ColumnsMax)
            {
                throw new RowFileException($"the entities are no objects, or have more than {ColumnsMax} members. Export them as jsonl");
            }

            fewest = Math.Min(fewest, state.GetPropertyCount());
            foreach (var member in state.EnumerateObject())
            {
                members.TryAdd(member.Name, true);
            }
        }

        // Without a row, only the key is known to be a column.
        return (own.Contains("migration") || lines.Length == 0 ? [.. members.Keys] : null, [.. own], fewest < members.Count);
    }

    private static void Write(CsvWriter csv, JsonElement owner, string name)
    {
        if (!owner.TryGetProperty(name, out var value) || value.ValueKind == JsonValueKind.Null)
        {
            csv.WriteField("", shouldQuote: false);
        }
        else if (value.ValueKind == JsonValueKind.String)
        {
            WriteText(csv, value.GetString()!);
        }
        else
        {
            csv.WriteField(value.GetRawText(), shouldQuote: value.ValueKind is JsonValueKind.Object or JsonValueKind.Array);
        }
    }

    // Nothing says the type of a store's value, so a text that looks like JSON keeps its quotes.
    private static void WriteAnyValue(CsvWriter csv, JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.String && value.GetString() is { Length: > 0 } text && !CellValues.IsJson(text))
        {
            WriteText(csv, text);
        }
        else
        {
            csv.WriteField(
                value.GetRawText(), shouldQuote: value.ValueKind is JsonValueKind.Object or JsonValueKind.Array or JsonValueKind.String);
        }
    }

    // An empty text has quotes, and null has none. A spreadsheet may split at other marks than the comma.
    private static void WriteText(CsvWriter csv, string text) => csv.WriteField(
        RowFormat.Protect(text), shouldQuote: text is "" or [' ', ..] or [.., ' '] || text.AsSpan().ContainsAny(Separators));
}
