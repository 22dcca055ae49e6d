using System.Globalization;
using Csmr.Administration.Status;
using Csmr.Machines.Rows;
using static Csmr.Cli.Rows.RowFormat;

namespace Csmr.Cli.Rows;

/// <summary>
/// Reads a CSV file as named values. The header names them. Quotes say that a cell is meant as it is written, as in the CSV of PostgreSQL:
/// <c>""</c> is an empty text, and <c>"NULL"</c> is that word. If even the key's name in the header has quotes, they say nothing.
/// </summary>
internal sealed class CsvImport
{
    // A title may stand above the header.
    private const int HeaderRowMax = 10;

    private readonly RowFile _file;
    private readonly ImportOptions _options;
    private readonly CsvRecord _header;
    private readonly string[] _names;
    private readonly bool _isPadded;
    private readonly bool _isExport;
    private readonly int _key;
    private readonly int _migration;
    private readonly int _ttl;
    private readonly int _notes;
    private readonly int _class;
    private readonly int _missing;
    private readonly int _texts;
    private readonly int _nulls;
    private readonly int _value;
    private readonly (int At, string Name)[] _members;

    /// <summary>Finds the header, and its columns in the class.</summary>
    /// <exception cref="RowFileException">The header does not fit.</exception>
    public CsvImport(RowFile file, ClassColumns columns, ImportOptions options)
    {
        _file = file;
        _options = options;
        var keyName = options.KeyColumn ?? KeyColumn;
        _header = FindHeader(keyName, columns.IsStore);
        _isPadded = Array.Exists(_header.Cells, static cell => cell is { IsQuoted: false, Text: [' ', _, ..] or [_, .., ' '] });
        _names = Array.ConvertAll(_header.Cells, static cell => Unprotect(cell.Text.Trim()));
        _key = Array.IndexOf(_names, RowNames.Find(keyName, _names) ?? Array.Find(_names, name => RowNames.AreAlike(name, keyName)));
        _ttl = columns.IsStore ? Array.FindIndex(_names, static name => RowNames.AreAlike(name, TtlColumn)) : -1;
        var ofEntities = columns.IsStore ? [] : _names;
        _migration = FindOwn(MigrationColumn);
        _notes = FindOwn(NotesColumn);
        _class = FindOwn(ClassColumn);
        columns.IsDescribed = _class >= 0 && !columns.IsSkipped(ClassColumn);
        _missing = FindOwn(MissingColumn);
        _texts = FindOwn(TextsColumn);
        _nulls = FindOwn(NullsColumn);
        _isExport = _migration >= 0
            || (columns.IsStore && file.HasByteOrderMark && _names is [KeyColumn, ValueColumn] or [KeyColumn, ValueColumn, TtlColumn]);
        int[] others =
        [
            .. Enumerable.Range(0, _names.Length).Except([_key, _migration, _ttl, _notes, _class, _missing, _texts, _nulls])
                .Where(at => _names[at].Length > 0 && !columns.IsSkipped(_names[at])),
        ];
        _value = columns.IsStore && others is [var only] && RowNames.AreAlike(_names[only], ValueColumn) ? only : -1;
        _members = Array.ConvertAll(others, at => (at, RequireMember(_names[at], columns)));
        if (_members.CountBy(static one => one.Name).FirstOrDefault(static name => name.Value > 1).Key is { } twice)
        {
            throw new RowFileException($"{file.Path}:{_header.Line}: two columns are named '{twice}'. Delete one");
        }

        int FindOwn(string column) => Array.FindIndex(ofEntities, name => name.Equals(column, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>A spreadsheet with decimal commas separates by other marks than the comma. An export with tabs has points.</summary>
    public bool SuggestsPoint => _header.Separator == ',' || (_header.Separator == '\t' && _isExport);

    /// <summary>Lists the rows below the header.</summary>
    /// <exception cref="RowFileException">A row is too long or has a bad byte, or may be no row of data.</exception>
    public IEnumerable<NamedRow> Read()
    {
        NamedRow? last = null;
        foreach (var record in CsvRecords.Read(_file, _options.Separator).Where(record => record.Line > _header.Line))
        {
            last = ToRow(record);
            yield return last;
        }

        // An export with a description has such a key in quotes. A spreadsheet sums its column of migrations too.
        if (last is { Problem: null, Whole: null, Key.IsExact: false } && (last.Migration is null || _class >= 0)
            && _options.Keys != ImportOptions.ExactKeys && MayBeTotal(last.Key.Text))
        {
            throw new CellPlace(_file.Path, last.Line, last.Key).Ask("may begin a line with totals. Delete this line, or say --keys exact");
        }
    }

    /// <summary>Whether a key may be the label of a line with totals.</summary>
    public static bool MayBeTotal(string key) =>
        RowNames.Simplify(key.TrimEnd(':')) is "TOTAL" or "TOTALS" or "GRANDTOTAL" or "SUM" or "SUMME";

    private static int CountTexts(CsvRecord record) => record.Cells.Count(static cell => !cell.IsBlank);

    private static bool Names(CsvRecord record, string name) => Array.Exists(record.Cells, cell => RowNames.AreAlike(cell.Text, name));

    /// <summary>
    /// The header is the first row that names the key's column. A class confirms the other names. A store takes any, so a row of data could
    /// pass for its header. Then the rows above must be shorter, as titles are.
    /// </summary>
    private CsvRecord FindHeader(string keyName, bool isStore)
    {
        CsvRecord? widest = null;
        foreach (var record in CsvRecords.Read(_file, _options.Separator).Take(HeaderRowMax))
        {
            var isWider = widest is null || CountTexts(record) > CountTexts(widest);
            if (Names(record, keyName) && (isWider || !isStore || Names(record, ValueColumn)))
            {
                return record;
            }

            if (isWider)
            {
                widest = record;
            }
        }

        if (widest is null)
        {
            throw new RowFileException($"{_file.Path} has no header with the column '{keyName}', because it is empty");
        }

        var cells = RowNames.Shorten(string.Join(", ", widest.Cells.Select(static cell => $"'{cell.Text}'")));
        throw new RowFileException(
            $"{_file.Path} has no header with the column '{keyName}'. Line {widest.Line} has the cells {cells}. "
            + "Name the key's column with --key-column. If these cells look wrong, give --separator or --encoding");
    }

    private string RequireMember(string column, ClassColumns columns)
    {
        var name = column.StartsWith(MemberPrefix, StringComparison.Ordinal) ? column[MemberPrefix.Length..] : column;

        // Only an export has rows from before a migration.
        return columns.Find(name, passed: _migration >= 0 ? -1 : null)?.Name
            ?? throw new RowFileException($"{_file.Path}:{_header.Line}: the entities have {columns.DescribeUnknown(name)}");
    }

    private NamedRow ToRow(CsvRecord record)
    {
        var cells = _isPadded ? Array.ConvertAll(record.Cells, Trim) : record.Cells;
        int? passed = null;
        int? seconds = null;
        var problem = record.Problem ?? FindShift(cells)
            ?? TryReadCount(cells, _migration, out passed) ?? TryReadCount(cells, _ttl, out seconds);
        var notes = problem is null && _notes >= 0 && !cells[_notes].IsBlank ? cells[_notes].Text : null;
        if (notes is not null && CellValues.MeasureJson(notes) is null or > ImportRequest.DepthMax)
        {
            problem = $"'{RowNames.Shorten(notes)}' in column '{NotesColumn}' is not the JSON that an export writes there.";
        }

        if (problem is not null)
        {
            return new NamedRow(record.Line) { Problem = problem };
        }

        return new NamedRow(record.Line)
        {
            Key = ReadKey(record.Line, cells),
            Members = _value < 0 ? Array.ConvertAll(_members, member => ReadMember(cells, member.At, member.Name)) : [],
            Whole = _value < 0 ? null : ReadWhole(cells[_value]),
            Migration = passed,
            TtlSeconds = seconds,
            Notes = notes,
            Class = _class >= 0 && !cells[_class].IsBlank ? cells[_class].Text : null,
        };

        static CsvCell Trim(CsvCell cell) => cell.IsQuoted ? cell : cell with { Text = cell.Text.Trim() };
    }

    private string? FindShift(CsvCell[] cells)
    {
        var named = Array.FindLastIndex(_names, static name => name.Length > 0) + 1;
        if (cells.Length < named)
        {
            return $"The row has {cells.Length} cells, and the header has {named}.";
        }

        var hasStray = cells.Where((_, at) => at >= named || _names[at].Length == 0).Any(static cell => !cell.IsBlank);
        return hasStray
            ? $"The row has a cell without a name in the header. Put quotes around a text that has '{_header.Separator}'."
            : null;
    }

    private string? TryReadCount(CsvCell[] cells, int at, out int? count)
    {
        count = null;
        if (at < 0 || cells[at].IsBlank || IsNull(cells[at]))
        {
            return null;
        }

        if (!int.TryParse(cells[at].Text, CultureInfo.InvariantCulture, out var number))
        {
            return $"'{RowNames.Shorten(cells[at].Text)}' in column '{_names[at]}' is no integer such as 1234.";
        }

        count = number;
        return null;
    }

    private bool IsLiteral(CsvCell cell) => cell.IsQuoted && !_header.Cells[_key].IsQuoted;

    private bool IsNull(CsvCell cell) => _options.Null is { } word
        ? cell.Text == word && !IsLiteral(cell)
        : cell is { Text: "", IsQuoted: false };

    // An export writes null as an empty cell, so its NULL is a text.
    private NamedValue ReadCell(CsvCell cell, string name) =>
        new(name, ValueForm.Cell, cell.Text, IsLiteral(cell) || _options.Null is not null || (_isExport && cell.Text.Length > 0));

    private NamedValue ReadKey(long line, CsvCell[] cells)
    {
        var cell = cells[_key];
        var key = new NamedValue(_names[_key], ValueForm.Text, IsNull(cell) ? "" : Unprotect(cell.Text), IsLiteral(cell));
        if (key.IsExact || _options.Keys == ImportOptions.ExactKeys)
        {
            return key;
        }

        if (IsNullWord(key.Text) && !ReadCell(cell, key.Name).IsExact)
        {
            throw new CellPlace(_file.Path, line, key).Ask($"could be null or a key. Say --null '{key.Text}' or --keys exact");
        }

        // Two files that are joined have the header twice.
        var isHeader = cells.Zip(_names).All(static pair => pair.First.Text.TrimStart('\ufeff') == pair.Second);
        return isHeader ? throw new CellPlace(_file.Path, line, key).Ask("repeats the header. Delete this line, or say --keys exact") : key;
    }

    // A store has no null, so an empty cell is an empty text.
    private NamedValue ReadWhole(CsvCell cell) =>
        cell.Text.Length > 0 && IsNull(cell) ? new NamedValue(ValueColumn, ValueForm.Json, "null") : ReadCell(cell, ValueColumn);

    private NamedValue ReadMember(CsvCell[] cells, int at, string name)
    {
        var cell = cells[at];
        if (IsNull(cell) || (cell.Text.Length == 0 && !IsLiteral(cell)))
        {
            if (IsNamed(_missing))
            {
                return new NamedValue(name, ValueForm.Missing, "");
            }

            if (IsNamed(_nulls))
            {
                return new NamedValue(name, ValueForm.Json, "null");
            }
        }

        if (IsNull(cell))
        {
            return new NamedValue(name, ValueForm.Empty, "");
        }

        // An export has JSON only for lists, objects, and numbers and truth values without quotes.
        var isText = _isExport && cell.Text is not ['[' or '{', ..] && (IsLiteral(cell) || cell.Text is "null" or ['"', ..]);
        return isText || IsNamed(_texts) ? new NamedValue(name, ValueForm.Text, Unprotect(cell.Text)) : ReadCell(cell, name);

        bool IsNamed(int mark) => mark >= 0 && cells[mark].Text.Length > 0 && Unprotect(cells[mark].Text).Split(',').Contains(name);
    }
}
