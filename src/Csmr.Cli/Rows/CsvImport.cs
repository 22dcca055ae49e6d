using System.Buffers;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Csmr.Administration.Status;
using static Csmr.Cli.Rows.RowFormat;

namespace Csmr.Cli.Rows;

/// <summary>Makes rows of a CSV file. The members of the class say what each cell is.</summary>
internal sealed class CsvImport
{
    // A title may stand above the header.
    private const int HeaderLineMax = 10;

    private static readonly char[] Delimiters = [',', ';', '\t', '|'];
    private static readonly JsonWriterOptions Unescaped = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly RowFile _file;
    private readonly char _delimiter;
    private readonly CsvRecord _header;
    private readonly CellValues _values;
    private readonly bool _isPadded;
    private readonly int _key;
    private readonly int _migration;
    private readonly int _ttl;
    private readonly int _notes;
    private readonly int _missing;
    private readonly int _texts;
    private readonly int _nulls;
    private readonly int _value;

    // For each cell, the members that it may be, the earliest migration first. Empty if it is none.
    private readonly ListedColumn[][] _members;

    /// <summary>Finds the header, and its columns in the class.</summary>
    /// <param name="file">The file.</param>
    /// <param name="columns">Null for a store.</param>
    /// <param name="options">The user's options.</param>
    /// <exception cref="RowFileException">The header does not fit.</exception>
    public CsvImport(RowFile file, IReadOnlyList<ListedColumn>? columns, ImportOptions options)
    {
        var keyName = options.KeyColumn ?? KeyColumn;
        (_delimiter, _header) = FindHeader(_file = file, keyName);
        _isPadded = Array.Exists(_header.Cells, static cell => cell is [' ', _, ..] or [_, .., ' ']);
        string[] names = [.. _header.Cells.Select(static cell => Unprotect(cell?.Trim() ?? ""))];
        _key = Array.FindIndex(names, name => AreAlike(name, keyName));
        _migration = columns is null ? -1 : Array.IndexOf(names, MigrationColumn);
        _ttl = columns is null ? Array.FindIndex(names, static name => AreAlike(name, TtlColumn)) : -1;
        string[] ofEntities = columns is null ? [] : names;
        _notes = Array.IndexOf(ofEntities, NotesColumn);
        _missing = Array.IndexOf(ofEntities, MissingColumn);
        _texts = Array.IndexOf(ofEntities, TextsColumn);
        _nulls = Array.IndexOf(ofEntities, NullsColumn);

        // A spreadsheet with decimal commas separates by other marks than the comma. An export with tabs has decimal points.
        var hasPoints = _delimiter == ',' || (_delimiter == '\t' && _migration >= 0);
        _values = new CellValues(options.DecimalMark, options.DateFormat, hasPoints);
        int[] others =
        [
            .. Enumerable.Range(0, names.Length).Except([_key, _migration, _ttl, _notes, _missing, _texts, _nulls])
                .Where(at => names[at].Length > 0 && !IsSkipped(names[at], options.SkippedColumns)),
        ];
        _value = columns is null && others is [var only] && AreAlike(names[only], ValueColumn) ? only : -1;
        _members = [.. names.Select((name, at) => others.Contains(at) ? RequireMembers(name, columns) : [])];
        _members[_key] = options.KeyColumn is null ? [] : FindMembers(names[_key], columns ?? []);
        var all = _members.Where(static one => one.Length > 0).Select(static one => one[0].Name);
        if (all.CountBy(static name => name).FirstOrDefault(static name => name.Value > 1).Key is { } twice)
        {
            throw new RowFileException($"{file.Path}:{_header.Line}: two columns are named '{twice}'. Delete one");
        }
    }

    public IEnumerable<FileRow> Read() => CsvRecords.Read(_file, _delimiter).Where(record => record.Line > _header.Line).Select(ToRow);

    private static (char Delimiter, CsvRecord Header) FindHeader(RowFile file, string keyName)
    {
        var headers = new List<(char Delimiter, CsvRecord Record)>();
        RowFileException? failure = null;
        foreach (var delimiter in Delimiters)
        {
            try
            {
                var records = CsvRecords.Read(file, delimiter).Take(HeaderLineMax);
                if (records.FirstOrDefault(record => Array.Exists(record.Cells, cell => AreAlike(cell, keyName))) is { } header)
                {
                    headers.Add((delimiter, header));
                }
            }
            catch (RowFileException cause)
            {
                // With a wrong delimiter, a closing quote may open a cell that has no end.
                failure ??= cause;
            }
        }

        return headers.Count > 0
            ? headers.MinBy(static one => (one.Record.Line, -one.Record.Cells.Length))
            : throw failure ?? new RowFileException(
                $"{file.Path} has no header with the column '{keyName}'. Add it, or name another one with --key-column");
    }

    private static ListedColumn[] FindMembers(string name, IReadOnlyList<ListedColumn> columns)
    {
        var found = columns.Any(one => one.Name == name) ? name : columns.FirstOrDefault(one => AreAlike(one.Name, name))?.Name;
        return [.. columns.Where(one => one.Name == found).OrderBy(static one => one.Before ?? int.MaxValue)];
    }

    // A store takes any member. A row that has passed a migration has no cell for its parameters.
    private ListedColumn[] RequireMembers(string column, IReadOnlyList<ListedColumn>? columns)
    {
        var name = column.StartsWith(MemberPrefix, StringComparison.Ordinal) ? column[MemberPrefix.Length..] : column;
        ListedColumn[] own = [.. (columns ?? []).Where(one => _migration >= 0 || one.Before is null)];
        var found = FindMembers(name, own);
        if (columns is null || (_migration >= 0 && found.Length > 0))
        {
            return [.. found, new ListedColumn(found.FirstOrDefault()?.Name ?? name, "json", IsNullable: false, Before: null)];
        }

        return found.Length > 0 ? found : throw new RowFileException(
            $"{_file.Path}:{_header.Line}: the entities have no member '{name}'. Rename this column, or give it to --skip-columns. "
            + $"They have: {string.Join(", ", own.Select(static one => one.Name))}");
    }

    private FileRow ToRow(CsvRecord record)
    {
        // Only an export tells an empty text from null.
        var cells = Array.ConvertAll(
            record.Cells, cell => (_isPadded ? cell?.Trim() : cell) is var text && (text != "" || _migration >= 0) ? text : null);
        var bytes = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes, Unescaped);
        var problem = record.Problem ?? FindShift(cells) ?? TryWrite(cells, json);
        json.Flush();
        return new FileRow(record.Line, problem is null ? bytes.WrittenSpan.ToArray() : null, problem);
    }

    private string? FindShift(string?[] cells)
    {
        var named = Array.FindLastIndex(_header.Cells, static name => !string.IsNullOrWhiteSpace(name)) + 1;
        var hasStray = cells.Where((_, at) => at >= named || string.IsNullOrWhiteSpace(_header.Cells[at]))
            .Any(static cell => !string.IsNullOrWhiteSpace(cell));
        return cells.Length < named ? $"The row has {cells.Length} cells, and the header has {named}."
            : hasStray ? $"The row has a cell without a name in the header. Put quotes around a text that has '{_delimiter}'."
            : null;
    }

    private string? TryWrite(string?[] cells, Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteString(KeyColumn, Unprotect(cells[_key] ?? ""));
        var flaw = TryWriteCount(cells, _migration, "migration", json, out var passed)
            ?? TryWriteCount(cells, _ttl, TtlColumn, json, out _);
        if (flaw is not null)
        {
            return flaw;
        }

        if (_notes >= 0 && cells[_notes] is { } notes && CellValues.IsJson(notes))
        {
            json.WritePropertyName("notes");
            json.WriteRawValue(notes);
        }

        json.WritePropertyName(ValueColumn);
        var problem = _value < 0
            ? TryWriteMembers(cells, passed ?? int.MaxValue, json)
            : _values.TryWrite(cells[_value] ?? "", "json", json);
        if (problem is null)
        {
            json.WriteEndObject();
        }

        return problem;
    }

    private string? TryWriteCount(string?[] cells, int at, string name, Utf8JsonWriter json, out int? count)
    {
        count = null;
        if (at < 0 || string.IsNullOrWhiteSpace(cells[at]))
        {
            return null;
        }

        if (!int.TryParse(cells[at], CultureInfo.InvariantCulture, out var number))
        {
            return $"'{cells[at]}' in column '{_header.Cells[at]}' is no integer.";
        }

        json.WriteNumber(name, number);
        count = number;
        return null;
    }

    private string? TryWriteMembers(string?[] cells, int passed, Utf8JsonWriter json)
    {
        json.WriteStartObject();
        foreach (var (cell, members) in cells.Zip(_members))
        {
            if (Array.Find(members, one => one.Before is null || one.Before > passed) is not { } member)
            {
                continue;
            }

            var kind = member.Kind == "json" && IsNamed(_texts, member) ? "text" : member.Kind;
            if (cell is not null && (kind == "text" || !string.IsNullOrWhiteSpace(cell)))
            {
                json.WritePropertyName(member.Name);
                if (_values.TryWrite(cell, kind, json) is { } flaw)
                {
                    return $"'{(cell.Length > 40 ? $"{cell[..40]}…" : cell)}' in column '{member.Name}' {flaw}";
                }
            }
            else if ((member.IsNullable || IsNamed(_nulls, member)) && !IsNamed(_missing, member))
            {
                json.WriteNull(member.Name);
            }
        }

        json.WriteEndObject();
        return null;

        bool IsNamed(int mark, ListedColumn member) => mark >= 0 && Unprotect(cells[mark] ?? "").Split(',').Contains(member.Name);
    }
}
