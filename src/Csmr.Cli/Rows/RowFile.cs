using System.Security.Cryptography;
using System.Text;

namespace Csmr.Cli.Rows;

/// <summary>A row of a file, as a line of JSON Lines.</summary>
/// <param name="Line">The line in which it begins, from 1.</param>
/// <param name="Json">Null if it is bad.</param>
/// <param name="Problem">Why it is bad.</param>
internal sealed record FileRow(long Line, byte[]? Json, string? Problem = null)
{
    /// <summary>The description of the class that has written it; null if the file has none.</summary>
    public string? Class { get; init; }
}

/// <summary>A file that is imported. It has the encoding of its byte order mark, or else the named one, or else UTF-8.</summary>
internal sealed class RowFile : IDisposable
{
    /// <summary>The most bytes of a row, in UTF-8. It limits the memory of an import.</summary>
    public const int RowBytesMax = 8 << 20;

    private readonly FileStream _stream;
    private readonly int _codePage;

    /// <summary>Opens it.</summary>
    /// <exception cref="RowFileException">It is a pipe, or the encoding is not known.</exception>
    public RowFile(string path, string? encoding)
    {
        _codePage = FindCodePage(encoding ?? "utf-8");
        Path = path;
        _stream = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, 1 << 16);
        if (!_stream.CanSeek)
        {
            _stream.Dispose();
            throw new RowFileException($"'{path}' is no file, so the import could not be resumed. Save the rows first");
        }

        // After a mark, this reader would replace bad bytes. So it only tells the encoding.
        using var reader = new StreamReader(_stream, Encoding.Latin1, detectEncodingFromByteOrderMarks: true, leaveOpen: true);
        reader.Peek();
        HasByteOrderMark = reader.CurrentEncoding.CodePage != Encoding.Latin1.CodePage;
        if (HasByteOrderMark)
        {
            _codePage = reader.CurrentEncoding.CodePage;
        }
    }

    public string Path { get; }

    public bool HasByteOrderMark { get; }

    /// <summary>The part that has been read.</summary>
    public double Part => (double)_stream.Position / Math.Max(1, _stream.Length);

    public string ComputeHash()
    {
        _stream.Position = 0;
        return Convert.ToHexStringLower(SHA256.HashData(_stream));
    }

    /// <summary>Begins at the start again. Give a <see cref="DecoderFallbackException"/> of the reader to <see cref="Refuse"/>.</summary>
    public StreamReader Open() => Open(DecoderFallback.ExceptionFallback);

    /// <summary>Names a bad byte with its line.</summary>
    public RowFileException Refuse(DecoderFallbackException cause)
    {
        // The reader has decoded ahead, so a second one finds the line. Unicode keeps this character free for such a use.
        const char Bad = '\ufdd0';
        using var text = Open(new DecoderReplacementFallback($"{Bad}"));
        var line = 1L;
        while (text.Read() is not (-1 or Bad) and var one)
        {
            line += one == '\n' || (one == '\r' && text.Peek() != '\n') ? 1 : 0;
        }

        var bytes = Convert.ToHexString(cause.BytesUnknown ?? []);
        var cure = HasByteOrderMark ? "" : ", or name the file's encoding, such as --encoding windows-1252";
        return new RowFileException($"{Path}:{line}: 0x{bytes} is no character of {text.CurrentEncoding.WebName}. Mend it{cure}");
    }

    public RowFileException RefuseLongRow(long line, string advice) =>
        new($"{Path}:{line}: a row has more than {RowBytesMax >> 20} MiB. {advice}");

    public void Dispose() => _stream.Dispose();

    private static int FindCodePage(string name)
    {
        Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
        try
        {
            return Encoding.GetEncoding(name).CodePage;
        }
        catch (Exception cause) when (cause is ArgumentException or NotSupportedException)
        {
            throw new RowFileException($"there is no encoding '{name}'. Examples are utf-8, utf-16, windows-1252 and shift_jis");
        }
    }

    private StreamReader Open(DecoderFallback fallback)
    {
        _stream.Position = 0;
        var encoding = Encoding.GetEncoding(_codePage, EncoderFallback.ExceptionFallback, fallback);
        return new StreamReader(_stream, encoding, detectEncodingFromByteOrderMarks: false, 1 << 16, leaveOpen: true);
    }
}
