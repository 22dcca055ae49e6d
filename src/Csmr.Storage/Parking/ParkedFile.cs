using System.Buffers.Binary;
using Csmr.Replication.Ports;
using Csmr.Storage.Files;
using Csmr.Storage.Format;

namespace Csmr.Storage.Parking;

/// <summary>
/// A file with the records of one group. It consists of frames: a size, a checksum over offset and content, and the content. The first
/// frame has the format, the group and the number of records. Each further one has one record.
/// </summary>
internal sealed class ParkedFile(IFileSystem files, string path)
{
    private const string Format = "csmr-parked 1";
    private const int FrameHeaderBytes = 8;

    /// <summary>Writes and flushes the file, and reads it back.</summary>
    public void Write(GroupId group, IReadOnlyList<JournalRecord> records)
    {
        using (var file = files.Create(path))
        {
            var content = new WireWriter();
            content.String(Format);
            content.String(group.Name);
            content.VarUInt((uint)records.Count);
            var offset = WriteFrame(file, 0, content.Written);
            foreach (var record in records)
            {
                content.Clear();
                RecordCodec.WriteGroup(content, group);
                RecordCodec.WriteRecord(content, 0, record);
                offset = WriteFrame(file, offset, content.Written);
            }

            file.Sync();
        }

        Read(static _ => { });
    }

    /// <summary>Reads whose records it has.</summary>
    /// <exception cref="JournalCorruptException">The first frame is damaged.</exception>
    public GroupId ReadGroup()
    {
        using var file = files.Open(path);
        var offset = 0L;
        return ReadHead(file, ref offset).Group;
    }

    /// <summary>Reads the records, in their order.</summary>
    /// <exception cref="JournalCorruptException">The file is damaged.</exception>
    public void Read(Action<JournalRecord> take)
    {
        using var file = files.Open(path);
        var offset = 0L;
        for (var left = ReadHead(file, ref offset).Count; left > 0; left--)
        {
            RecordCodec.Read(ReadFrame(file, ref offset), (_, record) => take(record));
        }
    }

    private static uint ComputeCrc(long offset, ReadOnlySpan<byte> content) =>
        Crc32C.Finish(Crc32C.Append(Crc32C.Append(Crc32C.Start, (ulong)offset), content));

    private static long WriteFrame(IJournalFile file, long offset, ReadOnlySpan<byte> content)
    {
        var frame = new byte[FrameHeaderBytes + content.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, content.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(sizeof(int)), ComputeCrc(offset, content));
        content.CopyTo(frame.AsSpan(FrameHeaderBytes));
        file.Write(frame, offset);
        return offset + frame.Length;
    }

    private (GroupId Group, long Count) ReadHead(IJournalFile file, ref long offset)
    {
        var head = new WireReader(ReadFrame(file, ref offset));
        return head.String() == Format
            ? (new GroupId(head.String()), head.Number())
            : throw new JournalCorruptException(path, 0, "a newer version has written the file");
    }

    private byte[] ReadFrame(IJournalFile file, ref long offset)
    {
        Span<byte> header = stackalloc byte[FrameHeaderBytes];
        var size = file.Read(header, offset) == FrameHeaderBytes ? BinaryPrimitives.ReadInt32LittleEndian(header) : 0;
        if (size <= 0 || size > file.LengthBytes - offset - FrameHeaderBytes)
        {
            throw new JournalCorruptException(path, offset, "a parked record is missing, or has an impossible size");
        }

        var content = new byte[size];
        file.Read(content, offset + FrameHeaderBytes);
        if (BinaryPrimitives.ReadUInt32LittleEndian(header[sizeof(int)..]) != ComputeCrc(offset, content))
        {
            throw new JournalCorruptException(path, offset, "a parked record has a wrong checksum");
        }

        offset += FrameHeaderBytes + size;
        return content;
    }
}
