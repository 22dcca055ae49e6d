using Csmr.Replication.Ports;
using Csmr.Storage.Files;

namespace Csmr.Storage.Snapshots;

/// <summary>The content of a published snapshot. The store forgets a file that is damaged or cannot be read.</summary>
internal sealed class SnapshotContent : Stream
{
    private readonly SnapshotStore _store;
    private readonly GroupId _group;
    private readonly Slot _slot;
    private readonly IJournalFile? _file;
    private readonly SnapshotFrames _frames;
    private ReadOnlyMemory<byte> _unread;

    /// <summary>Opens the file.</summary>
    /// <exception cref="SnapshotException">The file cannot be opened.</exception>
    public SnapshotContent(SnapshotStore store, GroupId group, Slot slot)
    {
        _store = store;
        _group = group;
        _slot = slot;
        try
        {
            _file = store.Directory.Files.Open(FilePath);
            _frames = new SnapshotFrames(_file, store.MakeHeader(group, slot));
            Length = _file.LengthBytes;
        }
        catch (Exception exception) when (SnapshotStore.IsDiskError(exception))
        {
            throw GiveUp(exception);
        }
    }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    /// <summary>The size of the file, which is a little more than its content.</summary>
    public override long Length { get; }

    public override long Position { get; set; }

    private string FilePath => _store.Directory.GetPath(_group, _slot, SnapshotDirectory.Published);

    /// <summary>Verifies the rest of the file.</summary>
    public void Verify()
    {
        while (MoveNext())
        {
        }
    }

    public override int Read(Span<byte> buffer)
    {
        while (_unread.IsEmpty && MoveNext())
        {
            _unread = _frames.Content;
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread.Span[..count].CopyTo(buffer);
        _unread = _unread[count..];
        Position += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Flush()
    {
        // Nothing is written.
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _file?.Dispose();
        }

        base.Dispose(disposing);
    }

    private bool MoveNext()
    {
        try
        {
            return _frames.MoveNext() || (_frames.Damage is { } damage ? throw MoveAside(damage) : false);
        }
        catch (Exception exception) when (SnapshotStore.IsDiskError(exception))
        {
            throw GiveUp(exception);
        }
    }

    private SnapshotException MoveAside(string damage)
    {
        _store.Remove(_group, _slot);
        var warning = _store.Warn(
            $"snapshot damaged: {FilePath} at byte {_frames.GoodBytes}: {damage}. It was renamed for examination and is not used. "
            + "If there is no valid older snapshot, the replica gets one from its peers");
        _store.Directory.MoveAside(_group, _slot);
        return warning;
    }

    private SnapshotException GiveUp(Exception cause)
    {
        _file?.Dispose();
        _store.Remove(_group, _slot);
        return _store.Warn(
            $"a snapshot cannot be read: {FilePath}: {cause.Message}. It is not used until the next start. "
            + "If there is no valid older snapshot, the replica gets one from its peers",
            cause);
    }
}
