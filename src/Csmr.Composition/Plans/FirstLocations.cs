using System.Collections.Frozen;

namespace Csmr.Composition.Plans;

/// <summary>The locations of all keys before any move.</summary>
public sealed class FirstLocations(Plan plan) : IKeyLocations
{
    private readonly FrozenDictionary<GroupId, GroupId> _groups =
        plan.Shards.Where(static shard => shard.Group != shard.Id)
            .ToFrozenDictionary(static shard => shard.Id, static shard => shard.Group);

    public bool IsEmpty => true;

    public KeyLocation Find(GroupId originalGroup, string key) => FindFirst(originalGroup);

    /// <summary>A name that is no shard stands for the group of that name.</summary>
    public KeyLocation FindFirst(GroupId shard) => new(shard, _groups.GetValueOrDefault(shard, shard), Epoch: 0);
}
