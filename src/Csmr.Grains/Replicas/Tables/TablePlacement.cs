using System.Collections.Concurrent;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas.Room;
using Csmr.Replication.Paxos;
using Csmr.Replication.Tables;

namespace Csmr.Grains.Replicas.Tables;

/// <summary>Decides which replicas of a server move to disk, and when their changes must leave the memory. Thread-safe.</summary>
/// <param name="groups">The replicas that the server may have.</param>
internal sealed class TablePlacement(StateOnDisk rule, ServerMemory memory, int groups)
{
    private const int StatesInLimit = 5;
    private const int RowCachesInLimit = 32;
    private const long RunBytesMin = 256 << 10;

    // The builders together may take the share of the changes. Each needs as much for the writes that wait as for its run.
    private const int RunsPerBuilder = 4;

    private readonly ConcurrentDictionary<GroupId, (long Bytes, bool IsOnDisk)> _rows = new();
    private readonly Lazy<RowCache> _cache = new(() => new RowCache(memory.LimitBytes / RowCachesInLimit));
    private int _builders;

    /// <summary>It is made with the first tables.</summary>
    public RowCache Cache => _cache.Value;

    /// <inheritdoc cref="Machines.Maps.IIndexRoom.RunBytes"/>
    public long RunBytes => Math.Max(RunBytesMin, ChangedBytesMax / RunsPerBuilder / Math.Max(1, Volatile.Read(ref _builders)));

    // The states make way for what cannot move to disk, and for the changes of those that have moved.
    private long StateBytesMax =>
        Math.Clamp(memory.RoomForRows - (2 * memory.Used[MemoryUse.Changes]), ChangedBytesMax, memory.LimitBytes / StatesInLimit);

    private long ChangedBytesMax => memory.ChangedBytesMax;

    // Less is not worth a file. Even if all replicas have so much, that is a small part of the memory.
    private long SpilledBytesMin => ChangedBytesMax / 2 / groups;

    /// <summary>Whether the replicas of a group may move. A witness copies a whole snapshot whenever its log is long.</summary>
    public bool Allows(GroupConfiguration group, MachineDefinition machine) => group.Level >= machine.OnDiskSince && rule switch
    {
        StateOnDisk.Auto => !group.Members.Any(static member => member.IsWitness),
        _ => rule == StateOnDisk.Always,
    };

    /// <summary>Notes the rows in the memory of a replica that is on disk, or may move there.</summary>
    public void Note(GroupId group, long bytes, bool isOnDisk) => _rows[group] = (bytes, isOnDisk);

    public void Forget(GroupId group) => _rows.TryRemove(group, out _);

    public bool MustMove(GroupId group) => rule == StateOnDisk.Always || IsLargest(group, isOnDisk: false, StateBytesMax);

    public bool MustWriteChanges(GroupId group) => IsLargest(group, isOnDisk: true, ChangedBytesMax);

    /// <summary>
    /// TB11: whether the changes of a map cannot wait for a snapshot. One is asked for earlier, and rows may grow by the share of the
    /// changes while it is written.
    /// </summary>
    /// <param name="use">The account of the replica's rows.</param>
    public bool MustSpill(MemoryUse use, long bytes) => use != MemoryUse.Data
        && bytes >= SpilledBytesMin
        && memory.Used[use] >= ChangedBytesMax + (use == MemoryUse.Rows ? StateBytesMax : ChangedBytesMax);

    /// <summary>IX6: whether an index that has reached a size must be built on disk.</summary>
    /// <param name="use">The account of the replica's rows.</param>
    public bool MustBuildOnDisk(MemoryUse use, long bytes) => use == MemoryUse.Changes || (use == MemoryUse.Rows
        && bytes >= SpilledBytesMin
        && memory.Used[MemoryUse.Rows] + memory.Used[MemoryUse.NewIndexes] >= StateBytesMax);

    public void CountBuilders(int added) => Interlocked.Add(ref _builders, added);

    /// <summary>Whether a snapshot's rows go to disk at once. If not, it notes them, because other groups load meanwhile.</summary>
    public bool MustLoadToDisk(GroupId group, long bytes)
    {
        lock (_rows)
        {
            var others = _rows.Where(one => one.Key != group && !one.Value.IsOnDisk).Sum(static one => one.Value.Bytes);
            var isLarge = bytes >= StateBytesMax || (others + bytes >= StateBytesMax && bytes >= ChangedBytesMax);
            var toDisk = rule == StateOnDisk.Always || isLarge;
            Note(group, toDisk ? 0 : bytes, toDisk);
            return toDisk;
        }
    }

    // Whether the replicas of one kind have reached a size together, and the group's is the largest of them.
    private bool IsLargest(GroupId group, bool isOnDisk, long bytesMin)
    {
        // The replicas of a server ask in turn. One that has less than an equal share is not the largest, and need not look at the others.
        var own = _rows.GetValueOrDefault(group).Bytes;
        if (own == 0 || own * _rows.Count < bytesMin)
        {
            return false;
        }

        long[] sizes = [.. _rows.Where(one => one.Value.IsOnDisk == isOnDisk).Select(static one => one.Value.Bytes)];
        return sizes.Sum() >= bytesMin && Array.TrueForAll(sizes, size => size <= own);
    }
}
