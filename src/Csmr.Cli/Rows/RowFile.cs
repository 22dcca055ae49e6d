using System.Text;

namespace Csmr.Cli.Rows;

/// <summary>A row of a file, as a line of JSON Lines.</summary>
/// <param name="Line">The line in which it begins, from 1.</param>
/// <param name="Json">Null if it is bad.</param>
/// <param name="Problem">Why it is bad.</param>
internal sealed record FileRow(long Line, byte[]? Json, string? Problem = null);

/// <summary>A file that is imported.</summary>
internal sealed class RowFile : IDisposable
{
    private const int Western = 1252;

    private readonly FileStream _stream;
    private readonly Encoding _encoding;

    /// <summary>Reads it through once, for its hash and its encoding.</summary>
    /// <exception cref="RowFileException">Its encoding is not known.</exception>
    public RowFile(string path, string? encoding)
    {
        Path = path;
        _stream = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, 1 << 16);
        try
        {
            var scan = _stream.CanSeek
                ? ByteScan.Of(_stream)
                : throw new RowFileException($"'{path}' is no file, so the import could not be resumed. Save the rows first");
            Hash = scan.Hash;
            _encoding = encoding is null ? Detect(scan) : Find(encoding);
        }
        catch
        {
            _stream.Dispose();
            throw;
        }
    }

    public string Path { get; }

    public string Hash { get; }

    /// <summary>Whether it is taken for Windows-1252, only because it is no UTF-8.</summary>
    public bool IsGuessed { get; private set; }

    /// <summary>The part that has been read.</summary>
    public double Part => (double)_stream.Position / Math.Max(1, _stream.Length);

    /// <summary>Begins at the start again. A byte order mark comes before the encoding.</summary>
    public StreamReader Open()
    {
        _stream.Position = 0;
        return new StreamReader(_stream, _encoding, detectEncodingFromByteOrderMarks: true, 1 << 16, leaveOpen: true);
    }

    public void Dispose() => _stream.Dispose();

    private static Encoding Find(string name)
    {
        Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
        try
        {
            return Encoding.GetEncoding(name);
        }
        catch (ArgumentException)
        {
            throw new RowFileException($"there is no encoding '{name}'. Examples are utf-8, utf-16, windows-1252 and shift_jis");
        }
    }

    private Encoding Detect(ByteScan scan)
    {
        _stream.Position = 0;
        if (!scan.HasOtherBytes || (_stream.ReadByte(), _stream.ReadByte()) is (0xff, 0xfe) or (0xfe, 0xff))
        {
            return new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
        }

        IsGuessed = true;
        return scan.HasWideUtf8
            ? throw new RowFileException($"'{Path}' is UTF-8 only in part. Save it as UTF-8, or name its encoding with --encoding")
            : CodePagesEncodingProvider.Instance.GetEncoding(Western)!;
    }
}
