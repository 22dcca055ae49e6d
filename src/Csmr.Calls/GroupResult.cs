using Csmr.Composition.Plans;
using Csmr.Replication.Machine;

namespace Csmr.Calls;

/// <summary>What became of a request to a group.</summary>
internal enum GroupResultKind : byte
{
    /// <summary>The group answered. The outcome may be a refusal.</summary>
    Answered = 0,

    /// <summary>The group has not executed the request, and will not.</summary>
    NotExecuted = 1,

    /// <summary>The request was sent, and no replica said what became of it. The group may execute it yet.</summary>
    Unknown = 2,
}

/// <summary>Why a group has not executed a request.</summary>
internal enum NotExecutedReason : byte
{
    /// <summary>It has.</summary>
    None = 0,

    /// <summary>No leader took the request in time.</summary>
    Unavailable,

    /// <summary>More requests wait for the group than this gateway or its leader takes.</summary>
    Overloaded,

    /// <summary>The group holds as many results and pending operations as it may.</summary>
    Full,

    /// <summary>The request's keys are about to be moved to another group. The same request may be sent again.</summary>
    KeysMoving,

    /// <summary>Another group has the request's keys. This gateway has learned which one.</summary>
    KeysMoved,

    /// <summary>A read meets pending atomic operations. It has to be sent as a command.</summary>
    NeedsOrder,

    /// <summary>The request is older than its result would be kept. An earlier request with its id may have been executed.</summary>
    Expired,

    /// <summary>The group has answered the request before, and that answer does not hold any more.</summary>
    Superseded,

    /// <summary>The request's id belongs to another request.</summary>
    IdReused,

    /// <summary>The request would have to wait for <see cref="GroupResult.WaitsFor"/>.</summary>
    Blocked,

    /// <summary>The group's replicas differ, and the request could bring a wrong value to another place.</summary>
    Undecided,

    /// <summary>The request's messages have no room in their sender's outbox.</summary>
    OutboxFull,
}

/// <summary>What a caller learns of one request to one group.</summary>
/// <param name="Kind">What became of it.</param>
internal readonly record struct GroupResult(GroupResultKind Kind)
{
    /// <summary>Why the request was not executed. It stays if an earlier try of the request may have been, and the kind is unknown.</summary>
    public NotExecutedReason Reason { get; init; }

    /// <summary>The outcome; null if the group did not answer.</summary>
    public Outcome? Outcome { get; init; }

    /// <summary>The slot of the execution; for a read, the last slot that it saw.</summary>
    public Slot Slot { get; init; }

    /// <summary>Whether an earlier request with the same id was executed, and this is its result.</summary>
    public bool IsReplayed { get; init; }

    /// <summary>Whether the request went through the group's log.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>Where the request was sent: the group, and the key's location if the key was moved.</summary>
    public KeyLocation Location { get; init; }

    /// <summary>Whether this is what a group keeps of a request that it executed before the keys were moved.</summary>
    public bool IsKept { get; init; }

    /// <summary>For a read that may see an older state: how old the state was at most, in milliseconds.</summary>
    public long AgeMs { get; init; }

    /// <summary>For a group of an atomic call: the timestamp of its answer; else 0.</summary>
    public long AnsweredAt { get; init; }

    /// <summary>If the request has expired: the group's time, in milliseconds.</summary>
    public long ExpiredAtMs { get; init; }

    /// <summary>Why no leader took the request, for people; null or empty if there was no time to send it.</summary>
    public string? Trouble { get; init; }

    /// <summary>If the request is blocked: the group that does not answer. Then <see cref="Trouble"/> is about that group.</summary>
    public GroupId WaitsFor { get; init; }

    /// <summary>Whether the group has said that the request waits in its order. Then it is not the reason for a late answer.</summary>
    public bool HasArrived { get; init; }

    /// <summary>The plan of this silo does not have the group.</summary>
    public static GroupResult OfUnknownGroup { get; } = NotExecuted(NotExecutedReason.Unavailable) with
    {
        Trouble = "Keys were moved to it, and the manifest of this server does not have it: restart the server with the manifest of the others.",
    };

    /// <summary>A request that was not executed.</summary>
    public static GroupResult NotExecuted(NotExecutedReason reason) => new(GroupResultKind.NotExecuted) { Reason = reason };

    /// <summary>The result that a replica's reply means.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="timeMs">The group's time, which counts if the request has expired.</param>
    public static GroupResult Of(in CommandReply reply, long timeMs = 0) => reply.Kind switch
    {
        CommandReplyKind.Executed or CommandReplyKind.Replayed => new GroupResult(GroupResultKind.Answered)
        {
            Outcome = reply.Outcome,
            Slot = reply.Slot,
            IsReplayed = reply.Kind == CommandReplyKind.Replayed,
        },
        CommandReplyKind.Expired => NotExecuted(NotExecutedReason.Expired) with { ExpiredAtMs = timeMs },
        CommandReplyKind.Superseded => NotExecuted(NotExecutedReason.Superseded),
        CommandReplyKind.IdReused => NotExecuted(NotExecutedReason.IdReused),
        CommandReplyKind.SessionsFull => NotExecuted(NotExecutedReason.Full),
        CommandReplyKind.OutboxFull => NotExecuted(NotExecutedReason.OutboxFull),
        CommandReplyKind.MustBeOrdered => NotExecuted(NotExecutedReason.NeedsOrder),
        CommandReplyKind.Moved => NotExecuted(reply.Moved is null ? NotExecutedReason.KeysMoving : NotExecutedReason.KeysMoved),
        CommandReplyKind.Blocked => NotExecuted(NotExecutedReason.Blocked) with { WaitsFor = reply.WaitsFor },
        _ => new GroupResult(GroupResultKind.Unknown),
    };

    /// <summary>Finds the result that says best why an atomic request has no answer.</summary>
    public static GroupResult FindCause(IEnumerable<GroupResult> results) => results.MaxBy(static result => (
        result.Outcome is not { IsDone: true },
        result.Reason == NotExecutedReason.Blocked,
        !string.IsNullOrEmpty(result.Trouble),
        !result.HasArrived));

    /// <summary>The result of the last try of a request, made the result of the whole request.</summary>
    /// <param name="mayHaveRun">Whether an earlier try may have been executed.</param>
    /// <returns>The result. If an earlier try may have been executed, no refusal of a later one takes that back, and a replayed result may be this request's own.</returns>
    public GroupResult AfterTries(bool mayHaveRun) => !mayHaveRun ? this
        : Kind == GroupResultKind.Answered ? this with { IsReplayed = false }
        : Reason == NotExecutedReason.IdReused ? this
        : this with { Kind = GroupResultKind.Unknown };
}
