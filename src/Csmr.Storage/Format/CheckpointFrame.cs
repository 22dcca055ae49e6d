using System.Buffers.Binary;

namespace Csmr.Storage.Format;

/// <summary>
/// The frames of a checkpoint's file, which begins with <see cref="Opening"/>: size (4 bytes), checksum (4), kind (1), content. First the
/// head, then parts, last the closing frame; after that its size and a mark, so that it can be found from the end. A checksum covers
/// the frame's offset, size, kind and content.
/// </summary>
internal static class CheckpointFrame
{
    /// <summary>Format 3, the newest one: it has frames with requests, and the head has the keys of each group.</summary>
    public const uint FormatVersion = 3;

    /// <summary>Format 2: the head has the version of each machine.</summary>
    public const uint SecondFormat = 2;

    /// <summary>Format 1: all states were written by first versions of their machines.</summary>
    public const uint FirstFormat = 1;

    /// <summary>The kind of the first frame: <see cref="Replication.Ports.CheckpointHead"/>.</summary>
    public const byte Head = 1;

    /// <summary>The kind of a frame with a part: the group's position, then the part.</summary>
    public const byte Part = 2;

    /// <summary>The kind of the last frame: totals of each group, and the SHA-256 of everything before it.</summary>
    public const byte Closing = 3;

    /// <summary>The kind of a frame with a group's position, then <see cref="Replication.Machine.KnownRequests"/>.</summary>
    public const byte Requests = 4;

    /// <summary>The size of the opening.</summary>
    public const int OpeningBytes = 16;

    /// <summary>The size of a frame without content.</summary>
    public const int HeaderBytes = 9;

    /// <summary>The size of the footer after the closing frame.</summary>
    public const int FooterBytes = 8;

    /// <summary>The largest content of a frame. A reader never allocates more for a damaged size.</summary>
    public const int ContentBytesMax = 64 << 20;

    private static ReadOnlySpan<byte> Magic => "CSMRCKPT"u8;

    private static ReadOnlySpan<byte> FooterMark => "CKPT"u8;

    /// <summary>Makes the opening of a file.</summary>
    /// <param name="format">The format.</param>
    /// <returns>The bytes.</returns>
    public static byte[] Opening(uint format)
    {
        var opening = new byte[OpeningBytes];
        Magic.CopyTo(opening);
        BinaryPrimitives.WriteUInt32LittleEndian(opening.AsSpan(8), format);
        BinaryPrimitives.WriteUInt32LittleEndian(opening.AsSpan(12), Crc32C.Of(opening.AsSpan(0, 12)));
        return opening;
    }

    /// <summary>Checks an opening.</summary>
    /// <param name="opening">The bytes.</param>
    /// <param name="format">Its format.</param>
    /// <returns>The problem; null if there is none.</returns>
    public static string? CheckOpening(ReadOnlySpan<byte> opening, out uint format)
    {
        for (format = FirstFormat; format <= FormatVersion; format++)
        {
            if (opening.SequenceEqual(Opening(format)))
            {
                return null;
            }
        }

        var isOurs = opening.Length == OpeningBytes && opening.StartsWith(Magic)
            && BinaryPrimitives.ReadUInt32LittleEndian(opening[12..]) == Crc32C.Of(opening[..12]);
        return isOurs ? "a newer version wrote it; read it with that version" : "it is no checkpoint, or its beginning is damaged";
    }

    /// <summary>Makes a frame.</summary>
    /// <param name="into">The destination; cleared first.</param>
    /// <param name="kind">Its kind.</param>
    /// <param name="offset">Its future offset in the file.</param>
    /// <param name="content">Its content.</param>
    public static void Seal(WireWriter into, byte kind, long offset, ReadOnlySpan<byte> content)
    {
        into.Clear();
        into.Raw([0, 0, 0, 0, 0, 0, 0, 0, kind]);
        into.Raw(content);
        BinaryPrimitives.WriteUInt32LittleEndian(into.Patch(0, 4), (uint)content.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(into.Patch(4, 4), ComputeCrc(into.Written, offset));
    }

    /// <summary>Reads the size of a frame's content from its header.</summary>
    /// <param name="header">The header.</param>
    /// <returns>The size.</returns>
    public static uint ReadSize(ReadOnlySpan<byte> header) => BinaryPrimitives.ReadUInt32LittleEndian(header);

    /// <summary>Whether a frame is valid at this offset.</summary>
    /// <param name="frame">The frame.</param>
    /// <param name="offset">Its offset in the file.</param>
    /// <returns>Whether it is.</returns>
    public static bool IsWhole(ReadOnlySpan<byte> frame, long offset) => BinaryPrimitives.ReadUInt32LittleEndian(frame[4..]) == ComputeCrc(frame, offset);

    /// <summary>Makes the footer after the closing frame.</summary>
    /// <param name="closingBytes">The size of that frame.</param>
    /// <returns>The bytes.</returns>
    public static byte[] Footer(int closingBytes)
    {
        var footer = new byte[FooterBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(footer, (uint)closingBytes);
        FooterMark.CopyTo(footer.AsSpan(4));
        return footer;
    }

    private static uint ComputeCrc(ReadOnlySpan<byte> frame, long offset)
    {
        var state = Crc32C.Append(Crc32C.Start, (ulong)offset);
        state = Crc32C.Append(state, ReadSize(frame));
        return Crc32C.Finish(Crc32C.Append(state, frame[8..]));
    }
}
