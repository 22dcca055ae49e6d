using Csmr.Grains.Routing;

namespace Csmr.Grains.Replicas.Room;

/// <summary>
/// FS3: how full the disk of this server is. Only a new snapshot frees what was deleted, so the disk must keep the room to write its
/// snapshots once more. <see cref="DiskLoop"/> measures it, and any thread may read it.
/// </summary>
internal sealed class ServerDisk(string silo)
{
    // Four segments of the journal, for the writes that are on their way, and for deletions.
    private const long MarginMax = 256L << 20;
    private const int MarginsInDiskMin = 4;
    private const int MarginsOfWarning = 4;
    private const double WarningFill = 0.7;
    private const int LogsInRoom = 4;
    private const long LogBytesMin = 32L << 20;

    private volatile Measured? _last;

    public Shortage? Shortage => _last?.Shortage;

    /// <summary>From 1 on, the disk is full; null before the first measurement.</summary>
    public double? Fill => _last?.Fill;

    /// <summary>The bytes that are left beside the next snapshots.</summary>
    public long RoomBytes => _last?.RoomBytes ?? long.MaxValue;

    /// <summary>Whether it will soon be full. A large disk that others have filled to 90 % is not.</summary>
    public bool IsNearlyFull => Fill >= WarningFill && RoomBytes < MarginsOfWarning * MarginMax;

    /// <summary>The size of a replica's log at which it takes a snapshot at the latest. That snapshot may be larger by as much.</summary>
    public long LogBytesMax => Math.Max(LogBytesMin, RoomBytes / LogsInRoom);

    /// <summary>Takes a measurement.</summary>
    /// <param name="space">The file system of the data directory.</param>
    /// <param name="snapshotBytes">The newest snapshots of all replicas.</param>
    /// <param name="isWritingSnapshot">Whether a part of the room for snapshots is in use now.</param>
    public void Note(Space space, long snapshotBytes, bool isWritingSnapshot)
    {
        var free = space.Bytes - space.UsedBytes;
        var room = isWritingSnapshot ? Math.Min(RoomBytes, free) : free - snapshotBytes;
        var margin = Math.Min(MarginMax, space.Bytes / MarginsInDiskMin);
        var fill = (double)(space.Bytes - room + margin) / space.Bytes;
        if (room > margin)
        {
            _last = new Measured(room, fill, Shortage: null);
            return;
        }

        var reason = $"The disk of {silo} is full: {free >> 20} MiB are free, and its log and snapshots need {(snapshotBytes + margin) >> 20} MiB. "
            + "Delete data, or give the server a larger disk.";
        _last = new Measured(room, fill, new Shortage(reason, IsSevere: room <= margin / 2));
    }

    private sealed record Measured(long RoomBytes, double Fill, Shortage? Shortage);
}
