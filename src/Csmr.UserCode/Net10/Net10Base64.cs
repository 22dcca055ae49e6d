using System.Diagnostics;

namespace Csmr.UserCode.Net10;

/// <summary>Reads Base64 as .NET 10 did. It ignored the unused bits of the last letter, as in <c>QR==</c>.</summary>
[DebuggerNonUserCode]
public static class Net10Base64
{
    private const string Letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

    public static byte[] FromBase64String(string s) => Convert.FromBase64String(ClearUnusedBits(s));

    public static byte[] FromBase64CharArray(char[] inArray, int offset, int length) =>
        FromBase64String(new string(inArray, offset, length));

    public static bool TryFromBase64String(string s, Span<byte> bytes, out int bytesWritten) =>
        Convert.TryFromBase64String(ClearUnusedBits(s), bytes, out bytesWritten);

    public static bool TryFromBase64Chars(ReadOnlySpan<char> chars, Span<byte> bytes, out int bytesWritten) =>
        TryFromBase64String(chars.ToString(), bytes, out bytesWritten);

    private static string ClearUnusedBits(string s)
    {
        ArgumentNullException.ThrowIfNull(s);
        var last = s.AsSpan().LastIndexOfAnyExcept("= \t\r\n");
        var bits = last < 0 ? -1 : Letters.IndexOf(s[last], StringComparison.Ordinal);
        var unused = 2 * Math.Min(s.AsSpan(last + 1).Count('='), 2);
        return bits < 0 ? s : $"{s[..last]}{Letters[bits >> unused << unused]}{s[(last + 1)..]}";
    }
}
