using System.Security.Cryptography;
using Csmr.Replication.Ports;
using Csmr.Storage.Format;

namespace Csmr.Storage.Checkpoints;

/// <summary>Makes the bytes of a checkpoint's file, from the first to the last.</summary>
/// <param name="head">The head.</param>
/// <param name="output">Takes the next bytes.</param>
internal sealed class CheckpointEncoder(CheckpointHead head, Action<ReadOnlySpan<byte>> output) : IDisposable
{
    private readonly IncrementalHash _sha256 = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly CheckpointTotal[] _totals = new CheckpointTotal[head.Groups.Count];
    private readonly WireWriter _content = new(256 << 10);
    private readonly WireWriter _frame = new(256 << 10);
    private long _offset;

    public void WriteHead()
    {
        Append(CheckpointFrame.Opening(CheckpointCodec.ChooseFormat(head)));
        Append(CheckpointFrame.Head, CheckpointCodec.Write(head));
    }

    public void WritePart(CheckpointPart part)
    {
        _content.Clear();
        _content.VarUInt((uint)part.Group);
        _content.Raw(part.Bytes.Span);
        _totals[part.Group] = _totals[part.Group].Add(part);
        Append(part.IsRequests ? CheckpointFrame.Requests : CheckpointFrame.Part, _content.Written);
    }

    public void WriteEnd()
    {
        var closing = CheckpointCodec.WriteClosing(_totals, _sha256.GetCurrentHash());
        Append(CheckpointFrame.Closing, closing);
        Append(CheckpointFrame.Footer(CheckpointFrame.HeaderBytes + closing.Length));
    }

    public void Dispose() => _sha256.Dispose();

    private void Append(byte kind, ReadOnlySpan<byte> content)
    {
        if (content.Length > CheckpointFrame.ContentBytesMax)
        {
            throw new CheckpointException(
                $"checkpoint {head.Id}: a single item has {content.Length} bytes; at most {CheckpointFrame.ContentBytesMax} can be kept");
        }

        CheckpointFrame.Seal(_frame, kind, _offset, content);
        Append(_frame.Written);
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        output(bytes);
        _sha256.AppendData(bytes);
        _offset += bytes.Length;
    }
}
