using System.Text.Json.Serialization;

namespace Csmr.Administration.Status;

public sealed record MemberChangeAnswer([property: JsonRequired] string Outcome, string? Replica, string? Leader);

public sealed record UpgradeAnswer(
    [property: JsonRequired] int Level,
    int Newest,
    bool IsFinished,
    bool IsKnown,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] long? FinishesInSeconds,
    [property: JsonRequired] IReadOnlyList<string> Obstacles,
    IReadOnlyList<SiloVersion> Silos,
    [property: JsonRequired] IReadOnlyList<GroupLevel> Groups,
    IReadOnlyList<GroupBuild>? Builds = null);

/// <summary>
/// The build of a user's machine in a group, and what is left of a rollout: replicas with other builds, or entities to migrate.
/// </summary>
public sealed record GroupBuild(string Group, string? Build, IReadOnlyList<string> Obstacles);

public sealed record SiloVersion(
    string Name, [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Program, int Level, int Newest);

public sealed record GroupLevel(string Group, int Level, string Machine, int MachineVersion, int NewestMachineVersion);

public sealed record CheckpointsAnswer(
    [property: JsonRequired] IReadOnlyList<CheckpointAnswer> Checkpoints, IReadOnlyList<string>? Unreachable);

/// <summary>A damaged checkpoint has no members behind <c>damage</c>.</summary>
public sealed record CheckpointAnswer(
    [property: JsonRequired] string Checkpoint,
    string? Silo,
    long Bytes,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Damage,
    string? CreatedAt,
    string? Composition,
    long? Version,
    string? Sha256,
    IReadOnlyList<SavedGroup>? Groups);

public sealed record SavedGroup(string Group, string Service, string Machine, long Slot, long Parts, long Bytes);

/// <summary>A backup with another identity is from another cluster of the same name.</summary>
public sealed record BackupsAnswer(
    string Place,
    string? Identity,
    string? NextAt,
    string? Failure,
    [property: JsonRequired] IReadOnlyList<BackupAnswer> Backups,
    string? ListedAt);

public sealed record BackupAnswer([property: JsonRequired] string Backup, string Identity, string VerifiedAt, long Bytes, string? DueAt)
{
    /// <summary>For an incremental backup: the whole one that it needs.</summary>
    public string? Base { get; init; }
}

public sealed record JobsAnswer(IReadOnlyList<JobAnswer> Jobs, IReadOnlyList<string>? Unreachable);

public sealed record JobAnswer(
    [property: JsonRequired] string Job,
    string Kind,
    string? Checkpoint,
    string? SavedAs,
    string? Keys,
    [property: JsonRequired] string State,
    string Phase,
    long BytesDone,
    long? BytesTotal,
    string StartedAt,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? EndedAt,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Error,
    IReadOnlyDictionary<string, long>? Slots,
    string? Note,
    IReadOnlyList<string>? Skipped = null);
