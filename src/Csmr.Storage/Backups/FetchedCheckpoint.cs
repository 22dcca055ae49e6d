using System.Runtime.CompilerServices;
using Csmr.Replication.Ports;
using Csmr.Storage.Checkpoints;
using Csmr.Storage.Files;
using Csmr.Storage.Format;

namespace Csmr.Storage.Backups;

/// <summary>Reads a checkpoint in a folder once, with a few MiB of memory. It fetches each frame before the reader asks for it.</summary>
/// <param name="folder">The folder.</param>
/// <param name="file">The file.</param>
/// <param name="sums">Gets all bytes of the file; null for none.</param>
internal sealed class FetchedCheckpoint(IBackupFolder folder, BackupFile file, VolumeSums? sums = null) : IJournalFile
{
    private const int FetchBytes = 4 << 20;

    // The buffer has the bytes of the file from _start to _end.
    private byte[] _buffer = [];
    private long _start;
    private long _end;

    public long LengthBytes { get; } = file.Bytes;

    public async Task<CheckpointContent> OpenAsync(CancellationToken cancellationToken)
    {
        var reader = new CheckpointReader(this, $"{folder.Place}/{file.Name}");
        await FetchFrameAsync(CheckpointFrame.OpeningBytes, keptFrom: 0, cancellationToken).ConfigureAwait(false);
        var (head, offset) = reader.ReadHead();
        return new CheckpointContent(head, ReadPartsAsync(reader, offset, cancellationToken));
    }

    public int Read(Span<byte> buffer, long offset)
    {
        var there = _buffer.AsSpan(0, (int)(_end - _start))[(int)(Math.Min(offset, _end) - _start)..];
        var count = Math.Min(there.Length, buffer.Length);
        there[..count].CopyTo(buffer);
        return count;
    }

    public void Write(ReadOnlySpan<byte> bytes, long offset) => throw new NotSupportedException();

    public void Sync() => throw new NotSupportedException();

    public void Dispose() => _buffer = [];

    private async IAsyncEnumerable<CheckpointPart> ReadPartsAsync(
        CheckpointReader reader, long offset, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var parts = reader.Parts().GetEnumerator();

        // For the first part, the reader reads the head again.
        for (var keptFrom = 0L; ; keptFrom = offset)
        {
            offset = await FetchFrameAsync(offset, keptFrom, cancellationToken).ConfigureAwait(false);
            if (!parts.MoveNext())
            {
                yield break;
            }

            yield return parts.Current;
        }
    }

    /// <summary>Fetches a frame and the footer that may follow it, and returns its end. The reader reports a wrong size.</summary>
    private async Task<long> FetchFrameAsync(long offset, long keptFrom, CancellationToken cancellationToken)
    {
        await FetchAsync(keptFrom, offset + CheckpointFrame.HeaderBytes, cancellationToken).ConfigureAwait(false);
        var header = new byte[CheckpointFrame.HeaderBytes];
        Read(header, offset);
        var end = offset + header.Length + Math.Min(CheckpointFrame.ReadSize(header), CheckpointFrame.ContentBytesMax);
        await FetchAsync(keptFrom, end + CheckpointFrame.FooterBytes, cancellationToken).ConfigureAwait(false);
        return end;
    }

    private async Task FetchAsync(long keptFrom, long upTo, CancellationToken cancellationToken)
    {
        if (Math.Min(upTo, LengthBytes) <= _end)
        {
            return;
        }

        var end = Math.Min(Math.Max(upTo, _end + FetchBytes), LengthBytes);
        var (kept, size) = ((int)(_end - keptFrom), (int)(end - keptFrom));
        var next = size > _buffer.Length ? new byte[size] : _buffer;
        _buffer.AsSpan((int)(keptFrom - _start), kept).CopyTo(next);
        await file.ReadAsync(folder, _end, next.AsMemory(kept..size), sums, cancellationToken).ConfigureAwait(false);
        (_buffer, _start, _end) = (next, keptFrom, end);
    }
}
