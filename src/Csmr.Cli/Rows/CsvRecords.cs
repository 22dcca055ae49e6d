using CsvHelper;

namespace Csmr.Cli.Rows;

/// <summary>The cells of a row.</summary>
/// <param name="Line">The line in which it begins, from 1.</param>
/// <param name="Cells">A cell is null if it is empty and has no quotes.</param>
/// <param name="Problem">Why the cells may be wrong; null if they are not.</param>
internal sealed record CsvRecord(long Line, string?[] Cells, string? Problem);

/// <summary>Splits a file into rows and cells.</summary>
internal static class CsvRecords
{
    private const int RowBytesMax = 8 << 20;

    /// <summary>Lists the rows that have a cell with a text.</summary>
    /// <exception cref="RowFileException">A row has no end.</exception>
    public static IEnumerable<CsvRecord> Read(RowFile file, char delimiter)
    {
        var options = new CsvReaderOptions
        {
            Separator = delimiter,
            HasHeader = false,
            SkipEmptyLines = false,
            TrackLineNumbers = true,
            MaxRecordSize = RowBytesMax,
        };
        using var reader = CsvReader.Create(file.Open(), options);
        while (MoveNext(reader, file))
        {
            var cells = new string?[reader.FieldCount];
            var hasBadQuotes = false;
            for (var i = 0; i < cells.Length; i++)
            {
                cells[i] = reader.GetRawSpan(i).IsEmpty ? null : reader.GetString(i);
                hasBadQuotes |= HasBadQuotes(reader.GetRawSpan(i));
            }

            var isBlank = Array.TrueForAll(cells, reader.RawRecord.Contains((byte)'"') ? string.IsNullOrEmpty : string.IsNullOrWhiteSpace);
            if (!isBlank)
            {
                yield return new CsvRecord(reader.LineNumber, cells, hasBadQuotes ? DescribeBadQuotes(reader) : null);
            }
        }
    }

    private static bool MoveNext(CsvReader reader, RowFile file)
    {
        try
        {
            return reader.Read();
        }
        catch (CsvFormatException cause)
        {
            throw new RowFileException(
                $"{file.Path}:{cause.LineNumber}: a row has more than {RowBytesMax >> 20} MiB. Look for a quote that is not closed");
        }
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
