using Csmr.Storage.Files;
using Csmr.Storage.Format;

namespace Csmr.Storage.Snapshots;

/// <summary>Reads and verifies a snapshot's file: first its header, then each frame.</summary>
/// <param name="file">The file.</param>
/// <param name="header">The header that it must have.</param>
internal sealed class SnapshotFrames(IJournalFile file, byte[] header)
{
    private readonly long _fileBytes = file.LengthBytes;
    private readonly byte[] _buffer =
        new byte[Math.Clamp(file.LengthBytes, SnapshotHeader.Bytes, SnapshotFrame.HeaderBytes + SnapshotFrame.ContentBytesMax)];

    private readonly uint _snapshotCrc = SnapshotHeader.ReadCrc(header);
    private long _contentBytes;
    private long _frameCount;
    private uint _contentState = Crc32C.Start;
    private bool _isClosed;

    /// <summary>The size of the valid part so far.</summary>
    public long GoodBytes { get; private set; }

    /// <summary>The damage behind that part, in words; null if none was met.</summary>
    public string? Damage { get; private set; }

    /// <summary>The header or frame that was read last. It is valid until the next one is read.</summary>
    public ReadOnlyMemory<byte> Current { get; private set; }

    /// <summary>The content in <see cref="Current"/>. The header and the closing frame have none.</summary>
    public ReadOnlyMemory<byte> Content { get; private set; }

    /// <summary>Returns false at the end, and at damage.</summary>
    public bool MoveNext()
    {
        Content = default;
        if (_isClosed)
        {
            Damage = GoodBytes == _fileBytes ? null : $"{_fileBytes - GoodBytes} bytes follow that do not belong to it";
            return false;
        }

        Damage = GoodBytes == 0 ? TakeHeader() : TakeFrame();
        if (Damage is not null)
        {
            return false;
        }

        GoodBytes += Current.Length;
        return true;
    }

    private string? TakeHeader()
    {
        Current = _buffer.AsMemory(0, file.Read(_buffer.AsSpan(0, SnapshotHeader.Bytes), 0));
        return SnapshotHeader.Check(Current.Span, header);
    }

    private string? TakeFrame()
    {
        Current = ReadFrame(out var size);
        if (Current.Length == 0 || !SnapshotFrame.IsWhole(Current.Span, _snapshotCrc, GoodBytes))
        {
            return GoodBytes + SnapshotFrame.HeaderBytes > _fileBytes ? "it ends too early" : "the frame is damaged or not whole";
        }

        var body = Current[SnapshotFrame.HeaderBytes..];
        if (size == 0)
        {
            _isClosed = IsClosedBy(body.Span);
            return _isClosed ? null : "its frames are not those that were written together";
        }

        Content = body;
        _contentState = Crc32C.Append(_contentState, body.Span);
        _contentBytes += size;
        _frameCount++;
        return null;
    }

    // Returns an empty frame if there is no complete one of a valid size.
    private ReadOnlyMemory<byte> ReadFrame(out int size)
    {
        size = 0;
        var front = _buffer.AsSpan(0, SnapshotFrame.HeaderBytes);
        if (file.Read(front, GoodBytes) < front.Length || SnapshotFrame.ReadSize(front) > SnapshotFrame.ContentBytesMax)
        {
            return default;
        }

        size = (int)SnapshotFrame.ReadSize(front);
        var bodyBytes = size == 0 ? SnapshotFrame.ClosingBytes : size;
        var isThere = _buffer.Length >= front.Length + bodyBytes
            && file.Read(_buffer.AsSpan(front.Length, bodyBytes), GoodBytes + front.Length) == bodyBytes;
        return isThere ? _buffer.AsMemory(0, front.Length + bodyBytes) : default;
    }

    private bool IsClosedBy(ReadOnlySpan<byte> body)
    {
        Span<byte> expected = stackalloc byte[SnapshotFrame.ClosingBytes];
        SnapshotFrame.WriteClosing(expected, _contentBytes, _frameCount, Crc32C.Finish(_contentState));
        return body.SequenceEqual(expected);
    }
}
