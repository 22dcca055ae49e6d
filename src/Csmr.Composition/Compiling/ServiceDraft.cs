using System.Globalization;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>A service before its groups are created.</summary>
internal sealed record ServiceDraft(
    ServiceNode Node, IStateMachineType? Machine, GroupSize Shape, PartitionFunction? Function, string Family)
{
    public string Name => Node.Name.Value;

    public MachineSettings? Settings { get; init; }

    public Durability Durability { get; init; }

    /// <summary>Whether it describes only the groups that the service has left.</summary>
    public bool IsRetired { get; init; }

    /// <summary>The groups that the service is about to move to.</summary>
    public IReadOnlyList<GroupId> Hosts { get; init; } = [];

    public IReadOnlyList<GroupId> Shards => Node.Partitions is null
        ? [new GroupId(Name)]
        : [.. Enumerable.Range(0, PartitionFunctions.Count(Node.Partitions)).Select(part => NameShard("", part))];

    /// <summary>The shards without keys of their own: those of the spare groups, and then the guests.</summary>
    public IReadOnlyList<GroupId> Spares => [.. OwnSpares, .. Hosts.Select(host => host.NameGuest(Name))];

    /// <summary>All shards with their groups. A group's name ends like that of its shards.</summary>
    public (GroupId Shard, GroupId Group)[] Places =>
    [
        .. Shards.Concat(OwnSpares).Select(shard => (shard, new GroupId(Family + shard.Name[Name.Length..]))),
        .. Hosts.Select(host => (host.NameGuest(Name), host)),
    ];

    private IEnumerable<GroupId> OwnSpares => Enumerable.Range(0, Node.Spares?.Value ?? 0).Select(spare => NameShard("spare", spare));

    /// <summary>Returns the drafts of a service that may move. One that has moved has a second draft for its former groups.</summary>
    public ServiceDraft[] Move(IReadOnlyList<ServiceDraft> all)
    {
        if ((Node.MovesTo ?? Node.MovedTo) is not { Value: var destination })
        {
            return [this];
        }

        var host = all.First(other => other.Family == destination);
        if (Node.MovesTo is not null)
        {
            return [this with { Hosts = [.. host.Places.Select(static place => place.Group)] }];
        }

        return [this with { Node = Node with { Spares = host.Node.Spares }, Family = destination }, this with { IsRetired = true }];
    }

    public ShardPlan ToShard(GroupId shard, GroupId group, int part) => new()
    {
        Id = shard,
        Group = group,
        Service = Name,
        Part = part,
        IsSpare = part >= (Node.Partitions is null ? 1 : PartitionFunctions.Count(Node.Partitions)),
        MovesTo = Node.MovesTo?.Value,
        Function = Function,
        Machine = Machine!,
        Settings = Settings!,
    };

    private GroupId NameShard(string kind, int number) => new(string.Create(CultureInfo.InvariantCulture, $"{Name}.{kind}{number}"));
}
