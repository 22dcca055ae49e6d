using System.Collections.Concurrent;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Replicas;

/// <summary>The idle replicas of this silo, so that nobody has to ask each of them whether it has changed. Thread-safe.</summary>
internal sealed class IdleReplicas
{
    private readonly ConcurrentDictionary<GroupId, ReplicaStatus> _statuses = new();

    // No other start of the silo has the same marks.
    private long _mark = Random.Shared.NextInt64(1, long.MaxValue / 2);

    /// <summary>A number that changes whenever an idle replica wakes. Never 0.</summary>
    public long Mark => Volatile.Read(ref _mark);

    /// <summary>Finds the status of a replica at its last beat; null if it is awake.</summary>
    public ReplicaStatus? Find(GroupId group) => _statuses.GetValueOrDefault(group);

    public void NoteIdle(GroupId group, ReplicaStatus status) => _statuses[group] = status;

    public void NoteAwake(GroupId group)
    {
        Interlocked.Increment(ref _mark);
        _statuses.TryRemove(group, out _);
    }
}
