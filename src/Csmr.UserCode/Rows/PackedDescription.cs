using System.Buffers.Text;
using System.IO.Compression;

namespace Csmr.UserCode.Rows;

/// <summary>The description of a class as one short text, which a spreadsheet keeps in a cell: Brotli, and then Base64 for URLs.</summary>
internal static class PackedDescription
{
    // A letter in front, so that the text is neither a formula nor a number.
    private const string Format = "v1.";
    private const int BytesMax = 4 << 20;

    public static string Pack(ReadOnlySpan<byte> description)
    {
        var packed = new byte[BrotliEncoder.GetMaxCompressedLength(description.Length)];
        BrotliEncoder.TryCompress(description, packed, out var length);
        return Format + Base64Url.EncodeToString(packed.AsSpan(0, length));
    }

    /// <summary>Returns null if the text is none.</summary>
    public static byte[]? Unpack(string text)
    {
        if (!text.StartsWith(Format, StringComparison.Ordinal) || !Base64Url.IsValid(text.AsSpan(Format.Length)))
        {
            return null;
        }

        var bytes = new byte[BytesMax];
        return BrotliDecoder.TryDecompress(Base64Url.DecodeFromChars(text.AsSpan(Format.Length)), bytes, out var length)
            ? bytes[..length]
            : null;
    }
}
