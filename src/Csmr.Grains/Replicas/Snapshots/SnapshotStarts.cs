using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas.Snapshots;

/// <summary>Reads the start of a node's log from a snapshot.</summary>
internal static class SnapshotStarts
{
    /// <summary>Reads the slot, configuration and time of a snapshot. It reads a file, so it does not belong into a turn of a grain.</summary>
    /// <param name="store">The snapshots.</param>
    /// <param name="snapshot">The snapshot.</param>
    /// <returns>The start of the log behind the snapshot.</returns>
    public static SnapshotStart ReadStart(this ISnapshotStore store, StoredSnapshot snapshot)
    {
        var head = ViewHead.Read(store.Load(snapshot, ViewHead.BytesMax));
        return new SnapshotStart(snapshot.Slot, head.Configuration, head.TimeMs);
    }
}
