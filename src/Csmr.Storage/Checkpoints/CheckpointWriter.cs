using Csmr.Replication.Ports;
using Csmr.Storage.Files;

namespace Csmr.Storage.Checkpoints;

/// <summary>Writes a checkpoint's file under a temporary name.</summary>
internal sealed class CheckpointWriter : ICheckpointWriter
{
    /// <summary>Flushed in portions, so that a journal on the same disk does not wait for the whole file.</summary>
    private const int SyncEveryBytes = 8 << 20;

    private readonly CheckpointStore _store;
    private readonly CheckpointHead _head;
    private readonly IJournalFile _file;
    private readonly CheckpointEncoder _encoder;
    private long _offset;
    private long _syncedOffset;

    /// <summary>Starts a file.</summary>
    /// <param name="store">The store.</param>
    /// <param name="head">The head.</param>
    /// <param name="file">The file, empty.</param>
    public CheckpointWriter(CheckpointStore store, CheckpointHead head, IJournalFile file)
    {
        (_store, _head, _file, _encoder) = (store, head, file, new CheckpointEncoder(head, Append));
        _store.Guard(head.Id, _encoder.WriteHead);
    }

    /// <inheritdoc/>
    public void Write(CheckpointPart part) => _store.Guard(_head.Id, () => _encoder.WritePart(part));

    /// <inheritdoc/>
    public StoredCheckpoint Publish()
    {
        _store.Guard(_head.Id, () =>
        {
            _encoder.WriteEnd();
            _file.Sync();
        });
        return _store.Publish(_head.Id, _file);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _encoder.Dispose();
        _file.Dispose();
        _store.Forget(_head.Id);
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        _file.Write(bytes, _offset);
        _offset += bytes.Length;
        if (_offset - _syncedOffset >= SyncEveryBytes)
        {
            _file.Sync();
            _syncedOffset = _offset;
        }
    }
}
