using System.Buffers;
using System.Security.Cryptography;
using System.Text;

namespace Csmr.Cli.Rows;

/// <summary>What one pass over a file tells.</summary>
/// <param name="Hash">Its SHA-256.</param>
/// <param name="HasWideUtf8">Whether it has a character of UTF-8 that is not ASCII.</param>
/// <param name="HasOtherBytes">Whether it has bytes that are no UTF-8.</param>
internal readonly record struct ByteScan(string Hash, bool HasWideUtf8, bool HasOtherBytes)
{
    public static ByteScan Of(Stream stream)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[1 << 16];
        var hasWide = false;
        var hasOther = false;

        // The bytes of a character that the end of the buffer has cut.
        var cut = 0;
        while (stream.Read(buffer.AsSpan(cut)) is > 0 and var count)
        {
            hash.AppendData(buffer, cut, count);
            var rest = SkipAscii(buffer.AsSpan(0, cut + count));
            while (Rune.DecodeFromUtf8(rest, out _, out var used) is var status and not OperationStatus.NeedMoreData)
            {
                hasWide |= status == OperationStatus.Done;
                hasOther |= status == OperationStatus.InvalidData;
                rest = SkipAscii(rest[used..]);
            }

            rest.CopyTo(buffer);
            cut = rest.Length;
        }

        return new ByteScan(Convert.ToHexStringLower(hash.GetCurrentHash()), hasWide, hasOther || cut > 0);
    }

    private static ReadOnlySpan<byte> SkipAscii(ReadOnlySpan<byte> bytes) =>
        bytes.IndexOfAnyExceptInRange<byte>(0, 127) is >= 0 and var at ? bytes[at..] : [];
}
