namespace Csmr.Grains.Replicas.Membership;

/// <summary>A change of a group's members: one replica is added, or one is removed.</summary>
/// <param name="Node">The node that gets a replica; null if one is removed.</param>
/// <param name="IsWitness">Whether the new replica is a witness.</param>
/// <param name="Removed">The id of the removed replica; null if one is added.</param>
[GenerateSerializer, Immutable, Alias("csmr.MemberChange")]
public sealed record MemberChange(
    [property: Id(0)] string? Node,
    [property: Id(1)] bool IsWitness,
    [property: Id(2)] int? Removed)
{
    /// <summary>Z1: the change is refused unless the group has the configuration with this number; null for no conditions.</summary>
    [Id(3)]
    public long? Configuration { get; init; }

    /// <summary>Z1: with <see cref="Configuration"/>, a voter that answers is removed only if so many others answer.</summary>
    [Id(4)]
    public int VotersKept { get; init; }
}

/// <summary>The result of a change.</summary>
public enum ChangeOutcome : byte
{
    /// <summary>It is done: the configuration is chosen.</summary>
    Done = 0,

    /// <summary>It is refused, and nothing is changed.</summary>
    Refused = 1,

    /// <summary>The replica that was asked does not lead, and nothing is changed.</summary>
    NotLeader = 2,

    /// <summary>The leadership ended meanwhile, so the change may be done or not. The list of members tells.</summary>
    Unknown = 3,
}

/// <summary>The answer to a change.</summary>
/// <param name="Outcome">The result.</param>
/// <param name="Reason">Why it is refused.</param>
/// <param name="Leader">The node that leads, if it is another one and known.</param>
/// <param name="Replica">The id of the replica that was added or removed, if it is done.</param>
[GenerateSerializer, Immutable, Alias("csmr.ChangeReply")]
public sealed record ChangeReply(
    [property: Id(0)] ChangeOutcome Outcome,
    [property: Id(1)] string? Reason = null,
    [property: Id(2)] string? Leader = null,
    [property: Id(3)] int? Replica = null);
