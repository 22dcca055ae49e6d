using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using Csmr.Administration.Status;
using Csmr.Machines.Rows;
using Csmr.UserCode.Rows;
using static Csmr.Cli.Rows.RowFormat;

namespace Csmr.Cli.Rows;

/// <summary>
/// Leads the named values of a row to the members of the class, for CSV and JSON Lines alike. The gateway then checks each depth.
/// <para>
/// A value is good, bad or ambiguous. A bad value makes a bad row, which is named and left out. An ambiguous value could mean two things,
/// and an option must say which. It stops the import. <see cref="Check"/> reads the whole file for that, before any row is sent.
/// </para>
/// </summary>
internal sealed partial class RowMaker
{
    private static readonly JsonWriterOptions Unescaped = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly RowFile _file;
    private readonly ImportOptions _options;
    private readonly ClassColumns _columns;
    private readonly IEnumerable<NamedRow> _rows;
    private readonly DecimalMark _mark;
    private readonly CellValues _values;

    // The first row of an export in CSV that lacks members. All its rows have the same columns.
    private (long Line, string[] Members)? _lacking;

    /// <summary>Reads the header, if the file has one. The columns are null for a store.</summary>
    /// <exception cref="RowFileException">The header does not fit.</exception>
    public RowMaker(RowFile file, IReadOnlyList<ListedColumn>? columns, ImportOptions options)
    {
        _file = file;
        _options = options;
        _columns = new ClassColumns(columns, options.SkippedColumns);
        var csv = options.IsCsv ? new CsvImport(file, _columns, options) : null;
        _rows = csv?.Read() ?? JsonLines.Read(file, _columns, options.KeyColumn ?? KeyColumn);
        _mark = new DecimalMark(options.DecimalMark, suggestsPoint: csv?.SuggestsPoint ?? true);
        _values = new CellValues(_mark, new TimeValues(options));
    }

    /// <summary>After <see cref="Check"/>: the descriptions of classes in the file, in its order.</summary>
    public List<string> Classes { get; } = [];

    /// <summary>Whether a key may not be what its author meant: a spreadsheet saves a long number as 1.23457E+11.</summary>
    public static bool IsDoubtful(string key) => HasSpaces(key) || RoundedNumber().IsMatch(key);

    /// <summary>Reads all rows, and settles the decimal mark. It tells the number of rows so far.</summary>
    /// <exception cref="RowFileException">The file is ambiguous, or cannot be read to its end.</exception>
    public void Check(Action<long> read)
    {
        var count = 0L;
        foreach (var row in Read())
        {
            if (row.Class is { } described && !Classes.Contains(described))
            {
                Classes.Add(described);
            }

            read(++count);
        }

        _mark.Settle();
        if (_lacking is var (line, lacked))
        {
            RequireNone(line, DropNewer(lacked));
        }
    }

    /// <summary>Lists the rows. Call <see cref="Check"/> first.</summary>
    public IEnumerable<FileRow> Read()
    {
        var bytes = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes, Unescaped);

        // A spreadsheet may have sorted the row with the description down.
        var described = Classes.FirstOrDefault();
        foreach (var row in _rows)
        {
            if (row.Class is not null && !_columns.IsStore && !_columns.IsSkipped(ClassColumn))
            {
                described = row.Class;
                _columns.IsDescribed = true;
            }

            json.Reset();
            bytes.ResetWrittenCount();
            var problem = row.Problem ?? TryWrite(row, json);
            json.Flush();
            yield return new FileRow(row.Line, problem is null ? bytes.WrittenSpan.ToArray() : null, problem) { Class = described };
        }
    }

    [GeneratedRegex(@"^-?[0-9]([.,][0-9]+)?[eE]\+[0-9]+$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex RoundedNumber();

    private static bool HasSpaces(string key) => key.AsSpan().Trim().Length != key.Length;

    private static void RequireClearNull(NamedValue value, ListedColumn member, CellPlace place)
    {
        if (value.IsExact || value.Form != ValueForm.Cell)
        {
            return;
        }

        if (IsNullWord(value.Text) && (member.Kind != "json" || value.Text != "null"))
        {
            throw place.Ask($"could be null or a text. Say --null '{value.Text}' for null. With --null '', only empty cells are null");
        }

        if (value.Text.Length == 0 && member is { IsNullable: true, Kind: "text", Type: nameof(String) })
        {
            throw place.Ask("could be null or an empty text. Say --null '' for null, or --null NULL for an empty text");
        }
    }

    // A blank is a value only for a member that can hold one.
    private static bool HasValue(NamedValue value, ListedColumn member, bool isExported) => (value.Form, member.Kind) switch
    {
        (ValueForm.Missing or ValueForm.Empty, _) => false,
        _ when !string.IsNullOrWhiteSpace(value.Text) => true,
        (_, "json") => value.Form == ValueForm.Text,
        (_, "text") when value.Text.Length > 0 => isExported || member.Type is nameof(String) or nameof(Char),
        (_, "text") => value.IsExact && (isExported || member.Type is nameof(String) or "Byte[]"),
        _ => false,
    };

    private string? TryWrite(NamedRow row, Utf8JsonWriter json)
    {
        var key = ReadKey(row);
        json.WriteStartObject();
        json.WriteString(KeyColumn, key);
        if (row.Migration is { } migration)
        {
            json.WriteNumber("migration", migration);
        }

        if (row.TtlSeconds is { } seconds)
        {
            json.WriteNumber(TtlColumn, seconds);
        }

        if (row.Notes is { } notes)
        {
            json.WritePropertyName("notes");
            json.WriteRawValue(notes, skipInputValidation: true);
        }

        json.WritePropertyName(ValueColumn);
        var problem = row.Whole is { } whole ? TryWriteWhole(row, whole, json) : TryWriteMembers(row, key, json);
        if (problem is null)
        {
            json.WriteEndObject();
        }

        return problem;
    }

    private string ReadKey(NamedRow row)
    {
        var key = row.Key.Text;
        if (_options.Keys == ImportOptions.TrimmedKeys)
        {
            key = key.Trim();
        }

        if (row.Key.IsExact || _options.Keys == ImportOptions.ExactKeys || !IsDoubtful(key))
        {
            return key;
        }

        throw new CellPlace(_file.Path, row.Line, row.Key).Ask(HasSpaces(key)
            ? "has a space at an end. Say --keys trim to remove it, or --keys exact to keep it"
            : "seems a number that a spreadsheet has rounded. Save the keys as texts, or say --keys exact");
    }

    private string? TryWriteWhole(NamedRow row, NamedValue value, Utf8JsonWriter json)
    {
        var member = new ListedColumn(ValueColumn, "json", IsNullable: false, Before: null);
        var place = new CellPlace(_file.Path, row.Line, value);
        RequireClearNull(value, member, place);
        return _values.TryWrite(value, member, place, json);
    }

    private string? TryWriteMembers(NamedRow row, string key, Utf8JsonWriter json)
    {
        var values = row.Members;

        // The column of the key may be a member too.
        if (_options.KeyColumn is not null && _columns.FindName(row.Key.Name) is { } name && _columns.Own.Contains(name)
            && !values.Any(one => one.Name == name))
        {
            values = [new NamedValue(name, ValueForm.Cell, Protect(key)), .. values];
        }

        json.WriteStartObject();
        foreach (var value in values.Where(one => !_columns.IsSkipped(one.Name)))
        {
            if (TryWriteMember(row, value, json) is { } problem)
            {
                return problem;
            }
        }

        json.WriteEndObject();
        if (_options is { Replaces: true, Resets: false })
        {
            RequireAllMembers(row, values);
        }

        return null;
    }

    private string? TryWriteMember(NamedRow row, NamedValue value, Utf8JsonWriter json)
    {
        // An export has a column for a migration's parameter, and rows that have passed it leave that empty.
        if (_columns.Find(value.Name, row.Migration) is not { } member)
        {
            return value.Form is ValueForm.Missing or ValueForm.Empty ? null : $"The entities have {_columns.DescribeUnknown(value.Name)}.";
        }

        var place = new CellPlace(_file.Path, row.Line, value);
        RequireClearNull(value, member, place);
        if (HasValue(value, member, isExported: row.Migration is not null))
        {
            json.WritePropertyName(member.Name);
            return _values.TryWrite(value, member, place, json);
        }

        // The parameter of a migration may have a default, which is not the null of an export.
        if ((member.IsNullable || member.Before is not null) && value.Form != ValueForm.Missing)
        {
            json.WriteNull(member.Name);
        }

        return null;
    }

    // A row replaces the whole entity.
    private void RequireAllMembers(NamedRow row, IReadOnlyList<NamedValue> values)
    {
        var given = values.Select(one => _columns.FindName(one.Name)).ToHashSet();
        var reset = _columns.Own.Where(name => _columns.IsSkipped(name) || (!row.IsComplete && !given.Contains(name))).ToArray();
        if (_options.IsCsv && _columns.IsDescribed && row.Migration is not null)
        {
            _lacking ??= (row.Line, reset);
        }
        else
        {
            RequireNone(row.Line, reset);
        }
    }

    // An export cannot have the members that the class has got since. Its description may stand in any row.
    private string[] DropNewer(string[] lacked)
    {
        var described = Classes.ConvertAll(CheckpointRows.ListMembers);
        return described is [] ? lacked
            : Array.FindAll(lacked, name => _columns.IsSkipped(name) || described.Exists(members => members?.Contains(name) != false));
    }

    private void RequireNone(long line, string[] reset)
    {
        if (reset.Length > 0)
        {
            throw new RowFileException(
                $"{_file.Path}:{line}: --replace would reset these members to their initializers, because the row does not give them: "
                + $"{string.Join(", ", reset)}. Add them, or say --reset-missing");
        }
    }
}

/// <summary>Where a value stands, for a message about it.</summary>
internal readonly record struct CellPlace(string Path, long Line, NamedValue Value)
{
    /// <summary>Names the value and its column.</summary>
    public string Subject => $"'{RowNames.Shorten(Value.Text)}' in column '{Value.Name}'";

    /// <summary>Makes the refusal of an ambiguous file. The text goes on after <see cref="Subject"/>.</summary>
    public RowFileException Ask(string question) => new($"{Path}:{Line}: {Subject} {question}");
}
