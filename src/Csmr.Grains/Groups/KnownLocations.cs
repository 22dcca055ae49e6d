using System.Collections.Immutable;
using Csmr.Composition.Plans;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Groups;

/// <summary>
/// The moved keys that this silo knows of. They are hints: each group knows which keys it has, and refuses commands for others. Safe for concurrent use.
/// </summary>
internal sealed class KnownLocations(Plan plan) : IKeyLocations
{
    private readonly FirstLocations _first = new(plan);
    private ImmutableDictionary<GroupId, KeyRangeMap> _ranges = ImmutableDictionary<GroupId, KeyRangeMap>.Empty;

    /// <inheritdoc/>
    public bool IsEmpty => Volatile.Read(ref _ranges).IsEmpty;

    /// <inheritdoc/>
    public KeyLocation Find(GroupId originalGroup, string key) =>
        FindRange(originalGroup, key) is { } range ? new KeyLocation(originalGroup, range.Group, range.Epoch) : FindFirst(originalGroup);

    /// <inheritdoc/>
    public KeyLocation FindFirst(GroupId shard) => _first.FindFirst(shard);

    /// <summary>Finds the range of a moved key.</summary>
    /// <param name="originalGroup">Its original group.</param>
    /// <param name="key">The key.</param>
    /// <returns>The range, with the key's current group and the previous ones; null if the key is not known to have been moved.</returns>
    public KeyRangeLocation? FindRange(GroupId originalGroup, string key) => Volatile.Read(ref _ranges).TryGetValue(originalGroup, out var ranges) ? ranges.Find(key) : null;

    /// <summary>Forgets all hints, because a group that is reset may have been the only one that knew of a move.</summary>
    public void Clear() => Volatile.Write(ref _ranges, ImmutableDictionary<GroupId, KeyRangeMap>.Empty);

    /// <summary>Learns from a group's reply where moved keys are.</summary>
    /// <param name="reply">The reply.</param>
    /// <returns>Whether the reply says so.</returns>
    public bool Learn(in CommandReply reply)
    {
        if (reply.Moved is not { } moved)
        {
            return false;
        }

        ImmutableInterlocked.Update(
            ref _ranges, static (known, moved) => known.SetItem(moved.OriginalGroup, known.GetValueOrDefault(moved.OriginalGroup, KeyRangeMap.Empty).With(moved.Range)), moved);
        return true;
    }
}
