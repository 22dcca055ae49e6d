using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Orleans.Concurrency;

namespace Csmr.Grains.Groups;

/// <summary>
/// One replica of a group as the other silos see it: acceptor, learner and maybe leader. Its key is <c>silo/group</c>
/// (<see cref="ReplicaKey"/>). For silos only.
/// </summary>
[Alias("csmr.IPaxosLogGrain"), GrainInterfaceType("Csmr.Grains.Replicas.IPaxosLogGrain")]
internal interface IPaxosLogGrain : IGrainWithStringKey
{
    /// <summary>Proposes a packed batch of commands, if this replica leads.</summary>
    /// <param name="batch">The batch; see <see cref="Replication.Machine.CommandBatch"/>.</param>
    /// <returns>The packed replies, or why there are none.</returns>
    [Alias("Propose"), ResponseTimeout("00:00:10")]
    Task<GroupReply> ProposeAsync([Immutable] byte[] batch);

    /// <summary>Answers a packed batch of reads, linearizably, if this replica leads.</summary>
    /// <returns>The packed replies, or why there are none.</returns>
    [Alias("Read"), ResponseTimeout("00:00:10")]
    Task<GroupReply> ReadAsync([Immutable] byte[] batch);

    /// <summary>Answers a packed batch of reads from the state that this replica has, whether it leads or not.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="ageMsMax">How old the state may be, in milliseconds.</param>
    /// <returns>The packed replies, or why there are none.</returns>
    [Alias("ReadStale"), ResponseTimeout("00:00:10")]
    Task<GroupReply> ReadStaleAsync([Immutable] byte[] batch, int ageMsMax);

    /// <summary>Tells the state of requests that were answered <see cref="Replication.Machine.CommandReplyKind.Waiting"/>.</summary>
    /// <param name="ids">Their packed ids; see <see cref="Replication.Machine.CommandBatch.PackIds"/>.</param>
    /// <returns>The packed replies, as soon as one of them is not "waiting"; or why there are none.</returns>
    [Alias("Await"), ResponseTimeout("00:00:10")]
    Task<GroupReply> AwaitAsync([Immutable] byte[] ids);

    /// <summary>Answers when a client has written state that a call has touched: soon after the write, sometimes too early, and now and then not at all.</summary>
    /// <param name="watch">The call and its slot; see <see cref="WatchRequest.Pack"/>.</param>
    /// <returns>An answer without replies; or why there is none.</returns>
    [Alias("Watch"), ResponseTimeout("00:00:15")]
    Task<GroupReply> WatchAsync([Immutable] byte[] watch);

    /// <summary>
    /// Like <see cref="WatchAsync"/>, for a caller that wants to change that state, as others may. Only the caller that has waited longest hears of a write. The others hear of later
    /// ones, and check now and then.
    /// </summary>
    /// <param name="watch">The call and its slot; see <see cref="WatchRequest.Pack"/>.</param>
    /// <param name="waitedMs">For how long the caller has waited, in milliseconds.</param>
    /// <param name="gone">Cancelled when the caller does not wait any more. Then the next caller hears of the next write.</param>
    /// <returns>An answer without replies; or why there is none.</returns>
    [Alias("AwaitTurn"), ResponseTimeout("00:00:15")]
    Task<GroupReply> AwaitTurnAsync([Immutable] byte[] watch, long waitedMs, CancellationToken gone);

    /// <summary>Takes a message of another replica of the group. Messages may be lost, doubled, reordered and late.</summary>
    /// <param name="from">The sender's ordinal.</param>
    /// <param name="node">The sender's node. The receiver answers there, also before it knows the configuration that names the sender.</param>
    /// <param name="message">The packed message.</param>
    /// <returns>Completes at once.</returns>
    [Alias("Deliver"), OneWay]
    Task DeliverAsync(int from, string node, [Immutable] byte[] message);

    /// <summary>Wakes the replica if it is idle.</summary>
    /// <returns>Completes at once.</returns>
    [Alias("Wake"), OneWay]
    Task WakeAsync() => Task.CompletedTask;

    /// <summary>Takes all long calls of another replica.</summary>
    /// <param name="node">The node of that replica.</param>
    [Alias("NoteLongCalls"), ResponseTimeout("00:00:03")]
    Task NoteLongCallsAsync(string node, [Immutable] LongCall[] calls) => Task.CompletedTask;

    /// <summary>Tells the replica's status.</summary>
    /// <param name="withDigest">Whether to compute a digest of the state, which costs as much as a snapshot.</param>
    [Alias("Status"), ResponseTimeout("00:00:10")]
    Task<ReplicaStatus> StatusAsync(bool withDigest);

    /// <summary>Lists the keys that were moved from or to the group. It computes no digest.</summary>
    /// <returns>The ranges, as far as the replica knows them.</returns>
    [Alias("ListMoved"), ResponseTimeout("00:00:03")]
    Task<MovedEntry[]> ListMovedAsync() => Task.FromResult<MovedEntry[]>([]);

    /// <summary>Gives the leadership to another replica, if this one leads.</summary>
    /// <param name="to">The node whose replica is to lead; null for any.</param>
    /// <returns>Completes when it does not lead any more, or after a short while: false if it certainly goes on leading, because no replica was asked to take over.</returns>
    [Alias("HandOver"), ResponseTimeout("00:00:10")]
    Task<bool> HandOverAsync(string? to);

    /// <summary>Pins the leadership to a node, because an operator has chosen it: the leader does not give it to the node that leads most other groups. The leader tells the other replicas.</summary>
    /// <param name="leader">The node that leads.</param>
    /// <returns>Completes at once.</returns>
    [Alias("Stay"), OneWay]
    Task PinLeaderAsync(string leader);

    /// <summary>Another replica tells of its shortage, each second while it lasts.</summary>
    /// <param name="node">Its node.</param>
    /// <param name="memory">That of its memory or its state; null if there is none.</param>
    /// <param name="disk">That of its disk; null if there is none.</param>
    /// <returns>Completes at once.</returns>
    [Alias("Shortage"), OneWay]
    Task NoteShortageAsync(string node, Shortage? memory, Shortage? disk);

    /// <summary>Starts a replica here, which joins the group as a learner.</summary>
    /// <param name="id">Its id, which no replica had before.</param>
    /// <param name="isWitness">Whether it is to be a witness.</param>
    /// <param name="ticket">The configuration that it begins with; see <see cref="Replication.Paxos.JoinTicket"/>.</param>
    /// <param name="lastReset">The number of the group's last reset; 0 for none, and from an older program.</param>
    /// <returns>Why it cannot; null if the replica is there, durably.</returns>
    [Alias("Join"), ResponseTimeout("00:00:10")]
    Task<string?> JoinAsync(int id, bool isWitness, [Immutable] byte[] ticket, long lastReset);

    /// <summary>Deletes all data of the group at this node, for a reset.</summary>
    /// <returns>Why it cannot; null if the data are gone.</returns>
    [Alias("Empty"), ResponseTimeout("00:01:00")]
    Task<string?> EmptyAsync(long reset) => throw new NotSupportedException();

    /// <summary>Starts the planned replica of this node, after a reset has emptied all nodes.</summary>
    [Alias("FormAnew"), ResponseTimeout("00:00:30")]
    Task FormAnewAsync(long reset) => throw new NotSupportedException();

    /// <summary>Changes the members of the group, if this replica leads.</summary>
    [Alias("Change"), ResponseTimeout("00:00:30")]
    Task<ChangeReply> ChangeAsync(MemberChange change);

    /// <summary>Reads a part of a cut of the state (R1). Each executing replica has it.</summary>
    /// <param name="id">The id of the cut.</param>
    /// <param name="part">The part's number, from 0.</param>
    /// <returns>The part, the same at every replica.</returns>
    [Alias("ReadCut"), ResponseTimeout("00:01:00")]
    Task<CutPart> ReadCutAsync(string id, long part);

    /// <summary>Computes a digest of a cut of the state. It is equal at all replicas. Asked only if all silos know levels.</summary>
    /// <param name="id">The id of the cut.</param>
    /// <returns>The digest; null if this replica has not executed the cut, or has dropped it.</returns>
    [Alias("DigestCut"), ResponseTimeout("1.00:00:00")]
    Task<string?> DigestCutAsync(string id);

    /// <summary>A cut is still needed, or not any more.</summary>
    /// <param name="id">The id of the cut.</param>
    /// <param name="isWanted">Whether it is needed.</param>
    /// <returns>Completes at once.</returns>
    [Alias("HoldCut"), OneWay]
    Task HoldCutAsync(string id, bool isWanted);
}

/// <summary>A part of a cut.</summary>
/// <param name="IsKnown">Whether this replica has the cut.</param>
/// <param name="Bytes">The part; null after the last one.</param>
[GenerateSerializer, Immutable, Alias("csmr.CutPart")]
internal sealed record CutPart([property: Id(0)] bool IsKnown, [property: Id(1)] byte[]? Bytes);

/// <summary>How a replica answers a batch.</summary>
[Alias("Csmr.Grains.Replicas.GroupReplyKind")]
internal enum GroupReplyKind : byte
{
    /// <summary>Every command or read of the batch has its reply.</summary>
    Answered = 0,

    /// <summary>This replica does not lead, or has stopped. It proposed nothing.</summary>
    NotLeader = 1,

    /// <summary>Too much is waiting. The replica proposed nothing.</summary>
    Overloaded = 2,

    /// <summary>The leadership ended after the batch was proposed. The batch may be chosen yet.</summary>
    LeadershipLost = 3,

    /// <summary>The replica's state is too old, or of unknown age. It read nothing.</summary>
    TooOld = 4,
}

/// <summary>A replica's answer to a batch.</summary>
/// <param name="Kind">The kind of the answer.</param>
/// <param name="Replies">The packed replies, if answered.</param>
/// <param name="Leader">The node that leads as far as the replica knows, if the replica itself does not.</param>
/// <param name="TimeMs">The group's time at the last executed entry, if answered.</param>
/// <param name="AgeMs">For a read that need not be answered by the leader: the age of the state. Every write that was answered before then is in it.</param>
[GenerateSerializer, Immutable, Alias("csmr.GroupReply")]
internal sealed record GroupReply(
    [property: Id(0)] GroupReplyKind Kind,
    [property: Id(1)] byte[] Replies,
    [property: Id(2)] string? Leader = null,
    [property: Id(3)] long TimeMs = 0,
    [property: Id(5)] long AgeMs = 0) // Servers of 1.3.0 send a member 4.
{
    /// <summary>With an answer: why the group takes no new data; null if it has room.</summary>
    [Id(6)]
    public Shortage? Shortage { get; init; }

    /// <summary>With an answer: about the size of the group's largest value or entity.</summary>
    [Id(7)]
    public long LargestRow { get; init; }

    /// <summary>Too much is waiting.</summary>
    public static GroupReply Overloaded { get; } = new(GroupReplyKind.Overloaded, []);

    /// <summary>The batch may be chosen yet.</summary>
    public static GroupReply LeadershipLost { get; } = new(GroupReplyKind.LeadershipLost, []);

    /// <summary>The state is too old.</summary>
    public static GroupReply TooOld { get; } = new(GroupReplyKind.TooOld, []);

    /// <summary>Every command has its reply.</summary>
    /// <param name="replies">The packed replies.</param>
    /// <param name="timeMs">The group's time.</param>
    public static GroupReply Answered(byte[] replies, long timeMs) => new(GroupReplyKind.Answered, replies, TimeMs: timeMs);

    /// <summary>This replica does not lead.</summary>
    /// <param name="leader">The node that leads, if known.</param>
    public static GroupReply NotLeader(string? leader) => new(GroupReplyKind.NotLeader, [], leader);
}
