using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Manifests;

/// <summary>A value with its position in a manifest.</summary>
/// <param name="Value">The value.</param>
/// <param name="Position">The position.</param>
public sealed record Located<T>(T Value, Position Position)
{
    /// <inheritdoc cref="YamlScalar.IsLiteral"/>
    public bool IsLiteral { get; init; }
}

/// <summary>One file of a manifest. Wrong parts are reported and left out.</summary>
public sealed record ManifestFile
{
    public required Position Position { get; init; }

    public Located<string>? Name { get; init; }

    public long Version { get; init; }

    public Located<IReadOnlyList<Located<string>>>? Nodes { get; init; }

    public IReadOnlyList<Located<string>> Includes { get; init; } = [];

    public IReadOnlyList<Located<string>> Assemblies { get; init; } = [];

    public required DefaultsNode Defaults { get; init; }

    public IReadOnlyList<ServiceNode> Services { get; init; } = [];

    public IReadOnlyList<CompositionNode> Compositions { get; init; } = [];

    public IReadOnlyList<Located<string>> Expose { get; init; } = [];

    /// <summary>Whether clients may send transactions of their own. Null if the file does not say.</summary>
    public bool? Transactions { get; init; }

    /// <summary>The stores whose changes clients may follow.</summary>
    public IReadOnlyList<Located<string>> Changes { get; init; } = [];

    public Located<VerifySettings>? Verify { get; init; }

    public BalanceNode? Balance { get; init; }

    /// <summary>Whether some definitions could not be read.</summary>
    public bool IsPartial { get; init; }
}

/// <summary>The key <c>balance</c>.</summary>
/// <param name="Settings">Its numbers and switches. The names of nodes are not checked yet, so they are beside them.</param>
public sealed record BalanceNode(
    Position Position,
    BalanceSettings Settings,
    IReadOnlyList<Located<string>> Drain,
    IReadOnlyList<(string Zone, Located<string> Node)> Zones);

/// <summary>The defaults for the services and operations of a file.</summary>
/// <param name="F">The number of replicas of a group that may fail.</param>
/// <param name="Durability">The durability of groups.</param>
/// <param name="Consistency">The consistency of composite operations.</param>
/// <param name="OnRefusal">The effect of a refusal on the other steps of an atomic operation.</param>
public sealed record DefaultsNode(Located<int>? F, Durability? Durability, Consistency? Consistency, UndoRule? OnRefusal)
{
    /// <summary>The group of the services with entities that name none.</summary>
    public Located<string>? Group { get; init; }

    /// <summary>Fills missing defaults from others.</summary>
    public DefaultsNode Over(DefaultsNode others) =>
        new(F ?? others.F, Durability ?? others.Durability, Consistency ?? others.Consistency, OnRefusal ?? others.OnRefusal)
        {
            Group = Group ?? others.Group,
        };
}

/// <summary>A service: a replicated state machine in one group, or in several with partitions.</summary>
public sealed record ServiceNode
{
    public required Located<string> Name { get; init; }

    public Located<string>? Machine { get; init; }

    public Located<int>? F { get; init; }

    public Located<int>? Replicas { get; init; }

    public Located<int>? Witnesses { get; init; }

    public Located<IReadOnlyList<Located<string>>>? Placement { get; init; }

    public Durability? Durability { get; init; }

    public IReadOnlyList<YamlEntry> Settings { get; init; } = [];

    public PartitionNode? Partitions { get; init; }

    /// <summary>Services with the same value share their groups. Null for the default.</summary>
    public Located<string>? Group { get; init; }

    /// <summary>The shared group that the service is about to move to. Its keys still begin in its own groups.</summary>
    public Located<string>? MovesTo { get; init; }

    /// <summary>The shared group that the service has moved to. Its own groups still run, with the answers for retries.</summary>
    public Located<string>? MovedTo { get; init; }

    /// <summary>The text of a key before the first separator is its partition key.</summary>
    public Located<string>? Separator { get; init; }

    /// <summary>The number of further groups that begin empty. The balancer moves keys into them.</summary>
    public Located<int>? Spares { get; init; }

    /// <summary>The services or compositions that get its messages, if several have a receiver's machine.</summary>
    public IReadOnlyList<Located<string>> SendsTo { get; init; } = [];

    /// <summary>The services and operations that its workflows may call.</summary>
    public IReadOnlyList<Located<string>> Calls { get; init; } = [];

    /// <summary>The number of threads that prepare the calls of a replica.</summary>
    public Located<int>? Threads { get; init; }

    /// <summary>The number of leaders that order the commands of each group.</summary>
    public Located<int>? Lanes { get; init; }

    /// <summary>Whether its partitions could not be read.</summary>
    public bool IsBroken { get; init; }
}

/// <summary>The partitioning of keys.</summary>
public sealed record PartitionNode
{
    public required Position Position { get; init; }

    /// <summary>The key argument of each operation; null for the key parameters of the operations themselves.</summary>
    public IReadOnlyList<(Located<string> Operation, Located<string> Argument)>? By { get; init; }

    public IReadOnlyList<RangeNode>? Ranges { get; init; }

    public IReadOnlyList<PrefixNode>? Prefixes { get; init; }

    /// <summary>The service for keys without a matching prefix. If a service partitions its own groups, the name is empty.</summary>
    public Located<string>? Default { get; init; }

    public HashNode? Hash { get; init; }
}

/// <summary>A range of keys, from <c>From</c> (included) to <c>To</c> (not included).</summary>
public sealed record RangeNode(Position Position, Located<string>? From, Located<string>? To, Located<string>? Service);

/// <summary>The keys that start with a prefix.</summary>
public sealed record PrefixNode(Located<string> Prefix, Located<string>? Service);

/// <summary>A partitioning by the keys' hashes.</summary>
public sealed record HashNode(Position Position, Located<int> Buckets, int Groups, IReadOnlyList<Located<string>> Services);

/// <summary>A composition: a service that consists of others.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Strategy">Its strategy; null if it could not be read.</param>
public sealed record CompositionNode(Located<string> Name, StrategyNode? Strategy);

/// <summary>The strategy of a composition.</summary>
public abstract record StrategyNode;

/// <summary>Distributes the keys over several services.</summary>
public sealed record PartitionStrategy(PartitionNode Partition) : StrategyNode;

/// <summary>Adds, replaces or removes operations of a service.</summary>
public sealed record ExtendStrategy(Located<string> From, IReadOnlyList<OperationNode> Operations) : StrategyNode;

/// <summary>Combines the operations of several services.</summary>
public sealed record AddStrategy(IReadOnlyList<AddedNode> Added) : StrategyNode;

/// <summary>Removes operations of a service.</summary>
public sealed record RemoveStrategy(Located<string> From, IReadOnlyList<(Located<string> Operation, Located<string> Reason)> Operations) : StrategyNode;

/// <summary>One of the combined services.</summary>
public sealed record AddedNode(
    Position Position,
    Located<string> From,
    IReadOnlyList<Located<string>>? Only,
    IReadOnlyList<Located<string>>? Except,
    IReadOnlyList<(Located<string> Old, Located<string> New)> Rename);

/// <summary>An operation of an extension.</summary>
public sealed record OperationNode
{
    public required Located<string> Name { get; init; }

    /// <summary>The reason for its removal; null if it is not removed.</summary>
    public Located<string>? Removed { get; init; }

    /// <summary>The client's arguments; null to inherit those of the extended operation.</summary>
    public IReadOnlyList<ArgumentNode>? Arguments { get; init; }

    public IReadOnlyList<StepNode> Steps { get; init; } = [];

    public YamlNode? Return { get; init; }

    public string? Summary { get; init; }

    public Located<Consistency>? Consistency { get; init; }

    /// <summary>The effect of a refusal on the other steps.</summary>
    public Located<UndoRule>? OnRefusal { get; init; }

    /// <summary>Whether a part could not be read. References to the operation are then not checked.</summary>
    public bool IsBroken { get; init; }
}

/// <summary>A declared argument.</summary>
public sealed record ArgumentNode(Position Position, ParameterDefinition Parameter);

/// <summary>A step of a composite operation.</summary>
public sealed record StepNode
{
    public required Located<string> Id { get; init; }

    public required Located<string> Service { get; init; }

    public required Located<string> Operation { get; init; }

    /// <summary>The list whose items the step is repeated for; null for a single execution.</summary>
    public Located<string>? ForEach { get; init; }

    public YamlMap? With { get; init; }

    public YamlNode? When { get; init; }

    /// <summary>The condition that must hold when the step has ended.</summary>
    public YamlNode? Require { get; init; }

    public Located<RefusalRule>? OnRefusal { get; init; }

    /// <summary>The code that callers get if the step is refused.</summary>
    public string? RefuseAs { get; init; }
}
