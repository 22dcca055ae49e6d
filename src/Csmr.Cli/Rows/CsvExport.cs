using System.Buffers;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.UserCode.Rows;
using CsvHelper;

namespace Csmr.Cli.Rows;

/// <summary>Writes JSON Lines as CSV. Each member of an entity is a column. The value of a store is one.</summary>
internal static class CsvExport
{
    private const int ColumnsMax = 1000;

    private static readonly SearchValues<char> Separators = SearchValues.Create(",;\t|\"\r\n");

    /// <summary>Reads the lines three times.</summary>
    /// <param name="lines">The lines.</param>
    /// <param name="output">Gets the CSV.</param>
    /// <param name="delimiter">What stands between two cells.</param>
    /// <param name="written">Is told the number of rows so far.</param>
    /// <param name="columns">The members of the class; none if they are not known. Then each unclear cell is marked.</param>
    public static void Write(Stream lines, Stream output, char delimiter, Action<long> written, IEnumerable<ListedColumn>? columns = null)
    {
        var (members, own) = ListColumns(lines);
        var marks = members is null ? [] : ListMarks(lines, (columns ?? []).ToLookup(static one => one.Name), members);

        // Excel needs the mark to take the file for UTF-8.
        var options = new CsvWriterOptions { Separator = delimiter, WriteByteOrderMark = true };
        using var csv = CsvWriter.Create(output, options, leaveOpen: true);
        string[] header = [RowFormat.KeyColumn, .. members?.Select(NameMember) ?? [RowFormat.ValueColumn], .. own.Select(NameOwn)];
        Array.ForEach([.. header, .. marks.Select(static mark => mark.Column)], name => WriteText(csv, name));
        csv.EndRecord();
        var rows = 0L;
        foreach (var row in Read(lines))
        {
            WriteKey(csv, row.GetProperty("key").GetString()!);
            if (members is null)
            {
                WriteAnyValue(csv, row.GetProperty("value"));
            }

            members?.ForEach(member => Write(csv, row.GetProperty("value"), member));
            own.ForEach(name => Write(csv, row, name));
            marks.ForEach(mark => WriteText(csv, string.Join(',', members!.Where(member => mark.Fits(row, member)))));
            csv.EndRecord();
            written(++rows);
        }
    }

    /// <summary>Lists the columns that say what a cell cannot, as far as a row needs them.</summary>
    private static List<Mark> ListMarks(Stream lines, ILookup<string, ListedColumn> columns, List<string> members)
    {
        List<Mark> all =
        [
            new(RowFormat.MissingColumn, static (_, value) => value.ValueKind == JsonValueKind.Undefined),
            new(RowFormat.TextsColumn, (member, value) => value.ValueKind == JsonValueKind.String
                && value.GetString() is { } text && (string.IsNullOrWhiteSpace(text) || CellValues.IsJson(text))
                && (text is ['[' or '{', ..] || !Holds(member, static column => column.Kind == "text"))),
            new(RowFormat.NullsColumn, (member, value) =>
                value.ValueKind == JsonValueKind.Null && !Holds(member, static column => column.IsNullable)),
        ];
        var needed = Read(lines).SelectMany(row => all.FindAll(mark => members.Exists(member => mark.Fits(row, member)))).ToHashSet();
        return all.FindAll(needed.Contains);

        bool Holds(string member, Func<ListedColumn, bool> rule) => columns.Contains(member) && columns[member].All(rule);
    }

    private static string NameOwn(string name) => name is "migration" or "notes" or "class" ? $"${name}" : name;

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

    /// <summary>Returns the members of the entities, or null for a store, and the further members of the lines.</summary>
    private static (List<string>? Members, List<string> Own) ListColumns(Stream lines)
    {
        var members = new OrderedDictionary<string, bool>(StringComparer.Ordinal);
        var own = new SortedSet<string>(StringComparer.Ordinal);
        var described = new List<string>();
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

            foreach (var member in state.EnumerateObject())
            {
                members.TryAdd(member.Name, true);
            }

            if (row.TryGetProperty("class", out var text))
            {
                described.AddRange(CheckpointRows.ListMembers(text.ToString()) ?? []);
            }
        }

        // A member that all entities lack gets a column too. So an import can tell it from a column that somebody has deleted.
        described.ForEach(name => members.TryAdd(name, true));

        // Without a row, only the key is known to be a column.
        return (own.Contains("migration") || lines.Length == 0 ? [.. members.Keys] : null, [.. own]);
    }

    private static void Write(CsvWriter csv, JsonElement owner, string name)
    {
        if (!owner.TryGetProperty(name, out var value) || value.ValueKind == JsonValueKind.Null)
        {
            csv.WriteField("");
        }
        else if (value.ValueKind == JsonValueKind.String)
        {
            // The class may lose this member before the import. Then only the quotes tell that 12 is a text.
            WriteText(csv, value.GetString()!, isQuoted: CellValues.IsJson(value.GetString()!));
        }
        else
        {
            WriteJson(csv, value);
        }
    }

    private static void WriteKey(CsvWriter csv, string key) =>
        WriteText(csv, key, isQuoted: key == RowFormat.KeyColumn || RowMaker.IsDoubtful(key) || CsvImport.MayBeTotal(key));

    // Nothing says the type of a store's value, so a text that looks like JSON keeps its quotes.
    private static void WriteAnyValue(CsvWriter csv, JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.String && value.GetString() is { Length: > 0 } text && !CellValues.IsJson(text))
        {
            WriteText(csv, text);
        }
        else
        {
            WriteJson(csv, value);
        }
    }

    private static void WriteJson(CsvWriter csv, JsonElement value) => csv.WriteField(
        value.GetRawText(), value.ValueKind is JsonValueKind.Object or JsonValueKind.Array ? CsvQuoting.Always : CsvQuoting.WhenNeeded);

    // An empty text has quotes, and null has none. A spreadsheet may split at other marks than the comma.
    private static void WriteText(CsvWriter csv, string text, bool isQuoted = false)
    {
        isQuoted |= string.IsNullOrWhiteSpace(text) || text.ContainsAny(Separators) || RowFormat.IsNullWord(text);
        csv.WriteField(RowFormat.Protect(text), isQuoted ? CsvQuoting.Always : CsvQuoting.WhenNeededOrWhitespace);
    }

    /// <summary>A column that names the members of a row whose values meet a rule.</summary>
    private sealed record Mark(string Column, Func<string, JsonElement, bool> Rule)
    {
        public bool Fits(JsonElement row, string member) =>
            Rule(member, row.GetProperty("value").TryGetProperty(member, out var value) ? value : default);
    }
}
