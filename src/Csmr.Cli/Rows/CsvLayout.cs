using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.UserCode.Rows;

namespace Csmr.Cli.Rows;

/// <summary>A column that says what a cell cannot. It names the members of a row whose values meet a rule.</summary>
internal sealed record CsvMark(string Column, Func<string, JsonElement, bool> Rule)
{
    public string ListMembers(JsonElement state, string[] members) =>
        string.Join(',', members.Where(member => Rule(member, state.TryGetProperty(member, out var value) ? value : default)));
}

/// <summary>The columns of an export in CSV. Any row may need a further one.</summary>
/// <param name="Members">The members of the entities; null for a store.</param>
/// <param name="Own">The further members of the lines.</param>
/// <param name="Marks">The marks that a row needs.</param>
internal sealed record CsvLayout(string[]? Members, string[] Own, CsvMark[] Marks)
{
    /// <summary>Reads all lines of JSON. The columns are those of the class, or none.</summary>
    /// <exception cref="RowFileException">The entities do not fit into a table.</exception>
    public static CsvLayout Find(IEnumerable<ReadOnlyMemory<byte>> lines, IEnumerable<ListedColumn> columns)
    {
        var survey = new Survey(columns.ToLookup(static one => one.Name));
        foreach (var line in lines)
        {
            using var row = JsonDocument.Parse(line);
            survey.Note(row.RootElement);
        }

        return survey.Finish();
    }

    private sealed class Survey(ILookup<string, ListedColumn> columns)
    {
        private const int ColumnsMax = 1000;

        private static readonly CsvMark Missing =
            new(RowFormat.MissingColumn, static (_, value) => value.ValueKind == JsonValueKind.Undefined);

        // For each member, the number of rows from the first one on that have it without a gap.
        private readonly OrderedDictionary<string, long> _members = new(StringComparer.Ordinal);
        private readonly HashSet<string> _own = new(StringComparer.Ordinal);
        private readonly List<string> _described = [];
        private long _rows;
        private bool _needsTexts;
        private bool _needsNulls;

        public void Note(JsonElement row)
        {
            foreach (var member in row.EnumerateObject())
            {
                if (!member.NameEquals("key"u8) && !member.NameEquals("value"u8))
                {
                    _own.Add(member.Name);
                }
            }

            if (_own.Contains("migration"))
            {
                NoteState(row.GetProperty("value"u8));
                if (row.TryGetProperty("class"u8, out var text))
                {
                    _described.AddRange(CheckpointRows.ListMembers(text.ToString()) ?? []);
                }
            }

            _rows++;
        }

        public CsvLayout Finish()
        {
            // A member that all entities lack gets a column too. So an import can tell it from a column that somebody has deleted.
            _described.ForEach(name => _members.TryAdd(name, 0));
            (bool IsNeeded, CsvMark Mark)[] marks =
            [
                (_members.Values.Any(rows => rows < _rows), Missing),
                (_needsTexts, new CsvMark(RowFormat.TextsColumn, IsUnclearText)),
                (_needsNulls, new CsvMark(RowFormat.NullsColumn, IsUnclearNull)),
            ];

            // Without a row, only the key is known to be a column.
            return new CsvLayout(
                _own.Contains("migration") || _rows == 0 ? [.. _members.Keys] : null,
                [.. _own.Order(StringComparer.Ordinal)],
                [.. marks.Where(static one => one.IsNeeded).Select(static one => one.Mark)]);
        }

        private void NoteState(JsonElement state)
        {
            if (state.ValueKind != JsonValueKind.Object || _members.Count > ColumnsMax)
            {
                throw new RowFileException($"the entities are no objects, or have more than {ColumnsMax} members. Export them as jsonl");
            }

            foreach (var member in state.EnumerateObject())
            {
                var name = member.Name;
                _members.TryAdd(name, 0, out var at);
                if (_members.GetAt(at).Value == _rows)
                {
                    _members.SetAt(at, _rows + 1);
                }

                _needsTexts = _needsTexts || IsUnclearText(name, member.Value);
                _needsNulls = _needsNulls || IsUnclearNull(name, member.Value);
            }
        }

        private bool IsUnclearText(string member, JsonElement value) => value.ValueKind == JsonValueKind.String
            && value.GetString() is { } text && (string.IsNullOrWhiteSpace(text) || CellValues.IsJson(text))
            && (text is ['[' or '{', ..] || !Holds(member, static column => column.Kind == "text"));

        private bool IsUnclearNull(string member, JsonElement value) =>
            value.ValueKind == JsonValueKind.Null && !Holds(member, static column => column.IsNullable);

        private bool Holds(string member, Func<ListedColumn, bool> rule) => columns.Contains(member) && columns[member].All(rule);
    }
}
