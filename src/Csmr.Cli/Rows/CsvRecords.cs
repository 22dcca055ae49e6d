using System.Text;
using CsvHelper;

namespace Csmr.Cli.Rows;

/// <summary>The text of a cell, and whether it stands in quotes.</summary>
internal readonly record struct CsvCell(string Text, bool IsQuoted)
{
    public bool IsBlank => string.IsNullOrWhiteSpace(Text);
}

/// <summary>The cells of a row.</summary>
/// <param name="Line">The line in which it begins, from 1.</param>
/// <param name="Cells">The cells.</param>
/// <param name="Separator">What stands between them.</param>
/// <param name="Problem">Why the cells may be wrong; null if they are not.</param>
internal sealed record CsvRecord(long Line, CsvCell[] Cells, char Separator, string? Problem);

/// <summary>Splits a file into rows and cells.</summary>
internal static class CsvRecords
{
    // As many as a spreadsheet has columns.
    private const int CellsMax = 16_384;
    private const string Advice = "Look for a quote that is not closed";

    /// <summary>Lists the rows that have a cell with a text. Without a separator, the library finds it.</summary>
    /// <exception cref="RowFileException">A row is too long, or has a bad byte.</exception>
    public static IEnumerable<CsvRecord> Read(RowFile file, char? separator)
    {
        var options = new CsvReaderOptions
        {
            Separator = separator,
            HasHeader = false,
            TrackLineNumbers = true,
            MaxRecordSize = RowFile.RowBytesMax,
        };
        using var reader = CsvReader.Create(file.Open(), options);
        while (MoveNext(reader, file))
        {
            var cells = new CsvCell[reader.FieldCount];
            var hasBadQuotes = false;
            for (var i = 0; i < cells.Length; i++)
            {
                var raw = reader.GetRawSpan(i);
                cells[i] = new CsvCell(raw.IsEmpty ? "" : reader.GetString(i), raw.StartsWith((byte)'"'));
                hasBadQuotes |= HasBadQuotes(raw);
            }

            if (!Array.TrueForAll(cells, static cell => cell.IsQuoted ? cell.Text.Length == 0 : cell.IsBlank))
            {
                yield return new CsvRecord(reader.LineNumber, cells, reader.Separator, hasBadQuotes ? DescribeBadQuotes(reader) : null);
            }
        }
    }

    private static bool MoveNext(CsvReader reader, RowFile file)
    {
        try
        {
            if (!reader.Read())
            {
                return false;
            }
        }
        catch (CsvFormatException cause)
        {
            throw file.RefuseLongRow(cause.LineNumber, Advice);
        }
        catch (DecoderFallbackException cause)
        {
            throw file.Refuse(cause);
        }

        // The library checks its limit only before it reads on, so a row of twice that size may pass.
        if (reader.RawRecord.TrimEnd("\r\n"u8).Length > RowFile.RowBytesMax)
        {
            throw file.RefuseLongRow(reader.LineNumber, Advice);
        }

        return reader.FieldCount <= CellsMax
            ? true
            : throw new RowFileException($"{file.Path}:{reader.LineNumber}: a row has more than {CellsMax} cells. Give each row a line");
    }

    // A quote inside a cell, as in 5" disk, is a part of its text. The reader would report only the first fault of a row.
    private static bool HasBadQuotes(ReadOnlySpan<byte> cell) => cell switch
    {
        [(byte)'"', .. var inner, (byte)'"'] => inner.Count((byte)'"') != 2 * inner.Count("\"\""u8),
        _ => cell.StartsWith((byte)'"'),
    };

    private static string DescribeBadQuotes(CsvReader reader)
    {
        var row = reader.RawRecord.TrimEnd("\r\n"u8);
        var last = reader.LineNumber + row.Count((byte)'\n') + row.Count((byte)'\r') - row.Count("\r\n"u8);
        return $"A cell begins with a quote, but does not end with one. The row goes on to line {last}.";
    }
}
