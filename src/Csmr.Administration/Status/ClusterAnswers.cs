using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace Csmr.Administration.Status;

[Description("The answer to a health check.")]
public sealed record HealthAnswer([property: Description("`live` or `ready`.")] string Status)
{
    [Description("With `groups=all`: the operations in which replicas hang, although their groups serve.")]
    public string? Detail { get; init; }
}

[Description("The composition and the cluster, as the answering server sees them.")]
public sealed record ClusterAnswer(
    [property: Description("The composition's name.")] string Composition,
    [property: Description("The manifest's version.")] long Version,
    [property: Description("The server that answers.")] string Silo,
    [property: Description("Whether every group has a leader that answers commands.")] bool Ready,
    [property: Description("The nodes with replicas."), JsonRequired] IReadOnlyList<string> Nodes,
    [property: Description("The servers in the membership table.")] IReadOnlyList<SiloAnswer> Silos,
    [property: Description("The groups.")] IReadOnlyList<GroupSummary> Groups);

[Description("A server.")]
public sealed record SiloAnswer(
    [property: Description("Its name.")] string Name,
    [property: Description("Its address and generation.")] string Address,
    [property: Description("Its membership status. It is a hint only.")] string Status);

[Description("All groups.")]
public sealed record GroupsAnswer([property: Description("The groups, sorted by name."), JsonRequired] IReadOnlyList<GroupAnswer> Groups);

[Description("A group of replicas.")]
public record GroupSummary
{
    [Description("Its name."), JsonRequired]
    public string Group { get; init; } = "";

    [Description("The service that the group belongs to. For a shared group: the `group` of its services.")]
    public string Service { get; init; } = "";

    [Description("The type of its state machine. A shared group has several, with commas.")]
    public string Machine { get; init; } = "";

    [Description("The number of replicas that may fail while the group still serves.")]
    public long F { get; init; }

    [Description("`fsync` or `memory`.")]
    public string Durability { get; init; } = "";

    [Description("The meaning of the durability.")]
    public string Promise { get; init; } = "";

    [Description("The node of the leader; null if none is known."), JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public string? Leader { get; init; }

    [Description("Whether the leader answers commands.")]
    public bool Serving { get; init; }

    [Description("For a service with `lanes`: the node that leads each lane; empty if none is known. `leader` leads the first lane.")]
    public IReadOnlyList<string>? LaneLeaders { get; init; }

    [Description("For a shared group: one shard of each of its services.")]
    public IReadOnlyList<ShardAnswer>? Shards { get; init; }
}

[Description("One partition of one service in a shared group.")]
public sealed record ShardAnswer(
    [property: Description("Its name.")] string Shard,
    [property: Description("Its service.")] string Service,
    [property: Description("The type of its state machine.")] string Machine);

// Without an order, the serializer writes these members before the inherited ones.
[Description("A group with its replicas.")]
public sealed record GroupAnswer : GroupSummary
{
    public const string GroupTime = "The group's clock, in milliseconds since 1970-01-01 UTC. Leases and expiry times depend on it.";

    [Description("The reason why no leader answers commands, and the remedy. Present only in that case."), JsonPropertyOrder(1)]
    public string? Trouble { get; init; }

    [Description("True if the group has lost most of its disks, and needs a reset. Present only in that case."), JsonPropertyOrder(1)]
    public bool? Lost { get; init; }

    [Description("The oldest atomic call that holds keys, if it has waited for another group for seconds."), JsonPropertyOrder(1)]
    public PendingCall? Stuck { get; init; }

    [Description("The reason why the group refuses new data, and the remedy. Present only in that case."), JsonPropertyOrder(1)]
    public string? Full { get; init; }

    [Description("The number of its configuration; 0 for the initial one."), JsonPropertyOrder(1)]
    public long Configuration { get; init; }

    [Description(GroupTime), JsonPropertyOrder(1)]
    public long? GroupTimeMs { get; init; }

    [JsonPropertyOrder(1)]
    public PendingAnswer? Pending { get; init; }

    [Description("The keys that were moved from or to this group."), JsonPropertyOrder(1)]
    public IReadOnlyList<MovedKeys>? Moved { get; init; }

    [Description("Its replicas."), JsonPropertyOrder(1), JsonRequired]
    public IReadOnlyList<ReplicaAnswer> Replicas { get; init; } = [];
}

[Description("A range of moved keys.")]
public sealed record MovedKeys(
    [property: Description("The group of these keys in the manifest.")] string Home,
    [property: Description("The first key; empty if the range starts with the first of all keys.")] string From,
    [property: Description("The end of the range, which is not included; null if the range is open.")]
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? To,
    [property: Description("The group that stores the keys.")] string Group,
    [property: Description("The number of moves so far."), Required] long? Moves);

[Description("The unfinished atomic calls over several groups that this group takes part in. "
    + "Present if a single group is requested and an executing replica answers.")]
public sealed record PendingAnswer(
    [property: Description("The number of calls.")] long Count,
    [property: Description("The age of the oldest call in this group, in milliseconds; 0 if there is none.")] long OldestAgeMs,
    [property: Description("The oldest ones.")] IReadOnlyList<PendingCall> Calls);

[Description("A call.")]
public sealed record PendingCall(
    [property: Description("Its request id.")] string RequestId,
    [property: Description("`proposed` (another group has not answered yet), `ordered`, or `executed` (in this group).")] string State,
    [property: Description("All groups of the call.")] IReadOnlyList<string> Groups)
{
    [Description("The operations of its steps.")]
    public string? Operation { get; init; }

    [Description("Its age in this group, in milliseconds.")]
    public long? AgeMs { get; init; }

    [Description("The group whose message this call needs, or a call in front of it does.")]
    public string? WaitsFor { get; init; }

    [Description("That message: `proposal`, `turn`, `vote` or `result`; `reset` while that group is being reset.")]
    public string? Lacks { get; init; }

    /// <summary>Says in a sentence what it waits for.</summary>
    public string DescribeWait() =>
        $"Call {RequestId} ({Operation}) has waited {AgeMs / 1000} s for group '{WaitsFor}', and holds its keys.";
}

[Description("A replica.")]
public sealed record ReplicaAnswer(
    [property: Description("Its id in the group.")] string Replica,
    [property: Description("The node with its disk.")] string Node,
    [property: Description("Whether the replica only votes.")] bool Witness,
    [property: Description("Whether the replica answered in time. The members below are present only then.")] bool Reachable,
    [property: Description("`leader`, `follower`, `candidate` or another state of the consensus protocol.")] string? Role,
    [property: Description("The highest ballot that it has promised.")] string? Promised,
    [property: Description("The last slot in its log.")] long? LastSlot,
    [property: Description("The replica knows the committed entries of all slots up to this one.")] long? ChosenUpTo,
    [property: Description("The replica has executed all slots up to this one; 0 for a witness.")] long? AppliedUpTo,
    [property: Description("The slot of its newest snapshot; 0 if there is none.")] long? SnapshotSlot,
    [property: Description("The part of its server's journal that cannot be deleted because this replica needs it, in bytes.")]
    long? JournalBytes,
    [property: Description("A digest of the state at `appliedUpTo`. Present if a single group is requested.")] string? Digest,
    [property: Description("The reason why the replica has stopped permanently.")] string? Stopped)
{
    [Description("A sentence that names the call in which the replica hangs. It has the key if the caller may administer checkpoints.")]
    public string? Hang { get; init; }

    [Description("`wrong` if a verification has outvoted the replica; `doubted` if the replicas differ, and none is known as right.")]
    public string? Verdict { get; init; }

    [Description("Present if the replica has its state on disk: the size of those files in bytes, measured within the last minute.")]
    public long? TableBytes { get; init; }
}
