using System.Diagnostics;
using Csmr.Storage.Files;
using Csmr.Storage.Format;
using Csmr.Storage.Recovery;

namespace Csmr.Storage.Writing;

/// <summary>The end of the journal, where batches are written. Used by one thread.</summary>
internal sealed class JournalTail : IDisposable
{
    private readonly JournalIdentity _identity;
    private readonly SegmentAllocator _allocator;
    private readonly byte[] _mark = new byte[BatchFrame.MarkBytes];
    private JournalEnd _end;
    private IJournalFile _file;
    private int _segmentBytes;
    private bool _isMarked;

    /// <summary>Makes one.</summary>
    /// <param name="identity">The journal.</param>
    /// <param name="allocator">The allocator of new segments.</param>
    /// <param name="file">The last segment.</param>
    /// <param name="end">The end. Everything before it is durable, everything after it is zero.</param>
    public JournalTail(JournalIdentity identity, SegmentAllocator allocator, IJournalFile file, in JournalEnd end)
    {
        (_identity, _allocator, _file, _end) = (identity, allocator, file, end);
        _segmentBytes = (int)file.LengthBytes;
    }

    /// <summary>The end of the journal.</summary>
    public JournalPosition End => _end.Position;

    /// <summary>Writes and flushes a batch. After an exception, the batch may or may not be durable, and nothing more may be written.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="segmentMin">If the current segment is below it, the batch begins the next one.</param>
    /// <returns>Its position.</returns>
    public JournalPosition Write(BatchBuffer batch, long segmentMin)
    {
        var frame = batch.Frame(out var bodyBytes);

        // The last sector of a segment is reserved for a mark.
        if (frame.Length > _segmentBytes - BatchFrame.MarkBytes - _end.Offset)
        {
            Roll(frame.Length);
        }
        else if (_end.Segment < segmentMin)
        {
            Roll(frame.Length);
        }

        var crc = BatchFrame.Seal(frame, Place, new BatchHeader(_end.Number, bodyBytes, _end.PreviousCrc, BatchKind.Records, 0));
        var at = _end.Position;
        var start = Stopwatch.GetTimestamp();
        _isMarked = false;
        _file.Write(frame, _end.Offset);
        _file.Sync();
        JournalMeters.Record(Stopwatch.GetElapsedTime(start), batch.RecordCount);
        _end = _end with { Offset = _end.Offset + frame.Length, Number = _end.Number + 1, PreviousCrc = crc };
        if (_end.Offset > _segmentBytes / 2)
        {
            _allocator.Prepare(_end.Segment + 1);
        }

        return at;
    }

    /// <summary>
    /// Writes a mark that all batches were flushed (see <see cref="JournalScan"/>). The mark is not flushed. If it is lost,
    /// recovery can no longer tell a damaged last batch from a torn one.
    /// </summary>
    public void Mark()
    {
        if (_isMarked)
        {
            return;
        }

        BatchFrame.Seal(_mark, Place, new BatchHeader(_end.Number, 0, _end.PreviousCrc, BatchKind.Mark, 0));
        _file.Write(_mark, _end.Offset);
        _isMarked = true;
    }

    /// <summary>Writes and flushes the mark when the journal is closed.</summary>
    public void MarkDurably()
    {
        Mark();
        _file.Sync();
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private BatchPlace Place => new(_identity.Journal, _end.Segment, _end.Offset);

    private void Roll(int frameBytes)
    {
        var next = _allocator.Take(_end.Segment + 1, SegmentHeader.Bytes + frameBytes + BatchFrame.MarkBytes);
        _file.Dispose();
        _file = next;
        _end = _end with { Segment = _end.Segment + 1, Offset = SegmentHeader.Bytes, EarlierBytes = _end.EarlierBytes + _segmentBytes };
        _segmentBytes = (int)next.LengthBytes;
    }
}
