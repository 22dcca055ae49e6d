using System.Text;

namespace Csmr.Machines.Maps;

/// <summary>
/// Texts as keys of a map, in the order of their UTF-16 code units. That is the order of their UTF-8 bytes, except that the characters from
/// U+E000 to U+FFFF come last. So their first bytes, EE and EF, are raised by 16.
/// </summary>
public static class TextKeys
{
    private const byte First = 0xee;
    private const byte Raised = 0xfe;

    public static byte[] Encode(string text)
    {
        var key = Encoding.UTF8.GetBytes(text);
        return key.Length == text.Length ? key : Replace(key, First, Raised) ?? key;
    }

    public static string Decode(ReadOnlyMemory<byte> key) => Encoding.UTF8.GetString(ToUtf8(key).Span);

    public static ReadOnlySpan<byte> FromUtf8(ReadOnlySpan<byte> utf8) => Replace(utf8, First, Raised) is { } key ? key : utf8;

    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> key) => Replace(key.Span, Raised, First) is { } utf8 ? utf8 : key;

    // Returns null if the bytes have neither of the two.
    private static byte[]? Replace(ReadOnlySpan<byte> bytes, byte from, byte to)
    {
        if (!bytes.ContainsAny(from, (byte)(from + 1)))
        {
            return null;
        }

        var replaced = bytes.ToArray();
        replaced.AsSpan().Replace(from, to);
        replaced.AsSpan().Replace((byte)(from + 1), (byte)(to + 1));
        return replaced;
    }
}
