using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Csmr.Client;

/// <summary>
/// Makes keys from the names that other libraries allow. Different names get different keys. Stored data depend on these rules.
/// </summary>
internal static class KeyText
{
    private const int BytesMax = 1024;

    // A key that is too long keeps its beginning, so that lists by prefix find it.
    private const int KeptBytes = 900;
    private const string HashMark = "%#";

    /// <summary>Escapes a part of a key whose parts have slashes between them.</summary>
    public static string Escape(string part) =>
        part.Replace("%", "%25", StringComparison.Ordinal).Replace("/", "%2F", StringComparison.Ordinal);

    /// <summary>Returns a name that is a valid key as it is. Any other name becomes its beginning, <c>%#</c> and its hash.</summary>
    public static string Fit(string name)
    {
        if (name.Length > 0 && CountFitting(name, BytesMax) == name.Length && !name.Contains(HashMark, StringComparison.Ordinal))
        {
            return name;
        }

        // UTF-8 would make all halves of surrogate pairs equal.
        var units = new byte[2 * name.Length];
        for (var i = 0; i < name.Length; i++)
        {
            BinaryPrimitives.WriteUInt16LittleEndian(units.AsSpan(2 * i), name[i]);
        }

        return string.Concat(name.AsSpan(0, CountFitting(name, KeptBytes)), HashMark, Convert.ToHexStringLower(SHA256.HashData(units)));
    }

    /// <summary>Counts the leading characters that are valid Unicode and fit into some bytes of UTF-8.</summary>
    private static int CountFitting(ReadOnlySpan<char> text, int bytes)
    {
        var count = 0;
        while (Rune.DecodeFromUtf16(text[count..], out var rune, out var length) == OperationStatus.Done
            && (bytes -= rune.Utf8SequenceLength) >= 0)
        {
            count += length;
        }

        return count;
    }
}
