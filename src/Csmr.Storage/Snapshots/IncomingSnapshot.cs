using Csmr.Replication.Ports;
using Csmr.Storage.Files;

namespace Csmr.Storage.Snapshots;

/// <summary>
/// A snapshot's file that is being received. After a crash, parts of it may be missing on the disk, so the transfer continues after the last
/// valid frame.
/// </summary>
internal sealed class IncomingSnapshot : IIncomingSnapshot
{
    private readonly SnapshotStore _store;
    private readonly GroupId _group;
    private readonly string _path;
    private readonly byte[] _header;
    private IJournalFile? _file;
    private long _syncedOffset;

    /// <summary>Opens or makes the file.</summary>
    /// <param name="store">The store.</param>
    /// <param name="group">The group.</param>
    /// <param name="slot">The slot.</param>
    /// <param name="totalBytes">The size of the whole file.</param>
    /// <exception cref="SnapshotException">The disk is full or failed.</exception>
    public IncomingSnapshot(SnapshotStore store, GroupId group, Slot slot, long totalBytes)
    {
        (_store, _group, Slot, TotalBytes) = (store, group, slot, totalBytes);
        (_path, _header) = (store.Directory.GetPath(group, slot, SnapshotDirectory.Part), store.MakeHeader(group, slot));
        try
        {
            if (!TryResume())
            {
                _file?.Dispose();
                _file = store.Directory.Files.Create(_path);
            }
        }
        catch (Exception exception) when (SnapshotStore.IsDiskError(exception))
        {
            throw Failed(exception);
        }
    }

    /// <summary>The slot.</summary>
    public Slot Slot { get; }

    /// <inheritdoc/>
    public long TotalBytes { get; }

    /// <inheritdoc/>
    public long Offset { get; private set; }

    /// <summary>Whether the transfer is open.</summary>
    public bool IsOpen => _file is not null;

    /// <inheritdoc/>
    public void Append(long offset, ReadOnlySpan<byte> bytes)
    {
        ObjectDisposedException.ThrowIf(_file is null, this);
        if (offset != Offset || bytes.Length > TotalBytes - offset)
        {
            throw new ArgumentException($"{bytes.Length} bytes at {offset} do not continue at {Offset} of {TotalBytes}", nameof(offset));
        }

        try
        {
            Write(offset, bytes);
            Offset += bytes.Length;
        }
        catch (Exception exception) when (SnapshotStore.IsDiskError(exception))
        {
            throw Failed(exception);
        }
    }

    /// <inheritdoc/>
    public StoredSnapshot Publish()
    {
        ObjectDisposedException.ThrowIf(_file is null, this);
        if (Offset != TotalBytes)
        {
            throw new InvalidOperationException($"{Offset} of {TotalBytes} bytes are there");
        }

        try
        {
            _file.Sync();
            var scan = SnapshotScan.Run(_file, _header);
            if (scan.Damage is { } damage)
            {
                throw Ended($"the received file {_path} is damaged at byte {scan.GoodBytes}: {damage}. It was deleted and will be received again");
            }

            Dispose();
            _store.Directory.Publish(_path, _group, Slot);
            return _store.Add(_group, Slot, TotalBytes);
        }
        catch (Exception exception) when (SnapshotStore.IsDiskError(exception))
        {
            throw Failed(exception);
        }
    }

    /// <summary>Ends the transfer. The received bytes stay.</summary>
    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }

    /// <summary>
    /// Continues an earlier transfer. Valid frames are written again: after a failed flush, the system may treat data in memory
    /// as clean although it never reached the disk.
    /// </summary>
    private bool TryResume()
    {
        if (!_store.Directory.List(_group, SnapshotDirectory.Part).Contains(Slot))
        {
            return false;
        }

        _file = _store.Directory.Files.Open(_path);
        if (_file.LengthBytes > TotalBytes)
        {
            return false;
        }

        var scan = SnapshotScan.Run(_file, _header, (offset, bytes) => Write(offset, bytes.Span));
        Offset = scan.GoodBytes;
        if (Offset == 0 || (scan.Damage is null && Offset < TotalBytes))
        {
            (Offset, _syncedOffset) = (0, 0);
            return false;
        }

        return true;
    }

    private void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        _file!.Write(bytes, offset);
        if (offset + bytes.Length - _syncedOffset >= SnapshotWriter.SyncEveryBytes)
        {
            _file.Sync();
            _syncedOffset = offset + bytes.Length;
        }
    }

    private SnapshotException Failed(Exception cause) =>
        Ended($"a snapshot could not be received: {_path}: {cause.Message}. The received part was deleted, and the transfer starts again later. If the process ends because it has no snapshot, restart the process when the disk is in order.", cause);

    private SnapshotException Ended(string message, Exception? cause = null)
    {
        Dispose();
        _store.Directory.Files.TryDelete(_path);
        return _store.Warn(message, cause);
    }
}
