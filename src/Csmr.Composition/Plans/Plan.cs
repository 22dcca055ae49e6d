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

    /// <summary>Null if replicas are compared only on demand.</summary>
    public VerifySettings? Verify { get; init; }

    /// <summary>Null if only commands change members and move keys.</summary>
    public BalanceSettings? Balance { get; init; }

    /// <summary>The compositions, in the manifest's order. For people who look at them.</summary>
    public IReadOnlyList<CompositionShape> Compositions { get; init; } = [];

    /// <summary>The services and compositions that clients can call.</summary>
    public IReadOnlyList<string> Exposed { get; init; } = [];

    /// <summary>Returns the plan with only those operations whose groups have reached the necessary versions. The documentation shows this plan.</summary>
    /// <param name="versionOf">Returns the version that a group's machine has reached (<see cref="MachineDefinition.VersionAt"/>).</param>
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
}

/// <summary>A replicated group: replicas of a state machine with a common log.</summary>
public sealed record GroupPlan
{
    /// <summary>The remedy if <see cref="HasOtherKeys"/> is true.</summary>
    public const string KeysStay = "Stored keys do not move when the manifest changes, so calls would not find them: restore the old partitions (docs/operate/manifest-changes.md explains how to repartition a service)";

    /// <summary>The group's name.</summary>
    public required GroupId Id { get; init; }

    /// <summary>Whether clients can follow its changes (<see cref="Plan.Followed"/>).</summary>
    public bool IsFollowed { get; init; }

    /// <summary>The service that the group belongs to.</summary>
    public required string Service { get; init; }

    /// <summary>Its position among the service's partitions, starting at 0.</summary>
    public int Part { get; init; }

    /// <summary>Whether it has no keys of its own, and takes those that the balancer moves out of the service's other groups.</summary>
    public bool IsSpare { get; init; }

    /// <summary>The nodes on which the balancer may place its replicas; null for all.</summary>
    public IReadOnlyList<string>? AllowedNodes { get; init; }

    /// <summary>Assigns the service's keys to its partitions; null if the service has a single group.</summary>
    public PartitionFunction? Function { get; init; }

    /// <summary>The keys that calls look up in this group: a text for each partition function that leads to it; empty if the group is not a partition.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>The type of its state machine.</summary>
    public required IStateMachineType Machine { get; init; }

    /// <summary>The machine's definition.</summary>
    public MachineDefinition Definition => Machine.Definition;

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

    /// <inheritdoc cref="Plan.IsCalledByWorkflows"/>
    public bool IsCalledByWorkflows { get; init; }

    public string? BuildAt(int level) => level < Replay.OwnLibraries ? EarlierBuild : Build;

    /// <summary>The machine's settings.</summary>
    public required MachineSettings Settings { get; init; }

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
    /// Whether calls look up other keys in a group than before. The stored keys stay in the old group, so calls would not find them. It is no problem if only a partition function was added or
    /// removed.
    /// </summary>
    /// <param name="before">The old value of <see cref="Keys"/>.</param>
    /// <param name="now">The new value.</param>
    /// <returns>Whether the keys differ.</returns>
    public static bool HasOtherKeys(IReadOnlyCollection<string> before, IReadOnlyCollection<string> now) => before.Except(now).Any() && now.Except(before).Any();

    /// <summary>
    /// Whether this group and another one lose their data at the same restarts, or never. The groups of atomic calls count each other's messages. If only one of them loses its data, it
    /// restarts its count, and the other one waits for it forever.
    /// </summary>
    /// <param name="other">The other group.</param>
    /// <returns>Whether they do.</returns>
    public bool ForgetsWith(GroupPlan other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return Durability == other.Durability
            && (Durability != Durability.Memory || Replicas.Select(static replica => replica.Node).ToHashSet(StringComparer.Ordinal).SetEquals(other.Replicas.Select(static replica => replica.Node)));
    }
}

/// <summary>A replica of a group.</summary>
/// <param name="Id">Its id in the group.</param>
/// <param name="Node">The silo with its disk.</param>
/// <param name="IsWitness">Whether it only votes and stores the log, without executing it.</param>
public sealed record ReplicaPlan(ReplicaId Id, string Node, bool IsWitness);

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

    /// <summary>Whether its steps were made for a method in C#.</summary>
    internal bool IsMethod { get; init; }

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
