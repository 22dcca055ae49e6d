using System.Collections.Concurrent;
using Csmr.Grains.Hosting;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas.Snapshots;

/// <summary>Makes the replicas of a silo take their snapshots one after the other, and limits how often. Thread-safe.</summary>
internal sealed class SiloSnapshots
{
    // One may have begun too early, and one may end an index that was being built.
    private const int SnapshotsPerErasureMax = 3;

    private readonly Dictionary<GroupId, long> _bytes = [];
    private readonly ConcurrentDictionary<GroupId, long> _growth = new();
    private readonly ConcurrentDictionary<GroupId, Slot> _erased = new();
    private readonly ConcurrentDictionary<GroupId, int> _begunSinceErasure = new();
    private volatile bool _isForErasure;
    private long _allBytes;
    private int _isBusy;

    /// <summary>The size of the newest snapshots of all replicas.</summary>
    public long AllBytes => Interlocked.Read(ref _allBytes);

    /// <summary>The most that the states may have grown since. The estimate of each replica covers the whole server.</summary>
    public long GrowthBytes => _growth.Select(static one => one.Value).DefaultIfEmpty().Max();

    public bool IsBusy => Volatile.Read(ref _isBusy) == 1;

    /// <summary>
    /// Whether a replica takes one of its first snapshots since the last erasure began. A busy server always takes further ones, and they
    /// free nothing more.
    /// </summary>
    public bool IsBusyForErasure => IsBusy && _isForErasure;

    /// <summary>Begins a snapshot, unless another replica takes one. After a success, the caller must call <see cref="End"/>.</summary>
    /// <returns>Whether the replica may take it.</returns>
    public bool TryBegin(GroupId group)
    {
        if (Interlocked.Exchange(ref _isBusy, 1) == 1)
        {
            return false;
        }

        _isForErasure = _begunSinceErasure.AddOrUpdate(group, 1, static (_, begun) => begun + 1) <= SnapshotsPerErasureMax;
        return true;
    }

    /// <summary>Ends a snapshot, also after a failure.</summary>
    public void End() => Volatile.Write(ref _isBusy, 0);

    /// <summary>Notes the size of a replica's newest snapshot.</summary>
    /// <param name="snapshot">The snapshot.</param>
    public void Note(in StoredSnapshot snapshot) => SetBytes(snapshot.Group, snapshot.FileBytes);

    /// <summary>Returns that size; 0 if it has none.</summary>
    public long FindBytes(GroupId group)
    {
        lock (_bytes)
        {
            return _bytes.GetValueOrDefault(group);
        }
    }

    /// <summary>Notes that a replica has no snapshot any more.</summary>
    public void Forget(GroupId group)
    {
        SetBytes(group, 0);
        NoteGrowth(group, 0);
    }

    /// <summary>The log of a group may have erased data up to this slot.</summary>
    public void NoteErased(GroupId group, Slot slot)
    {
        if (slot > FindErased(group))
        {
            _erased[group] = slot;
            _begunSinceErasure[group] = 0;
            _isForErasure = true;
        }
    }

    public Slot FindErased(GroupId group) => _erased.GetValueOrDefault(group);

    public void NoteGrowth(GroupId group, long bytes) => _growth[group] = bytes;

    /// <summary>
    /// Computes the size of a replica's journal at which it takes a snapshot: by default the size of all snapshots of the silo. So
    /// snapshots write no more than the journal does, and the disk holds a small multiple of the state.
    /// </summary>
    /// <param name="options">The lower limit, and the share of the snapshots.</param>
    /// <returns>The size in bytes.</returns>
    public long ComputeDueBytes(ReplicaOptions options) =>
        Math.Max(options.SnapshotJournalBytes, AllBytes * options.SnapshotJournalPercent / 100);

    private void SetBytes(GroupId group, long bytes)
    {
        lock (_bytes)
        {
            Interlocked.Add(ref _allBytes, bytes - _bytes.GetValueOrDefault(group));
            _bytes[group] = bytes;
        }
    }
}
