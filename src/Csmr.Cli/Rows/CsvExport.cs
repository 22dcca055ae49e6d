using System.Buffers;
using System.Text.Json;
using Csmr.Administration.Status;
using CsvHelper;

namespace Csmr.Cli.Rows;

/// <summary>Writes JSON Lines as CSV. Each member of an entity is a column. The value of a store is one.</summary>
internal static class CsvExport
{
    private const int BlockBytes = 2 << 20;

    private static readonly SearchValues<char> Separators = SearchValues.Create(",;\t|\"\r\n");

    /// <summary>Reads the lines twice.</summary>
    /// <param name="lines">The lines.</param>
    /// <param name="output">Gets the CSV.</param>
    /// <param name="delimiter">What stands between two cells.</param>
    /// <param name="written">Is told the number of rows so far.</param>
    /// <param name="columns">The members of the class; none if they are not known. Then each unclear cell is marked.</param>
    public static void Write(Stream lines, Stream output, char delimiter, Action<long> written, IEnumerable<ListedColumn>? columns = null)
    {
        var layout = CsvLayout.Find(Read(lines).SelectMany(static block => block), columns ?? []);

        // Excel needs the mark to take the file for UTF-8.
        var options = new CsvWriterOptions { Separator = delimiter, WriteByteOrderMark = true };
        using var csv = CsvWriter.Create(output, options, leaveOpen: true);
        string[] header =
        [
            RowFormat.KeyColumn, .. layout.Members?.Select(NameMember) ?? [RowFormat.ValueColumn], .. layout.Own.Select(NameOwn),
            .. layout.Marks.Select(static mark => mark.Column),
        ];
        Array.ForEach(header, name => WriteText(csv, name));
        csv.EndRecord();

        // The library limits only the number of lines that wait, and each may have megabytes.
        var rows = 0L;
        foreach (var block in Read(lines))
        {
            csv.ParallelWrite(block, (own, line) => WriteRow(own, line, layout));
            written(rows += block.Count);
        }
    }

    private static void WriteRow(CsvWriter csv, ReadOnlyMemory<byte> line, CsvLayout layout)
    {
        using var document = JsonDocument.Parse(line);
        var row = document.RootElement;
        var value = row.GetProperty("value"u8);
        WriteKey(csv, row.GetProperty("key"u8).GetString()!);
        if (layout.Members is null)
        {
            WriteAnyValue(csv, value);
        }

        foreach (var member in layout.Members ?? [])
        {
            Write(csv, value, member);
        }

        foreach (var name in layout.Own)
        {
            Write(csv, row, name);
        }

        foreach (var mark in layout.Marks)
        {
            WriteText(csv, mark.ListMembers(value, layout.Members!));
        }

        csv.EndRecord();
    }

    private static string NameOwn(string name) => name is "migration" or "notes" or "class" ? $"${name}" : name;

    private static string NameMember(string name) =>
        name.Equals(RowFormat.KeyColumn, StringComparison.OrdinalIgnoreCase)
            || name.StartsWith(RowFormat.MemberPrefix, StringComparison.Ordinal)
            ? RowFormat.MemberPrefix + name
            : name;

    /// <summary>Lists the lines block by block. The next block overwrites them.</summary>
    private static IEnumerable<List<ReadOnlyMemory<byte>>> Read(Stream lines)
    {
        lines.Position = 0;
        var bytes = new byte[BlockBytes];
        var rest = ReadOnlyMemory<byte>.Empty;
        var block = new List<ReadOnlyMemory<byte>>();
        while (lines.Position < lines.Length)
        {
            bytes = rest.Length == bytes.Length ? new byte[2 * bytes.Length] : bytes;
            rest.CopyTo(bytes);
            rest = bytes.AsMemory(0, rest.Length + lines.Read(bytes.AsSpan(rest.Length)));
            while (rest.Span.IndexOf((byte)'\n') is >= 0 and var end)
            {
                block.Add(rest[..end]);
                rest = rest[(end + 1)..];
            }

            yield return block;
            block.Clear();
        }

        yield return rest.IsEmpty ? [] : [rest];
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
            var text = value.GetString()!;
            WriteText(csv, text, isQuoted: CellValues.IsJson(text));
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
}
