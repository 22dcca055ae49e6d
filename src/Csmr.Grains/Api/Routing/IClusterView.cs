using Csmr.Grains.Replicas;
using Csmr.Replication.Verifying;

namespace Csmr.Grains.Routing;

/// <summary>The state of the composition's groups as this silo knows it: for readiness, for status pages and for people.</summary>
public interface IClusterView
{
    /// <summary>
    /// Whether every group has a leader that serves, and that this silo has reached a moment ago.
    /// It is checked in the background, so this only reads a field.
    /// </summary>
    bool IsReady { get; }

    /// <summary>
    /// Whether load balancers shall send callers to this silo. It has reached a serving leader of every group at some time, and any replica of any group a moment ago. So if one group loses
    /// its majority, only its own updates fail, and other operations and reads of older states go on. This only reads a field.
    /// </summary>
    bool TakesCalls { get; }

    /// <summary>Why the silo takes no calls, if it waits for the restore of a new cluster; else null. This only reads a field.</summary>
    string? AwaitedRestore => null;

    /// <summary>The calls in which replicas hung a moment ago. This asks no other server.</summary>
    IEnumerable<(GroupId Group, LongCall Call)> Hangs => [];

    /// <summary>The replicas of this silo that do not take part, as of a moment ago; null if the silo has no replicas. This only reads a field.</summary>
    LocalReplicaStatus? LocalReplicas { get; }

    /// <summary>Asks every replica for its status, each for a short time.</summary>
    /// <param name="cancellationToken">Ends the asking.</param>
    /// <returns>The status. A replica that did not answer in time is marked as not reachable.</returns>
    Task<ClusterStatus> GetStatusAsync(CancellationToken cancellationToken = default);

    /// <summary>Asks one group's replicas for their status and for a digest of their state.</summary>
    /// <param name="group">The group.</param>
    /// <param name="cancellationToken">Ends the asking.</param>
    /// <returns>The status with digests; null if there is no such group.</returns>
    Task<GroupStatus?> GetGroupAsync(GroupId group, CancellationToken cancellationToken = default);
}

/// <summary>The cluster at one moment, as one silo sees it.</summary>
/// <param name="Silo">The silo.</param>
/// <param name="IsReady">Whether every group has a leader that serves and can be reached.</param>
/// <param name="Silos">The silos that membership knows, the newest of each name.</param>
/// <param name="Groups">The groups, in order of their names.</param>
public sealed record ClusterStatus(string Silo, bool IsReady, IReadOnlyList<SiloEntry> Silos, IReadOnlyList<GroupStatus> Groups);

/// <summary>The replicas of this silo.</summary>
/// <param name="Absent">The replicas that do not take part in their group, or lack chosen entries, each with the reason.</param>
public sealed record LocalReplicaStatus(IReadOnlyDictionary<GroupId, string> Absent);

/// <summary>A silo as membership knows it. It is a hint for people; no decision depends on it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Address">Its address and generation.</param>
/// <param name="Status">Its membership status (<c>Active</c>, <c>Joining</c>, <c>ShuttingDown</c>, <c>Dead</c> …).</param>
public sealed record SiloEntry(string Name, string Address, string Status);

/// <summary>One group at one moment.</summary>
/// <param name="Id">The group.</param>
/// <param name="Leader">The node whose replica leads and serves; null if none is known.</param>
/// <param name="Replicas">Its replicas, in order of their ids.</param>
/// <param name="Configuration">The number of the newest configuration that any of them knows; 0 for the first one.</param>
public sealed record GroupStatus(GroupId Id, string? Leader, IReadOnlyList<ReplicaEntry> Replicas, long Configuration = 0)
{
    /// <summary>Why no replica serves as its leader, and what to do; null if one does.</summary>
    public string? Trouble { get; init; }

    /// <summary>Whether it has lost most disks or all states, so that only a reset lets it serve again.</summary>
    public bool IsLost { get; init; }

    /// <summary>
    /// The group's time, in milliseconds since 1970-01-01 UTC, as its leader computes it. If no leader serves, it is the time of the replica that is furthest; 0 if no replica has told it. Leases and expiry go by it.
    /// </summary>
    public long TimeMs => Replicas.Select(static replica => replica.Status).OfType<ReplicaStatus>()
        .OrderByDescending(static status => status.IsServing).ThenByDescending(static status => status.TimeMs).FirstOrDefault()?.TimeMs ?? 0;

    /// <summary>The replicas that may be wrong, by the newest verification that a replica knows.</summary>
    public IReadOnlyList<int> Suspects => Suspicion is { VerifiedAt.Number: > 0 } logged
        ? [.. logged.Suspects.Select(static suspect => suspect.Replica.Ordinal)]
        : Replicas.Select(static replica => replica.Status?.Verification).MinBy(static last => last?.Age)?.Suspects ?? [];

    /// <summary>The newest verdict in the group's log that a replica knows.</summary>
    public Suspicion Suspicion => Replicas.Select(static replica => replica.Status?.Suspicion).OfType<Suspicion>()
        .MaxBy(static known => known.VerifiedAt.Number) ?? Suspicion.None;

    /// <summary>Whether a replica may be wrong.</summary>
    public bool Differs => Suspects.Count > 0;

    /// <summary>How many replicas may be down while the group serves. Only replicas that vote now count.</summary>
    public int F => (Replicas.Count(static replica => replica.Status?.Role != "learner") - 1) / 2;

    /// <summary>Finds the status of the leader; null if none serves.</summary>
    public ReplicaStatus? FindLeader() => Replicas.FirstOrDefault(static replica => replica.Status is { IsServing: true })?.Status;

    /// <summary>Finds the node that leads each lane. The text is empty if no replica says that it leads the lane.</summary>
    public string[] FindLaneLeaders(int lanes) =>
    [
        .. Enumerable.Range(0, lanes).Select(lane => Replicas
            .Select(replica => (replica.Node, Lane: replica.Status?.Lanes.ElementAtOrDefault(lane)))
            .Where(static one => one.Node == one.Lane?.Leader)
            .OrderByDescending(static one => one.Lane!.ChosenUpTo)
            .FirstOrDefault().Node ?? ""),
    ];
}

/// <summary>One replica at one moment.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Node">The silo that has its disk.</param>
/// <param name="IsWitness">Whether it only votes.</param>
/// <param name="IsReachable">Whether it answered in time.</param>
/// <param name="Status">Its answer; null if it did not answer.</param>
public sealed record ReplicaEntry(ReplicaId Id, string Node, bool IsWitness, bool IsReachable, ReplicaStatus? Status);

/// <summary>The status of a replica, as it tells it.</summary>
[GenerateSerializer, Immutable, Alias("csmr.ReplicaStatus")]
public sealed record ReplicaStatus
{
    /// <summary><c>forming</c>, <c>follower</c>, <c>pre-candidate</c>, <c>candidate</c>, <c>leader</c>, <c>learner</c>, <c>outcast</c>, <c>removed</c>, <c>starting</c>, <c>stopped</c> or <c>none</c> (no replica here).</summary>
    [Id(0)]
    public required string Role { get; init; }

    /// <summary>The node that leads, as far as the replica knows; null if it knows none.</summary>
    [Id(1)]
    public string? Leader { get; init; }

    /// <summary>Whether it leads and answers commands and reads.</summary>
    [Id(2)]
    public bool IsServing { get; init; }

    /// <summary>Whether its silo stops in a moment. A silo that wants to stop too must not count on it.</summary>
    [Id(25)]
    public bool IsLeaving { get; init; }

    /// <summary>Whether its log begins behind a snapshot that it does not have.</summary>
    [Id(47)]
    public bool HasLostSnapshot { get; init; }

    /// <summary>The slot of that snapshot; 0 for none, and from a server before 1.4.0.</summary>
    [Id(60)]
    public long LostSlot { get; init; }

    /// <summary>The ballot that it has promised: round and leader.</summary>
    [Id(3)]
    public string Promised { get; init; } = "";

    /// <summary>The last slot in its log.</summary>
    [Id(4)]
    public long LastSlot { get; init; }

    /// <summary>All slots up to here are known as chosen.</summary>
    [Id(5)]
    public long ChosenUpTo { get; init; }

    /// <summary>All slots up to here are applied; 0 at a witness.</summary>
    [Id(6)]
    public long AppliedUpTo { get; init; }

    /// <summary>On request: a digest of the state at <see cref="AppliedUpTo"/>, as 16 hexadecimal digits; equal slots have equal digests.</summary>
    [Id(7)]
    public string? Digest { get; init; }

    /// <summary>Why the replica has stopped for good; null if it runs.</summary>
    [Id(8)]
    public string? Stopped { get; init; }

    /// <summary>On request: the composite operations that are not exposed at this replica.</summary>
    [Id(9)]
    public PendingStatus? Pending { get; init; }

    /// <summary>The slot of its newest snapshot; 0 if it has none.</summary>
    [Id(10)]
    public long SnapshotSlot { get; init; }

    /// <summary>Bytes of its silo's journal that this replica still needs.</summary>
    [Id(11)]
    public long JournalBytes { get; init; }

    /// <summary>Its id; -1 if there is no replica.</summary>
    [Id(12)]
    public int Replica { get; init; } = -1;

    /// <summary>The number of the configuration that it knows.</summary>
    [Id(13)]
    public long Configuration { get; init; }

    /// <summary>The members by that configuration.</summary>
    [Id(14)]
    public IReadOnlyList<MemberEntry> Members { get; init; } = [];

    /// <summary>The group's time as it computes it, in milliseconds; 0 if it has heard of none.</summary>
    [Id(15)]
    public long TimeMs { get; init; }

    /// <summary>
    /// The nodes that a new group waits for. Before it serves, each of its nodes must have answered once. In order of their names; none for any other group.
    /// </summary>
    [Id(16)]
    public IReadOnlyList<string> AwaitedNodes { get; init; } = [];

    /// <summary>The size of its newest snapshot; 0 if it has none.</summary>
    [Id(17)]
    public long SnapshotBytes { get; init; }

    /// <summary>If its state is on disk: the size of the files of its tables. Null if it is in memory.</summary>
    [Id(46)]
    public long? TableBytes { get; init; }

    /// <summary>The size of its state at the newest snapshot or verification; 0 before the first one.</summary>
    public long StateBytes => Verification is { } last && last.Slot > SnapshotSlot ? last.Bytes : SnapshotBytes;

    /// <summary>The level at which its group works (<see cref="Levels"/>); 0 from a program that knows no levels.</summary>
    [Id(18)]
    public int Level { get; init; }

    /// <summary>The version of the group's state machine. If the machine is part of the platform, its version is the level.</summary>
    [Id(19)]
    public int MachineVersion { get; init; }

    /// <summary>The code that executes a user's machine here; null for built-in machines and at a witness.</summary>
    [Id(26)]
    public BuildStatus? Code { get; init; }

    /// <summary>The id that the next new member gets, by that configuration.</summary>
    [Id(27)]
    public int NextReplica { get; init; }

    /// <summary>Whether an operator has put the leadership on the node that has it.</summary>
    [Id(28)]
    public bool IsPinned { get; init; }

    /// <summary>The last verification that its server has taken part in; null if there was none since its start.</summary>
    [Id(29)]
    public VerificationEntry? Verification { get; init; }

    /// <summary>0 if it is awake. Else a number that stays the same until an idle replica of its silo wakes.</summary>
    [Id(30)]
    internal long IdleMark { get; init; }

    /// <summary>The lanes of its group, as far as it knows them; empty if the group has none.</summary>
    [Id(31)]
    public IReadOnlyList<LaneEntry> Lanes
    {
        get => field ?? [];
        init;
    }

    /// <summary>Whether a lane still has other members than <see cref="Members"/>.</summary>
    [Id(32)]
    internal bool IsChanging { get; init; }

    /// <summary>The call in which this replica hangs; null if it does not.</summary>
    [Id(33)]
    public LongCall? Hang { get; init; }

    /// <summary>The slow reads and hanging calls of all replicas, as far as it knows them; null if it takes no notice of them.</summary>
    [Id(34)]
    internal LongCall[]? LongCalls { get; init; }

    /// <summary>At a leader: the oldest atomic call that holds keys, if it has waited too long; else null.</summary>
    [Id(40)]
    public PendingEntry? Stuck { get; init; }

    /// <summary>Whether its server remembers that the group has served, with or without a replica there.</summary>
    [Id(41)]
    internal bool WasFormed { get; init; }

    /// <summary>The number of the group's last reset that its server has taken part in; 0 for none.</summary>
    [Id(42)]
    internal long LastReset { get; init; }

    /// <summary>Whether it leads, but does not serve before the reset of its group is finished.</summary>
    [Id(43)]
    internal bool AwaitsReset { get; init; }

    /// <summary>Why the group takes no new data, as far as this replica knows; null if it has room.</summary>
    [Id(45)]
    internal Shortage? Shortage { get; init; }

    /// <summary>About the size of its largest value or entity.</summary>
    [Id(48)]
    internal long LargestRow { get; init; }

    /// <summary>Its <see cref="Suspicion"/>; null if the group's replicas have never differed.</summary>
    [Id(44)]
    internal byte[]? PackedSuspicion { get; init; }

    /// <summary>Why the group refuses new data, and what to do; null if it has room.</summary>
    public string? WhyFull => Shortage?.Reason;

    /// <summary>What it may pass on, by the verdicts that it knows.</summary>
    public Trust Trust => Suspicion.GetTrust(new ReplicaId(Replica));

    internal Suspicion Suspicion => PackedSuspicion is null ? Suspicion.None : Suspicion.Unpack(PackedSuspicion);

    /// <summary>Whether it knows that a replica of its group hangs.</summary>
    internal bool KnowsHang => LongCalls is { } calls && Array.Exists(calls, static call => call.IsHanging);
}

/// <summary>A lane of a group.</summary>
/// <param name="Leader">The node that leads it; null if none is known.</param>
/// <param name="ChosenUpTo">All its slots up to here are known as chosen.</param>
[GenerateSerializer, Immutable, Alias("csmr.LaneEntry")]
public sealed record LaneEntry([property: Id(0)] string? Leader, [property: Id(1)] long ChosenUpTo);

/// <summary>A past verification of a group.</summary>
/// <param name="Suspects">The ids of the replicas that have differed, and that no verification has found right since.</param>
/// <param name="Slot">The slot at which this replica's state was measured; 0 if it was not.</param>
/// <param name="Bytes">The size of that state.</param>
[GenerateSerializer, Immutable, Alias("csmr.VerificationEntry")]
public sealed record VerificationEntry(
    [property: Id(0)] TimeSpan Age, [property: Id(4)] int[] Suspects, [property: Id(2)] long Slot, [property: Id(3)] long Bytes)
{
    /// <summary>Whether a replica may be wrong.</summary>
    public bool Differs => Suspects is [_, ..];
}

/// <summary>A member of a group.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Node">The silo that has its disk.</param>
/// <param name="IsWitness">Whether it only votes.</param>
/// <param name="IsLearner">Whether it does not vote yet.</param>
[GenerateSerializer, Immutable, Alias("csmr.MemberEntry")]
public sealed record MemberEntry([property: Id(0)] int Id, [property: Id(1)] string Node, [property: Id(2)] bool IsWitness, [property: Id(3)] bool IsLearner);

/// <summary>Composite operations that a group has in its order, and that clients may not observe yet.</summary>
[GenerateSerializer, Immutable, Alias("csmr.PendingStatus")]
public sealed record PendingStatus
{
    /// <summary>How many there are.</summary>
    [Id(0)]
    public required int Count { get; init; }

    /// <summary>For how long the oldest one is known, by the group's time; 0 if there is none.</summary>
    [Id(1)]
    public required long OldestAgeMs { get; init; }

    /// <summary>The oldest ones.</summary>
    [Id(2)]
    public required IReadOnlyList<PendingEntry> Calls { get; init; }

    /// <summary>The keys that were moved from or to the group, as far as it knows, with their current groups.</summary>
    [Id(3)]
    public IReadOnlyList<MovedEntry> Moved { get; init; } = [];
}

/// <summary>Keys that were moved.</summary>
/// <param name="Home">The group that the composition leads them to.</param>
/// <param name="From">The first key.</param>
/// <param name="To">The end; null for an open one.</param>
/// <param name="Group">The group that has them.</param>
/// <param name="Moves">How often they were moved.</param>
[GenerateSerializer, Immutable, Alias("csmr.MovedEntry")]
public sealed record MovedEntry(
    [property: Id(0)] string Home, [property: Id(1)] string From, [property: Id(2)] string? To, [property: Id(3)] string Group, [property: Id(4)] long Moves);

/// <summary>A composite operation that clients may not observe yet.</summary>
[GenerateSerializer, Immutable, Alias("csmr.PendingEntry")]
public sealed record PendingEntry
{
    /// <summary>The call's request id.</summary>
    [Id(0)]
    public required string RequestId { get; init; }

    /// <summary>Its groups.</summary>
    [Id(1)]
    public required IReadOnlyList<string> Groups { get; init; }

    /// <summary><c>proposed</c> (a group has not voted yet), <c>ordered</c> or <c>executed</c> (here).</summary>
    [Id(2)]
    public required string State { get; init; }

    /// <summary>The operations of its steps.</summary>
    [Id(3)]
    public string? Operation { get; init; }

    /// <summary>How long the group has known it, in milliseconds.</summary>
    [Id(4)]
    public long AgeMs { get; init; }

    /// <summary>The group whose message it needs, or a call in front of it does.</summary>
    [Id(5)]
    public string? WaitsFor { get; init; }

    /// <summary>That message: <c>proposal</c>, <c>turn</c>, <c>vote</c>, <c>result</c> or <c>reset</c>.</summary>
    [Id(6)]
    public string? Lacks { get; init; }
}
