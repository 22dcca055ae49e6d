using Csmr.Composition.Manifests;
using Csmr.Composition.Programs;
using Csmr.Machines;

namespace Csmr.Composition.Plans;

/// <summary>The durability of acknowledged writes.</summary>
public enum Durability
{
    /// <summary>Writes are flushed to disk before they are acknowledged.</summary>
    Fsync = 0,

    /// <summary>Writes are only in memory, and are lost at a restart. For experiments.</summary>
    Memory = 1,
}

/// <summary>The consistency of composite operations with several groups.</summary>
public enum Consistency
{
    /// <summary>Either all steps take effect or none, exactly once, and in the same order in all groups.</summary>
    Atomic = 0,

    /// <summary>The gateway sends each step as a separate command. After a failure, only a part of the steps may have taken effect.</summary>
    Independent = 1,
}

/// <summary>
/// A checked and compiled manifest, with all facts for routing, documentation and placement. It only depends on the manifest's text,
/// so that all processes with the same manifest have the same plan.
/// </summary>
public sealed record Plan
{
    /// <summary>The composition's name.</summary>
    public required string Name { get; init; }

    /// <summary>The manifest's version number, which its author chooses.</summary>
    public required long Version { get; init; }

    /// <summary>The nodes (names of silos) with replicas.</summary>
    public required IReadOnlyList<string> Nodes { get; init; }

    /// <summary>The groups, sorted by name.</summary>
    public required IReadOnlyList<GroupPlan> Groups { get; init; }

    /// <summary>The shards of all groups.</summary>
    public IEnumerable<ShardPlan> Shards => Groups.Where(static group => !group.IsRetired).SelectMany(static group => group.Shards);

    /// <summary>The operations that clients can call, including removed ones, sorted by name and service.</summary>
    public required IReadOnlyList<OperationPlan> Operations { get; init; }

    /// <summary>Whether clients may send operations of their own making (<c>POST /v1/transactions</c>).</summary>
    public bool AllowsTransactions { get; init; }

    /// <summary>The stores whose changes clients can follow.</summary>
    public IReadOnlyList<FollowedStore> Followed { get; init; } = [];

    /// <summary>For a service and a machine that it sends messages to: finds the group of a receiver's key.</summary>
    public IReadOnlyDictionary<(string Service, string Machine), Router> Receivers { get; init; } =
        new Dictionary<(string, string), Router>();

    /// <summary>Null if no service has the machine <c>workflow</c>.</summary>
    public WorkflowPlan? Workflows { get; init; }

    /// <summary>Whether the server has written the manifest, from the entities of a program.</summary>
    public bool IsOfClasses { get; init; }

    /// <summary>SH3: the classes whose group neither a manifest nor the server's disk has named. Other servers may know better.</summary>
    public IReadOnlyList<string> AssumedShards { get; init; } = [];

    /// <summary>Whether the server has neither a manifest nor a stored group.</summary>
    public bool AssumesAll { get; init; }

    /// <summary>Null if replicas are compared only on demand.</summary>
    public VerifySettings? Verify { get; init; }

    /// <summary>Null if only commands change members and move keys.</summary>
    public BalanceSettings? Balance { get; init; }

    /// <summary>The compositions, in the manifest's order. For people who look at them.</summary>
    public IReadOnlyList<CompositionShape> Compositions { get; init; } = [];

    /// <summary>The services and compositions that clients can call.</summary>
    public IReadOnlyList<string> Exposed { get; init; } = [];

    /// <summary>Returns the plan with only those operations whose groups have reached the necessary versions. The documentation shows this plan.</summary>
    /// <param name="versionOf">Returns the version that a shard's machine has reached (<see cref="MachineDefinition.VersionAt"/>).</param>
    /// <returns>The plan.</returns>
    public Plan GetOffered(Func<GroupId, int> versionOf) =>
        this with { Operations = [.. Operations.Where(operation => operation.Versions.All(taken => versionOf(taken.Group) >= taken.Version))] };

    /// <summary>Tells why the balancer cannot empty nodes; null if it can.</summary>
    public string? FindDrainObstacle(IReadOnlyCollection<string> drained) =>
        Groups.FirstOrDefault(group => (group.AllowedNodes ?? Nodes).Except(drained).Count() < group.Replicas.Count) is { } crowded
            ? $"group '{crowded.Id}' needs {crowded.Replicas.Count} nodes, but fewer are left without {string.Join(", ", drained)}"
            : null;

    /// <summary>Whether workflows may call an operation that reaches a service.</summary>
    public bool IsCalledByWorkflows(string service) =>
        Workflows?.Calls.Any(call => call.Steps.Any(step => step.Service == service)) == true;

    /// <summary>Finds a group.</summary>
    /// <param name="id">Its name.</param>
    /// <returns>The group; null if it is unknown.</returns>
    public GroupPlan? Group(GroupId id) => Groups.FirstOrDefault(group => group.Id == id);

    /// <summary>Finds a shard; null if it is unknown.</summary>
    public ShardPlan? Shard(GroupId id) => Shards.FirstOrDefault(shard => shard.Id == id);

    /// <summary>Lists the shards of a service, in the order of its partitions. The spare ones come last.</summary>
    public ShardPlan[] ListShards(string service) => [.. Shards.Where(shard => shard.Service == service).OrderBy(static one => one.Part)];

    /// <summary>Finds the group in which a shard begins.</summary>
    public GroupPlan GroupOf(GroupId shard) => Group(Shard(shard)!.Group)!;

    /// <summary>Lists the groups of some shards, sorted by name.</summary>
    public GroupPlan[] GroupsOf(IEnumerable<ShardPlan> shards)
    {
        var ids = shards.Select(static shard => shard.Group).ToHashSet();
        return [.. Groups.Where(group => ids.Contains(group.Id))];
    }
}

/// <summary>An operation that clients can call.</summary>
public sealed record OperationPlan
{
    /// <summary>The name, unique in its service.</summary>
    public required string Name { get; init; }

    /// <summary>Whether a caller must name the service, because another exposed service or the gateway has this name too.</summary>
    public bool NeedsService { get; init; }

    /// <summary>The service and the name: <c>stock.get</c>.</summary>
    public string FullName => $"{Service}.{Name}";

    /// <summary>The shortest name that is unique in the plan.</summary>
    public string UniqueName => NeedsService ? FullName : Name;

    /// <summary>Its path in the OpenAPI document.</summary>
    public string Route => NeedsService ? $"/v1/services/{Service}/{Name}" : $"/v1/{Name}";

    /// <summary>The level at which a built-in machine gained this name, if the manifest has not asked for the operation; otherwise 0. Of two operations with one name, the older one keeps it.</summary>
    public int NameSince { get; init; }

    /// <summary>The exposed service that offers it.</summary>
    public required string Service { get; init; }

    /// <summary>The operations that show the same data. A caller needs the right to call all of them. Empty for most operations.</summary>
    public IReadOnlyList<OperationPlan> Needs { get; init; } = [];

    /// <summary>A description in one sentence.</summary>
    public required string Summary { get; init; }

    /// <summary>The reason for its removal; null if it is offered. A removed operation has no steps.</summary>
    public string? RemovedReason { get; init; }

    /// <summary>Whether any step changes state.</summary>
    public required OperationAccess Access { get; init; }

    /// <summary>Whether no step changes anything that other callers can see.</summary>
    public bool ChangesNothing => Steps.All(static step => step.Operation.Access == OperationAccess.Read || step.Operation.ChangesNothing);

    /// <summary>The client's arguments.</summary>
    public required IReadOnlyList<ParameterDefinition> Parameters { get; init; }

    /// <summary>The fields of the answer. The first one is the result.</summary>
    public required IReadOnlyList<FieldDefinition> Fields { get; init; }

    /// <summary>The possible refusals of its steps.</summary>
    public IReadOnlyList<RefusalDefinition> Refusals { get; init; } = [];

    /// <summary>An example of an answer: the fields as a JSON object.</summary>
    public string? Example { get; init; }

    /// <summary>The consistency of its steps if they reach several groups.</summary>
    public required Consistency Consistency { get; init; }

    /// <summary>The effect of a refusal that ends the operation on the steps that are already done.</summary>
    public UndoRule OnRefusal { get; init; }

    /// <summary>Whether a refusal may roll back steps.</summary>
    public bool RollsStepsBack => this is { OnRefusal: UndoRule.Undo, Consistency: Consistency.Atomic } and not { Steps: [] or [{ Require: null }] };

    /// <summary>The steps, in the plan's order.</summary>
    public required IReadOnlyList<StepPlan> Steps { get; init; }

    /// <summary>The level that its groups need for the expressions and marks of its steps. Computed with the plan.</summary>
    public int Level { get; init; } = Levels.First;

    /// <summary>The highest machine version that any call can need. Computed with the plan.</summary>
    public int VersionMax { get; init; } = MachineDefinition.FirstVersion;

    /// <summary>The machine versions that all calls need, if they are higher than the first one. <see cref="PlanRun.Versions"/> contains those of a single call. Computed with the plan.</summary>
    public IReadOnlyList<GroupVersion> Versions { get; init; } = [];

    /// <summary>
    /// The answer f(D): one expression for each of <see cref="Fields"/>. Null if the answer is the unchanged outcome of the only
    /// step.
    /// </summary>
    public IReadOnlyList<Expression>? Return { get; init; }

    /// <summary>Whether it is an operation of a store on many keys, whose steps are its groups or its items.</summary>
    public bool IsSpread => Spread is not null && Steps.Count > 1;

    /// <summary>
    /// Leaves spare groups out of a read of all keys of a store. That is safe: a group refuses the call if it has given keys to
    /// one of them (P4). A write stays whole, because each retry must be the same request.
    /// </summary>
    public OperationPlan WithoutSpares(Func<GroupId, bool> isLeftOut) =>
        Access == OperationAccess.Read && Spread is { } spread ? spread.LeaveOut(this, isLeftOut) : this;

    /// <summary>Returns the operation for a level. Until an upgrade is finished, groups cannot read the checks of steps.</summary>
    public OperationPlan AsOf(int level) => level < Levels.HoldsRules && Level >= Levels.HoldsRules
        ? (this with { Steps = [.. Steps.Select(static step => step with { Checks = [] })] }).Expose()
        : this;

    /// <summary>The steps that were made for a method in C#; null for other operations. A copy of the plan may have further ones.</summary>
    internal IReadOnlyList<StepPlan>? MethodSteps { get; init; }

    /// <summary>Not null for an unchanged operation of a store that a partition can offer too.</summary>
    internal Compiling.SpreadOperation? Spread { get; init; }

    /// <summary>Returns the operation with the members that are computed when it is exposed.</summary>
    internal OperationPlan Expose() => this with
    {
        Level = Math.Max(ProgramLevels.Of(Steps), Parameters.Any(DecimalArgument.IsDeclared) ? Replay.ExactNumbers : Levels.First),
        VersionMax = GroupVersion.FindHighest(this),
        Versions = GroupVersion.ForAllCalls(this),
    };
}
