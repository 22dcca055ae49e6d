using Csmr.Composition.Plans;
using Csmr.Replication.Ports;

namespace Csmr.Calls;

/// <summary>The code that this process has for a group.</summary>
public static class GroupCode
{
    public static MachineBuild Of(GroupPlan group) => new(group.Build ?? "", group.Shards[0].Machine, group.Shards[0].Settings)
    {
        Shards = group.IsShared ? [.. group.Shards.Select(static shard => new ShardCode(shard.Id, shard.Machine, shard.Settings))] : [],
    };
}
