using Csmr.Machines;

namespace Csmr.Composition.Plans;

/// <summary>A replicated group: replicas of a state machine with a common log.</summary>
public sealed record GroupPlan
{
    /// <summary>The group's name.</summary>
    public required GroupId Id { get; init; }

    /// <summary>
    /// The name that it has in common with the other partitions and the spares: the manifest's <c>group</c>, or its service.
    /// </summary>
    public string Family => Id.Service.ToString();

    /// <summary>One shard of each of its services. If one has the group's name, it is the first.</summary>
    public required IReadOnlyList<ShardPlan> Shards { get; init; }

    /// <summary>Whether it has a shard with another name than its own. Then all its services have entities.</summary>
    public bool IsShared => Shards.Count > 1 || Shards[0].Id != Id;

    /// <summary>
    /// Whether its service has moved to a shared group. It has no keys. It answers retries, and gateways with the earlier manifest. Its
    /// shard is not among <see cref="Plan.Shards"/>, because the shared group has one of that name.
    /// </summary>
    public bool IsRetired { get; init; }

    /// <summary>Whether clients can follow the changes of one of its shards.</summary>
    public bool IsFollowed => Shards.Any(static shard => shard.IsFollowed);

    /// <inheritdoc cref="ShardPlan.IsSpare"/>
    public bool IsSpare => Shards[0].IsSpare;

    /// <summary>The text that ends the partition key of a key; null if the whole key is one.</summary>
    public string? Separator { get; init; }

    /// <summary>The nodes on which the balancer may place its replicas; null for all.</summary>
    public IReadOnlyList<string>? AllowedNodes { get; init; }

    /// <summary>The machine of its first shard. It tells the kind and the version of all.</summary>
    public MachineDefinition Definition => Shards[0].Definition;

    /// <summary>The names of its machines, for people.</summary>
    public string MachineNames => string.Join(", ", Shards.Select(static shard => shard.Definition.Name).Distinct());

    /// <summary>The id of the build of a user's machine in this process; null if the host keeps no builds of it.</summary>
    public string? Build { get; init; }

    /// <summary>The id of that build below <see cref="Replay.OwnLibraries"/>, which servers of earlier releases can load too.</summary>
    public string? EarlierBuild
    {
        get => field ?? Build;
        init;
    }

    /// <summary>Why the check refuses that build; null if it is good or has run here. Only a group that has it may keep it.</summary>
    public string? BuildRefusal { get; init; }

    /// <summary>The level of the oldest release that can load that build.</summary>
    public int BuildLevel { get; init; } = Replay.NamesBuilds;

    /// <summary>A member of CSMR that the build uses, and that releases below <see cref="BuildLevel"/> lack.</summary>
    public string? BuildLevelCause { get; init; }

    /// <summary>Maps each shard to the group in which it begins.</summary>
    public static Dictionary<GroupId, GroupPlan> MapShards(IEnumerable<GroupPlan> groups) => groups.Where(static group => !group.IsRetired)
        .SelectMany(static group => group.Shards, static (group, shard) => (shard.Id, group)).ToDictionary();

    public string? BuildAt(int level) => level < Replay.OwnLibraries ? EarlierBuild : Build;

    /// <summary>The 2f + 1 replicas, in the order of their ids.</summary>
    public required IReadOnlyList<ReplicaPlan> Replicas { get; init; }

    /// <summary>The number of replicas that may fail while the group still serves.</summary>
    public required int F { get; init; }

    /// <summary>The durability of the group's writes.</summary>
    public required Durability Durability { get; init; }

    /// <summary>The number of threads that prepare the calls of a replica. The replicas of a group may differ in it.</summary>
    public int Threads { get; init; } = 1;

    /// <summary>The number of logs, each with its own leader, that are merged into the group's log. It never changes.</summary>
    public int Lanes { get; init; } = 1;

    /// <summary>
    /// Whether this group and another one lose their data at the same restarts, or never. The groups of atomic calls count each other's
    /// messages. If only one of them loses its data, it
    /// restarts its count, and the other one waits for it forever.
    /// </summary>
    /// <param name="other">The other group.</param>
    /// <returns>Whether they do.</returns>
    public bool ForgetsWith(GroupPlan other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return Durability == other.Durability
            && (Durability != Durability.Memory || Replicas.Select(static replica => replica.Node).ToHashSet(StringComparer.Ordinal)
                .SetEquals(other.Replicas.Select(static replica => replica.Node)));
    }
}

/// <summary>A replica of a group.</summary>
/// <param name="Id">Its id in the group.</param>
/// <param name="Node">The silo with its disk.</param>
/// <param name="IsWitness">Whether it only votes and stores the log, without executing it.</param>
public sealed record ReplicaPlan(ReplicaId Id, string Node, bool IsWitness);
