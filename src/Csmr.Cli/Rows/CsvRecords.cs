using System.Globalization;
using CsvHelper;
using CsvHelper.Configuration;

namespace Csmr.Cli.Rows;

/// <summary>The cells of a row.</summary>
/// <param name="Line">The line in which it begins, from 1.</param>
/// <param name="Cells">A cell is null if it is empty and has no quotes.</param>
/// <param name="Problem">Why the cells may be wrong; null if they are not.</param>
internal sealed record CsvRecord(long Line, string?[] Cells, string? Problem);

/// <summary>Splits a file into rows and cells.</summary>
internal static class CsvRecords
{
    private const int CellCharsMax = 2 << 20;

    /// <summary>Lists the rows that have a cell with a text.</summary>
    /// <exception cref="RowFileException">A cell has no end.</exception>
    public static IEnumerable<CsvRecord> Read(RowFile file, string delimiter)
    {
        var hasBadQuotes = false;
        var options = new CsvConfiguration(CultureInfo.InvariantCulture)
        {
            Delimiter = delimiter,
            IgnoreBlankLines = false,
            MaxFieldSize = CellCharsMax,

            // A quote inside a cell, as in 5" disk, is a part of its text.
            BadDataFound = bad => hasBadQuotes |= bad.Field.StartsWith('"'),
        };
        using var parser = new CsvParser(file.Open(), options);
        for (var line = 1L; MoveNext(parser, file, line); hasBadQuotes = false)
        {
            var cells = ReadCells(parser.Record!, parser.RawRecord, delimiter);
            var next = line + Math.Max(1, CountLineEnds(parser.RawRecord));
            var isBlank = Array.TrueForAll(cells, parser.RawRecord.Contains('"') ? string.IsNullOrEmpty : string.IsNullOrWhiteSpace);
            if (!isBlank)
            {
                var problem = $"A cell begins with a quote, but does not end with one. The row goes on to line {Math.Max(line, next - 1)}.";
                yield return new CsvRecord(line, cells, hasBadQuotes ? problem : null);
            }

            line = next;
        }
    }

    private static int CountLineEnds(ReadOnlySpan<char> raw) => raw.Count('\n') + raw.Count('\r') - raw.Count("\r\n");

    private static bool MoveNext(CsvParser parser, RowFile file, long line)
    {
        try
        {
            return parser.Read();
        }
        catch (MaxFieldSizeException)
        {
            throw new RowFileException(
                $"{file.Path}:{line}: a cell has more than {CellCharsMax} characters. Look for a quote that is not closed");
        }
    }

    // The parser does not tell whether a cell had quotes.
    private static string?[] ReadCells(string[] texts, string raw, string delimiter)
    {
        var cells = new string?[texts.Length];
        var at = 0;
        for (var i = 0; i < texts.Length; i++)
        {
            var isQuoted = at < raw.Length && raw[at] == '"';
            cells[i] = isQuoted || texts[i].Length > 0 ? texts[i] : null;
            at += texts[i].Length + delimiter.Length + (isQuoted ? 2 + texts[i].Count('"') : 0);
        }

        return cells;
    }
}
