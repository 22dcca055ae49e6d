using Csmr.Composition.Plans;

namespace Csmr.Administration.Balancing;

/// <summary>The cluster as the balancer sees it. It may be old.</summary>
/// <param name="Nodes">The nodes of the manifest.</param>
public sealed record BalanceView(BalanceSettings Settings, IReadOnlyList<NodeView> Nodes, IReadOnlyList<GroupView> Groups)
{
    /// <summary>Z5: how the servers differ in their manifests; null if they do not.</summary>
    public string? Disagreement { get; init; }

    /// <summary>Whether a move of keys is under way. Sizes and loads change meanwhile.</summary>
    public bool IsMovingKeys { get; init; }

    /// <summary>The load of a node if all nodes that take leaders had the same.</summary>
    public double MeanLoad => Groups.Sum(static group => group.Load ?? 0) / Math.Max(1, Nodes.Count(static node => node.TakesWork));

    public BalanceView With(GroupView changed) =>
        this with { Groups = [.. Groups.Select(group => group.Id == changed.Id ? changed : group)] };
}

/// <summary>A node of the manifest.</summary>
/// <param name="IsUp">Whether its server answers.</param>
/// <param name="Zone">Null if it is not known. Such a node counts as a zone of its own.</param>
public sealed record NodeView(string Name, bool IsUp, string? Zone = null, bool IsDrained = false)
{
    public bool TakesWork => IsUp && !IsDrained;
}

/// <summary>A group with its present members.</summary>
/// <param name="Plan">Has the wanted numbers of replicas, and the allowed nodes.</param>
/// <param name="Leader">The node that leads; null if none does.</param>
/// <param name="Configuration">The number of the configuration with these members.</param>
public sealed record GroupView(GroupPlan Plan, string? Leader, long Configuration, IReadOnlyList<MemberView> Members)
{
    public GroupId Id => Plan.Id;

    /// <summary>Whether an operator has put the leader on its node.</summary>
    public bool IsPinned { get; init; }

    /// <summary>Whether a member may have a wrong state.</summary>
    public bool Differs => Members.Any(static member => member.IsSuspect);

    /// <summary>Why the group gets no step for now, for example because the last one has failed; null if it may get one.</summary>
    public string? Trouble { get; init; }

    /// <summary>Calls in a second at its leader, smoothed (<see cref="LoadHistory"/>); null until they are measured.</summary>
    public double? Load { get; init; }

    /// <summary>For how long it has been hot; null if it is not.</summary>
    public TimeSpan? HotFor { get; init; }

    /// <summary>Null if its service has no spare groups, or its keys are not measured yet.</summary>
    public KeysView? Keys { get; init; }

    /// <summary>Keys that belong to those of another group; null if it has none.</summary>
    public PartedKeys? Parted { get; init; }

    public bool MayChange => Leader is not null && Trouble is null;
}

public sealed record MemberView(ReplicaId Id, string Node, bool IsWitness = false, bool IsLearner = false)
{
    /// <summary>For how long it has not taken part; null if it does.</summary>
    public TimeSpan? SilentFor { get; init; }

    /// <summary>Whether its server answers, but has lost its disk.</summary>
    public bool IsLost { get; init; }

    /// <summary>Whether its state has differed, and no verification has found it right since.</summary>
    public bool IsSuspect { get; init; }

    /// <summary>Whether it hangs in a call. It votes, but cannot lead.</summary>
    public bool IsHanging { get; init; }

    public bool Answers => SilentFor is null && !IsLost;

    public override string ToString() => $"{Id}@{Node}";
}

/// <summary>The keys of a group.</summary>
/// <param name="Bytes">Their size with their values.</param>
/// <param name="HasReceived">Whether some belong to another group.</param>
/// <param name="HalfOfBytes">Null if there are no keys.</param>
/// <param name="HalfOfCalls">Null if there were no calls.</param>
public sealed record KeysView(long Bytes, bool HasReceived, KeyPart? HalfOfBytes = null, KeyPart? HalfOfCalls = null);

/// <summary>A range of keys that one move can take.</summary>
/// <param name="Home">The group in which they begin. The range is that of all its shards.</param>
/// <param name="To">The end, not in the range; null for an open one.</param>
/// <param name="Share">Its part of the group's bytes or calls, from 0 to 1.</param>
public sealed record KeyPart(GroupId Home, string From, string? To, double Share);
