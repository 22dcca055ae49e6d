using System.Collections.Concurrent;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas.Snapshots;

/// <summary>Makes the replicas of a silo take their snapshots one after the other, and limits how often. Thread-safe.</summary>
internal sealed class SiloSnapshots
{
    private readonly ConcurrentDictionary<GroupId, long> _bytes = new();
    private int _isBusy;

    /// <summary>Begins a snapshot, unless another replica takes one. After a success, the caller must call <see cref="End"/>.</summary>
    /// <returns>Whether the replica may take it.</returns>
    public bool TryBegin() => Interlocked.Exchange(ref _isBusy, 1) == 0;

    /// <summary>Ends a snapshot, also after a failure.</summary>
    public void End() => Volatile.Write(ref _isBusy, 0);

    /// <summary>Notes the size of a replica's newest snapshot.</summary>
    /// <param name="snapshot">The snapshot.</param>
    public void Note(in StoredSnapshot snapshot) => _bytes[snapshot.Group] = snapshot.FileBytes;

    /// <summary>Notes that a replica has no snapshot any more.</summary>
    public void Forget(GroupId group) => _bytes.TryRemove(group, out _);

    /// <summary>
    /// Computes the size of a replica's journal at which it takes a snapshot: the size of all snapshots of the silo. So snapshots write no more than the journal
    /// does, and the disk holds a small multiple of the state.
    /// </summary>
    /// <param name="bytesMin">The lower limit.</param>
    /// <returns>The size in bytes.</returns>
    public long ComputeDueBytes(long bytesMin) => Math.Max(bytesMin, _bytes.Values.Sum());
}
