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
    private const int GrowthsInRoom = 8;
    private const long GrowthBytesMin = 16L << 20;

    private volatile Measured? _last;
    private (long DiskBytes, long RoomBytes, DiskNeed Need)? _beforeSnapshot;

    public Shortage? Shortage => _last?.Shortage;

    /// <summary>From 1 on, the disk is full; null before the first measurement.</summary>
    public double? Fill => _last?.Fill;

    /// <summary>The bytes that are left beside the next snapshots.</summary>
    public long RoomBytes => _last?.RoomBytes ?? long.MaxValue;

    /// <summary>The bytes that are missing for a peer's copy. It must leave half the margin to the journal and the tables.</summary>
    public long BytesMissingForCopy => _last is { } last ? Math.Max(0, (ComputeMargin(last.DiskBytes) / 2) + 1 - last.RoomBytes) : 0;

    /// <summary>Whether it will soon be full. A large disk that others have filled to 90 % is not.</summary>
    public bool IsNearlyFull => Fill >= WarningFill && HasLittleRoom;

    /// <summary>Whether quick writes could use up the room within seconds.</summary>
    public bool HasLittleRoom => RoomBytes < MarginsOfWarning * MarginMax;

    /// <summary>The growth of a replica's log or state at which it takes a snapshot at the latest. Only that tells its size.</summary>
    public long GrowthBytesMax => Math.Max(GrowthBytesMin, RoomBytes / GrowthsInRoom);

    /// <summary>Takes a measurement.</summary>
    /// <param name="space">The file system of the data directory.</param>
    /// <param name="need">What its replicas will write.</param>
    /// <param name="isWritingSnapshot">Whether a part of the room for snapshots is in use now.</param>
    public void Note(Space space, DiskNeed need, bool isWritingSnapshot)
    {
        var free = space.Bytes - space.UsedBytes;
        var room = isWritingSnapshot ? Math.Min(EstimateRoom(space.Bytes, need), free) : free - need.Bytes;
        if (!isWritingSnapshot)
        {
            _beforeSnapshot = (space.Bytes, room, need);
        }

        var margin = ComputeMargin(space.Bytes);
        var measured = new Measured(space.Bytes, room, Fill: (double)(space.Bytes - room + margin) / space.Bytes)
        {
            FreeBytesForCopy = free - room + need.StateBytes + (margin / 2),
        };
        if (room > margin)
        {
            _last = measured;
            return;
        }

        var reason = $"The disk of {silo} is full: {free >> 20} MiB are free, and its log and snapshots need {(need.Bytes + margin) >> 20} MiB. "
            + "Delete data, or give the server a larger disk.";
        _last = measured with { Shortage = new Shortage(reason, IsSevere: room <= margin / 2) };
    }

    /// <summary>
    /// Whether a copy of the data on a file system would take the room of the next snapshots. One with another size is another disk. One
    /// with the same size may be too, so its own free space counts.
    /// </summary>
    public bool LacksRoomForCopy(Space disk) =>
        _last is { } last && last.DiskBytes == disk.Bytes && disk.Bytes - disk.UsedBytes <= last.FreeBytesForCopy;

    private static long ComputeMargin(long diskBytes) => Math.Min(MarginMax, diskBytes / MarginsInDiskMin);

    /// <summary>
    /// The free space does not tell the room while a snapshot is written. But writes go on, so the room from before shrinks by what the
    /// states have gained since.
    /// </summary>
    private long EstimateRoom(long diskBytes, DiskNeed need)
    {
        if (_beforeSnapshot is not { } before)
        {
            return RoomBytes;
        }

        // Copies do not count: one that is made or deleted changes the free space and the need alike.
        var gain = need.Snapshots + need.Growth - (before.Need.Snapshots + before.Need.Growth);
        var needOfGain = new DiskNeed(Snapshots: 0, Math.Max(0, gain), need.Servers);
        var addedBytes = diskBytes - before.DiskBytes;
        return before.RoomBytes + addedBytes - needOfGain.Bytes;
    }

    private sealed record Measured(long DiskBytes, long RoomBytes, double Fill)
    {
        /// <summary>A copy of the data needs more free space than this.</summary>
        public long FreeBytesForCopy { get; init; }

        public Shortage? Shortage { get; init; }
    }
}

/// <summary>The room that the replicas of a server need for their next snapshots.</summary>
/// <param name="Snapshots">The size of their newest ones.</param>
/// <param name="Growth">The most that their states may have grown since.</param>
/// <param name="Servers">The servers that write the same to this disk.</param>
/// <param name="Copies">The copies of states on disk that have their room already.</param>
internal readonly record struct DiskNeed(long Snapshots, long Growth = 0, int Servers = 1, long Copies = 0)
{
    public long StateBytes => Math.Max(0, Snapshots - Copies) + Growth;

    /// <summary>
    /// The growth counts twice: it stays on the disk with the next snapshot, and the one after that needs its room again.
    /// </summary>
    public long Bytes => Servers * (StateBytes + Growth);
}
