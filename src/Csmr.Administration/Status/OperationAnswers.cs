using System.ComponentModel;
using System.Text.Json.Serialization;

namespace Csmr.Administration.Status;

[Description("The operations of the composition.")]
public sealed record OperationsAnswer(
    [property: Description("The composition's name.")] string Composition,
    [property: Description("The manifest's version.")] long Version,
    [property: Description("True if all gateways take an idempotency key with a sequence number; else missing.")] bool? NumberedKeys,
    [property: Description("The operations, sorted by name."), JsonRequired] IReadOnlyList<OperationAnswer> Operations)
{
    [Description("True if there are further operations, which the caller may not call; else missing.")]
    public bool? Partial { get; init; }
}

[Description("An operation that clients can call.")]
public sealed record OperationAnswer(
    [property: Description("Its name."), JsonRequired] string Name,
    [property: Description("The exposed service that offers it."), JsonRequired] string Service,
    [property: Description("True if a call must name the service, because another one has an operation of this name; else missing.")]
    bool? NeedsService,
    [property: Description("A short description."), JsonRequired] string Summary,
    [property: Description("`read` or `update`.")] string Access,
    [property: Description("Whether the operation changes nothing that other callers can see. Some updates only read, because their "
        + "answer depends on the time. If there is no answer, you can retry the call.")] bool ChangesNothing,
    [property: Description("True if the operation has changed something also when its result is false or null; else missing.")]
    bool? ChangesIfNo,
    [property: Description("`atomic` or `independent`.")] string Consistency,
    [property: Description("The reason for its removal. Present only if it was removed.")] string? Removed,
    [property: Description("Its arguments."), JsonRequired] IReadOnlyList<Declaration> Arguments,
    [property: Description("The fields of its answer; the first is `result`."), JsonRequired] IReadOnlyList<Declaration> Answer,
    [property: Description("The possible refusals."), JsonRequired] IReadOnlyList<DeclaredRefusal> Refusals,
    [property: Description("Its steps, in the plan's order.")] IReadOnlyList<DeclaredStep> Steps)
{
    [Description("In a partial list: the entities of the operation's service. Missing if it has none.")]
    public IReadOnlyList<string>? Entities { get; init; }
}

[Description("A declared argument or field.")]
public sealed record Declaration(
    [property: Description("Its name.")] string Name,
    [property: Description("`string`, `long`, `bool`, `json`, `list` or `record`.")] string Type,
    [property: Description("The type of a list's elements."), Untyped] DeclaredType? Element,
    [property: Description("The fields of a record."), Untyped] IReadOnlyList<Declaration>? Fields,
    [property: Description("Its meaning.")] string Summary,
    [property: Description("For an argument: whether it may be omitted.")] bool? Optional = null,
    [property: Description("For a field: whether it may be null.")] bool? Nullable = null,
    [property: Description("The smallest allowed integer.")] long? Minimum = null,
    [property: Description("The largest allowed integer.")] long? Maximum = null,
    [property: Description("The minimum size in bytes.")] long? BytesMin = null,
    [property: Description("The maximum size in bytes.")] long? BytesMax = null,
    [property: Description("The most items of a list.")] long? ItemsMax = null,
    [property: Description("A JSON Schema as a text, if it says more than the type.")] string? Schema = null)
{
    [Description("For an optional argument: true if a null is refused or is a value. Otherwise a null is a missing argument.")]
    public bool? NullDiffers { get; init; }

    public DeclaredType ToType() => new(Type, Element, Fields);
}

public sealed record DeclaredType(string Type, DeclaredType? Element, IReadOnlyList<Declaration>? Fields);

[Description("A refusal.")]
public sealed record DeclaredRefusal(
    [property: Description("The stable code.")] string Code, [property: Description("The reason for this refusal.")] string Summary);

[Description("A step.")]
public sealed record DeclaredStep(
    [property: Description("Its name.")] string Step,
    [property: Description("The called service.")] string Service,
    [property: Description("The called operation.")] string Operation,
    [property: Description("Whether it depends on a condition.")] bool Conditional,
    [property: Description("The groups that it may reach.")] IReadOnlyList<string> Groups);

[Description("The groups and replicas that a call may reach: R(x, a) if all arguments that routing depends on are given, otherwise R(x).")]
public sealed record ReplicationSetAnswer(
    [property: Description("The operation.")] string Operation,
    [property: Description("The given arguments."), Untyped] IReadOnlyDictionary<string, Value> Arguments,
    [property: Description("The steps, in the plan's order.")] IReadOnlyList<ReachedStep> Steps,
    [property: Description("The groups of all steps.")] IReadOnlyList<ReachedGroup> Groups,
    [property: Description("The executing replicas, each as `group/replica@node`: the replication set.")] IReadOnlyList<string> Executing);

[Description("A step.")]
public sealed record ReachedStep(
    [property: Description("Its name.")] string Step,
    [property: Description("The called service.")] string Service,
    [property: Description("The called operation.")] string Operation,
    [property: Description("The groups that it may reach.")] IReadOnlyList<string> Groups);

[Description("A group.")]
public sealed record ReachedGroup(
    [property: Description("Its name.")] string Group,
    [property: Description("The number of replicas that may fail.")] long F,
    [property: Description("Its replicas.")] IReadOnlyList<ReachedReplica> Replicas);

[Description("A replica.")]
public sealed record ReachedReplica(
    [property: Description("Its id.")] string Replica,
    [property: Description("Its node.")] string Node,
    [property: Description("Whether the replica only votes.")] bool Witness);
