using Csmr.Composition.Plans;

namespace Csmr.Cluster.Tests.Clusters;

/// <summary>Makes and changes groups with one shard, without a manifest.</summary>
internal static class ChangedGroups
{
    public static ShardPlan MakeShard(string id, string service, IStateMachineType type) => new()
    {
        Id = new GroupId(id),
        Group = new GroupId(id),
        Service = service,
        Machine = type,
        Settings = MachineSettings.Defaults(type.Definition),
    };

    public static GroupPlan WithShard(this GroupPlan group, Func<ShardPlan, ShardPlan> change) =>
        group with { Shards = [change(group.Shards[0])] };

    public static GroupPlan Rename(this GroupPlan group, string name) => group.WithShard(shard =>
        shard with { Id = new GroupId(name), Group = new GroupId(name), Service = name.Split('.')[0] }) with { Id = new GroupId(name) };
}
