using Csmr.Machines;

namespace Csmr.Replication.Machine;

/// <summary>
/// A command that a gateway sends through the log: the request's id, its expiry and the invocation. Several commands
/// are packed into one proposal by <see cref="CommandBatch"/>.
/// </summary>
/// <param name="Id">The request's identity at this group, the same in every try.</param>
/// <param name="ExpiresAtMs">The entry time from which on it must not be executed. Its result is kept at least until then.</param>
/// <param name="AcknowledgedBelow">The caller has the results of all its session's requests below this sequence.</param>
/// <param name="IsCallerSession">Whether the session is one of a client's own (known to the state machine), not a gateway's or a key's.</param>
/// <param name="Invocation">The packed invocation (see <see cref="Csmr.Invocation.Write"/>), or <see cref="Multicast.MulticastCall"/>.</param>
/// <param name="IsComposite">Whether it is a composite operation, executed at several groups or in several steps, atomically.</param>
public readonly record struct Command(
    RequestId Id,
    long ExpiresAtMs,
    long AcknowledgedBelow,
    bool IsCallerSession,
    ReadOnlyMemory<byte> Invocation,
    bool IsComposite = false)
{
    private const byte CallerSessionFlag = 1;
    private const byte CompositeFlag = 2;
    private const byte ClockFlag = 4;
    private const byte TentativeFlag = 8;
    private const int GiveUpShift = 4;
    private const byte TraceFlag = 64;
    private const byte NoGrowthFlag = 128;

    /// <summary>
    /// For a composite operation: the logical clock that all its groups should propose, in microseconds of their time; 0 for none. It is not part of the request,
    /// and may differ between tries.
    /// </summary>
    public long SuggestedClock { get; init; }

    /// <summary>
    /// For a composite operation with a suggested clock: whether its groups may execute steps before its timestamp is final (M7). All of them have the level
    /// <see cref="Replay.ExecutesTentatively"/>. It is not part of the request, and may differ between tries.
    /// </summary>
    public bool AllowsTentative { get; init; }

    /// <summary>For a composite operation whose groups all have <see cref="Replay.GivesCallsUp"/>. It may differ between tries.</summary>
    public GiveUpRule GiveUp { get; init; }

    /// <summary>The call's <c>traceparent</c>, or null. It is not part of the request, and may differ between tries.</summary>
    public string? Trace { get; init; }

    /// <summary>FS1: whether an entity refuses the call if it would add data. It is not part of the request, and may differ between tries.</summary>
    public bool MustNotGrow { get; init; }

    /// <summary>The fingerprint of the request. It is the same in every try, wherever the keys are.</summary>
    internal ulong Request =>
        IsComposite ? Multicast.MulticastCall.GetRequestFingerprint(Invocation.Span) : SessionTable.Fingerprint(Content);

    /// <summary>The original group of its key; null if that was never moved, and for a composite operation.</summary>
    internal GroupId? OriginalGroup => !IsComposite && Keys.MovedKeyCall.TryRead(Invocation, out var moved) ? moved.OriginalGroup : null;

    // The request without the data that gateways add.
    private ReadOnlySpan<byte> Content => IsComposite ? Multicast.MulticastCall.GetContent(Invocation.Span)
        : ReservedNames.FindKind(Invocation.Span) == CallKind.Method ? Keys.MethodCall.SkipEpochs(ReservedNames.GetBody(Invocation)).Span
        : Keys.MovedKeyCall.Unwrap(Invocation).Span;

    /// <summary>
    /// Computes the fingerprint that is kept at a level. From <see cref="Replay.MembersInAnyOrder"/> on, its upper half is the same whatever the order of members, and its lower half as before: gateways
    /// tell that of calls whose keys were moved, and results are kept with it from before the raise.
    /// </summary>
    internal ulong GetFingerprint(int level)
    {
        if (IsComposite && Multicast.MulticastCall.FindSplit(Invocation) is { } split)
        {
            return split.Fingerprint;
        }

        // Without an idempotency key or a client session, only the gateway repeats a request, with the same bytes.
        var ignoresOrder = level >= Replay.MembersInAnyOrder && (IsCallerSession || Id.Sequence == 1);
        return ignoresOrder && OrderIndependentHash.TryMake(Content, out var contentHash) ? (uint)Request | (contentHash & ~(ulong)uint.MaxValue) : Request;
    }

    /// <summary>Hashes packed values, whatever the order of the members of their objects.</summary>
    public static ulong HashInAnyOrder(ReadOnlySpan<byte> packed)
    {
        OrderIndependentHash.TryMake(packed, out var hash);
        return hash;
    }

    /// <summary>Whether two fingerprints belong to one request. They only reveal callers' mistakes, so one equal half is enough.</summary>
    internal static bool AreSame(ulong one, ulong other, int level) =>
        one == other || (level >= Replay.MembersInAnyOrder && ((uint)one == (uint)other || one >> 32 == other >> 32));

    public void Write(WireWriter writer)
    {
        Id.Write(writer);
        writer.VarInt(ExpiresAtMs);
        writer.VarUInt((ulong)AcknowledgedBelow);
        writer.Byte((byte)((IsCallerSession ? CallerSessionFlag : 0) | (IsComposite ? CompositeFlag : 0)
            | (SuggestedClock > 0 ? ClockFlag : 0) | (AllowsTentative ? TentativeFlag : 0) | ((int)GiveUp << GiveUpShift)
            | (Trace is null ? 0 : TraceFlag) | (MustNotGrow ? NoGrowthFlag : 0)));
        if (SuggestedClock > 0)
        {
            writer.VarUInt((ulong)SuggestedClock);
        }

        writer.Bytes(Invocation.Span);
        if (Trace is not null)
        {
            writer.String(Trace);
        }
    }

    /// <summary>V2: whether each release of a level can read the command.</summary>
    internal bool IsKnownAt(int level) =>
        (GiveUp == GiveUpRule.Never || level >= Replay.GivesCallsUp) && (Trace is null || level >= Replay.KeepsTraces)
        && (GiveUp != GiveUpRule.UntilBegun || level >= Replay.BoundsDeliveries) && (!MustNotGrow || level >= Replay.ForbidsGrowth);

    /// <summary>Reads the output of <see cref="Write"/>; the invocation is a slice of the bytes.</summary>
    /// <exception cref="WireFormatException">The bytes are no command.</exception>
    public static Command Read(ref WireReader reader)
    {
        var id = RequestId.Read(ref reader);
        var (expiresAtMs, acknowledgedBelow, flags) = (reader.VarInt(), reader.Number(), reader.Byte());
        var giveUp = (GiveUpRule)((flags & ~(TraceFlag | NoGrowthFlag)) >> GiveUpShift);
        if (giveUp > ((flags & CompositeFlag) != 0 ? GiveUpRule.UntilBegun : GiveUpRule.Never))
        {
            throw new WireFormatException($"unknown flags {flags} of a command");
        }

        var suggestedClock = (flags & ClockFlag) != 0 ? reader.Number() : 0;
        if (suggestedClock == 0 && (flags & ClockFlag) != 0)
        {
            throw new WireFormatException("a command suggests no clock, and says that it does");
        }

        if ((flags & TentativeFlag) != 0 && (suggestedClock == 0 || (flags & CompositeFlag) == 0))
        {
            throw new WireFormatException("a command allows a tentative execution, and is no composite operation with a suggested clock");
        }

        return new Command(id, expiresAtMs, acknowledgedBelow, (flags & CallerSessionFlag) != 0, reader.Bytes(), (flags & CompositeFlag) != 0)
        {
            SuggestedClock = suggestedClock,
            AllowsTentative = (flags & TentativeFlag) != 0,
            GiveUp = giveUp,
            Trace = (flags & TraceFlag) != 0 ? reader.String() : null,
            MustNotGrow = (flags & NoGrowthFlag) != 0,
        };
    }
}

/// <summary>When a group may give up a composite operation that waits too long.</summary>
public enum GiveUpRule : byte
{
    /// <summary>One of its groups is below <see cref="Replay.GivesCallsUp"/>.</summary>
    Never = 0,

    /// <summary>It writes. A group may give it up until the other groups can rely on its part (M10).</summary>
    UntilPromised = 1,

    /// <summary>It writes in no group. Its results count only if all groups confirm them afterwards (M9).</summary>
    Always = 2,

    /// <summary>
    /// It is a delivery of messages. A group may give it up until it has executed a step, and then all its steps fail. That is safe because
    /// each step that writes needs a result of the other group (MS10).
    /// </summary>
    UntilBegun = 3,
}

/// <summary>What follows from a <see cref="GiveUpRule"/>.</summary>
public static class GiveUpRuleExtensions
{
    /// <summary>M9: whether a group gives a call up by itself, and remembers that. Then each try needs a new id.</summary>
    public static bool IsRemembered(this GiveUpRule rule) => rule is GiveUpRule.Always or GiveUpRule.UntilBegun;
}

/// <summary>The kind of a group's answer to a command or read.</summary>
public enum CommandReplyKind : byte
{
    /// <summary>Executed now, with an outcome.</summary>
    Executed = 0,

    /// <summary>Executed by an earlier try, with the outcome of that try.</summary>
    Replayed = 1,

    /// <summary>The request has expired, or its expiry is too far ahead. It is not executed now. An earlier try may have been executed.</summary>
    Expired = 2,

    /// <summary>The session has already acknowledged the answer. Not executed now.</summary>
    Superseded = 3,

    /// <summary>The same id was used for another request. Not executed.</summary>
    IdReused = 4,

    /// <summary>The session table is full, or too many composite operations are pending. Not executed.</summary>
    SessionsFull = 5,

    /// <summary>Ordered and not answered yet: it waits for other operations, or its answer is held back until they are exposed.</summary>
    Waiting = 6,

    /// <summary>The read conflicts with pending composite operations. It has to be sent as a command.</summary>
    MustBeOrdered = 7,

    /// <summary>
    /// For a status query: the group knows nothing of the request. For a command or a read: the message had no room for the answer.
    /// The request has to be sent again.
    /// </summary>
    SendAgain = 8,

    /// <summary>
    /// Another group has the key, or the key was moved since the caller learned its location: <see cref="CommandReply.Moved"/> has the location, and this try will never be executed.
    /// If it is null, the key is about to be moved, and the same try has to be sent again soon. Not executed.
    /// </summary>
    Moved = 9,

    /// <summary>
    /// The group has executed its steps of a composite operation, and rolls them back if another group proposes a different timestamp. The answer counts if all
    /// groups of the operation answer in this way with the same clock (<see cref="Multicast.TentativeAnswers"/>). Else the operation is <see cref="Waiting"/>.
    /// </summary>
    Tentative = 10,

    /// <summary>The request would have to wait for <see cref="CommandReply.WaitsFor"/>. This try is executed in no group.</summary>
    Blocked = 11,

    /// <summary>The command's messages have no room, or it must not add data. It has changed nothing and is not remembered, so it can be sent again.</summary>
    OutboxFull = 12,

    /// <summary>Earlier commands of its batch have used up the batch's memory (FS4). This try is not executed: send it again.</summary>
    Deferred = 13,
}

/// <summary>A group's answer to one command or read.</summary>
/// <param name="Slot">The slot of the first execution; for a read, the last applied slot.</param>
/// <param name="Outcome">The outcome, for <see cref="CommandReplyKind.Executed"/>, <see cref="CommandReplyKind.Replayed"/> and <see cref="CommandReplyKind.Tentative"/>.</param>
public readonly record struct CommandReply(CommandReplyKind Kind, Slot Slot, Outcome? Outcome)
{
    /// <summary>The location of the keys, for <see cref="CommandReplyKind.Moved"/>; null if they are about to be moved.</summary>
    public Keys.MovedKeys? Moved { get; init; }

    /// <summary>The clock that the group has proposed, for <see cref="CommandReplyKind.Tentative"/>.</summary>
    public long Clock { get; init; }

    /// <summary>The group that does not answer, for <see cref="CommandReplyKind.Blocked"/>.</summary>
    public GroupId WaitsFor { get; init; }

    /// <summary>Whether the request was not executed and is not remembered, so a later try may be executed.</summary>
    public bool IsTemporary =>
        Kind is CommandReplyKind.Moved or CommandReplyKind.Blocked or CommandReplyKind.OutboxFull or CommandReplyKind.Deferred;

    /// <summary>The reply to a request that would have to wait for a group.</summary>
    public static CommandReply Blocked(GroupId waitsFor) => Of(CommandReplyKind.Blocked) with { WaitsFor = waitsFor };

    /// <summary>A reply without an outcome.</summary>
    public static CommandReply Of(CommandReplyKind kind) => new(kind, Slot.None, null);
}
