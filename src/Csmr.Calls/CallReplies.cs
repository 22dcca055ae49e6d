using Csmr.Client;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Machines.Messages;

namespace Csmr.Calls;

/// <summary>Makes the answers to calls: status, certainty and a sentence that says what to do. Only this type judges results.</summary>
internal static class CallReplies
{
    /// <summary>The code of a repetition whose first answer does not hold any more.</summary>
    public const string Superseded = "superseded";

    private const int RetrySoonMs = 200;
    private const int RetryLaterMs = 1_000;

    public static CallReply UnknownOperation(Plan plan, string? service, string operation)
    {
        var (code, message) = UnknownOperations.Explain(plan, service, operation);
        return NotDone(CallStatus.UnknownOperation, code, message);
    }

    public static CallReply RemovedOperation(string operation, string reason) =>
        NotDone(CallStatus.RemovedOperation, "removed-operation", $"Operation '{operation}' was removed: {reason}");

    public static CallReply NotEnabled(string operation, string need) => NotDone(
        CallStatus.UnknownOperation,
        "not-enabled",
        $"'{operation}', or an argument that is given, is not enabled yet: it needs {need}, "
        + "which the cluster reaches when its upgrade is finished (csmr upgrade status).");

    public static CallReply NotInBuild(string operation, GroupId group, string? build, string? obstacle) => NotDone(
        CallStatus.UnknownOperation,
        NamedCalls.NotEnabled,
        $"Group '{group}' {(build is null ? "has no build yet" : $"runs build {build}, which lacks '{operation}' in this form")}"
        + $"{(obstacle is null ? "" : $": {obstacle}")}. Call again when all servers run one build (csmr upgrade status).");

    public static CallReply StorageFull(string reason) =>
        Overloaded($"{reason} This try was not executed.", RetryLaterMs) with { Code = "storage-full" };

    public static CallReply InvalidArgument(string code, string? argument, string message) =>
        NotDone(CallStatus.InvalidArgument, code, message) with { Argument = argument };

    public static CallReply UpdateWithAge(string operation) => InvalidArgument(
        "max-age",
        "max-age",
        $"'{operation}' changes state. Only operations that read may be answered from an older state: call it without a maximum age.");

    public static CallReply WaitWithAge() => InvalidArgument(
        "wait-while",
        "wait-while",
        "A call cannot wait for a change and take an older state: leave out the maximum age, or what it waits for.");

    public static CallReply TooLarge(int bytesMax) =>
        NotDone(CallStatus.TooLarge, "too-large", $"The arguments must not have more than {bytesMax} bytes.");

    public static CallReply TooLargeTogether(int bytes, int bytesMax) => NotDone(
        CallStatus.TooLarge,
        "too-large",
        $"The steps of this atomic operation have {bytes} bytes together, and may have {bytesMax}: "
        + "an argument counts in each step that takes it.");

    public static CallReply TooManyWait(int callsMax) =>
        Overloaded($"{callsMax} calls wait for a change at this server already. Try again after a while, or at another one.", RetryLaterMs);

    public static CallReply NotRestored(string reason) => Unavailable(reason);

    public static CallReply EarlierTriesUnread() =>
        Unavailable("The call's time was too short to learn what its earlier tries have got. Retry it with more time.", RetrySoonMs);

    /// <summary>No leader of a group has answered, and no command was sent.</summary>
    public static CallReply NoLeader(GroupId group, string? trouble) => Unavailable(string.IsNullOrEmpty(trouble)
        ? $"The call's time was over before it could be sent to the leader of group '{group}'."
        : $"No leader of group '{group}' was reached within the call's time. {trouble}");

    public static CallReply BuildsIndex(GroupId group, string operation) =>
        Unavailable($"Group '{group}' still builds the index of '{operation}', or migrates its members. Call again in a few seconds.");

    /// <summary>A group has not given its changes. A fault means that its leader has another manifest for now.</summary>
    public static CallReply NoChanges(GroupId group, in GroupResult result) => result.Outcome is { Kind: OutcomeKind.Refused } refusal
        ? NotDone(CallStatus.Refused, refusal.Code, refusal.Message)
        : Unavailable(result.Outcome?.Message ?? $"{Unanswered(group).Message} {result.Trouble}".TrimEnd());

    /// <summary>The run is over: an answer, a refusal or a fault.</summary>
    public static CallReply Of(Call call)
    {
        var outcome = call.Run.Result();
        if (outcome.IsDone && call.EndedLease is { } ended)
        {
            var message = $"The request was executed before, with all its steps. The lease that step '{ended.Id}' got has ended since. "
                + "To get a new lease, send a new request without the steps that must not be done twice.";
            return new CallReply(CallStatus.Expired, Certainty.Done, Superseded, message)
            {
                RequestId = call.Identity.Text,
                IsReplayed = true,
                Steps = StepReplies.Of(call, isWhole: true),
            };
        }

        var reply = outcome.IsDone ? Done(call, outcome)
            : Outbox.IsNoRoom(outcome) && !call.HasEffects ? NoRoomForSteps(call)
            : Failed(call, outcome);
        return reply with
        {
            RequestId = call.Identity.Text,
            IsReplayed = call.IsReplayed,
            Steps = StepReplies.Of(call, isWhole: outcome.IsDone || !call.HasEffects),
            AgeMs = call.AgeMs,
            IsUnwanted = call.Try?.IsUnwanted(call, outcome, reply.Body) ?? false,
        };
    }

    /// <summary>A step got no outcome, so the run cannot go on.</summary>
    public static CallReply BrokenOff(Call call, in StepCall step, in GroupResult result)
    {
        var reply = Judge(call, result, call.MayAskAgain(step.Invocation.Operation));
        var isKnown = reply.Certainty == Certainty.NotDone;
        if (call.HasEffects && isKnown)
        {
            // "Not executed" would be wrong for the whole call, because earlier steps were executed.
            // The client can repeat the call to have the rest done, unless the key is another request's.
            var message = $"Steps before '{step.Step.Id}' were done, '{step.Step.Id}' and what follows were not. {reply.Message}";
            reply = reply.Status == CallStatus.KeyReused
                ? reply with { Certainty = Certainty.Done, Message = message }
                : new CallReply(CallStatus.OutcomeUnknown, Certainty.Unknown, "partly-done", message);
        }

        return reply with
        {
            RequestId = call.Identity.Text,
            Steps = StepReplies.Of(call, reply.Certainty == Certainty.NotDone, rest: "not-done", sent: isKnown ? "not-done" : "unknown"),
            GroupTimeMs = reply.Status == CallStatus.Expired ? result.ExpiredAtMs : 0,
            MayStampAgain = reply.Status == CallStatus.Expired && !call.HasEffects,
        };
    }

    /// <summary>Not every group of an atomic operation has answered with results.</summary>
    public static CallReply NotAnswered(Call call, GroupResult[] results)
    {
        // If one group has executed the operation, all will; if one may have taken it, all may execute it.
        var worst = Array.FindIndex(results, static result => result.Kind == GroupResultKind.Unknown);
        var isOpen = worst >= 0 || Array.Exists(results, static result => result.Kind == GroupResultKind.Answered);
        worst = worst >= 0 ? worst : Math.Max(Array.FindIndex(results, static result => result.Kind != GroupResultKind.Answered), 0);
        var reply = results[worst].Outcome is { } fault
            ? NotDone(CallStatus.Fault, fault.Code, fault.Message)
            : Judge(call, results[worst], call.Plan.ChangesNothing);
        if (results[worst].Kind == GroupResultKind.Unknown
            || (isOpen && reply is { Certainty: Certainty.NotDone, Status: not CallStatus.Fault }))
        {
            reply = Open(call, GroupResult.FindCause(results), call.Plan.ChangesNothing);
        }

        return reply with
        {
            RequestId = call.Identity.Text,
            Steps = StepReplies.Of(call, isWhole: true, rest: reply.Certainty == Certainty.NotDone ? "not-done" : "unknown"),
            GroupTimeMs = reply.Status == CallStatus.Expired ? results.Max(static result => result.ExpiredAtMs) : 0,
            MayStampAgain = reply.Status == CallStatus.Expired && !isOpen,
        };
    }

    private static CallReply Done(Call call, Outcome outcome)
    {
        var writer = WireWriter.Begin();
        OutcomeJson.Write(call.Plan.Fields, outcome, writer);
        return new CallReply(CallStatus.Done, Certainty.Done) { Body = writer.Finish() };
    }

    // The refused step changed nothing. Steps that were done and not rolled back may have, and the trace says which.
    private static CallReply Failed(Call call, Outcome outcome) => new(
        outcome.Kind != OutcomeKind.Refused ? CallStatus.Fault
            : NamedCalls.IsRefusal(outcome) && !call.HasEffects ? CallStatus.UnknownOperation : CallStatus.Refused,
        call.HasEffects || outcome.Code == ProgramRun.UndoFailed ? Certainty.Done : Certainty.NotDone,
        NamedRefusals.GetCode(call.Run.Ending, outcome),
        StepReplies.DescribeFailure(call, outcome) + StepReplies.DescribeTold(call));

    private static CallReply Judge(Call call, in GroupResult result, bool changesNothing)
    {
        var group = result.Location.Group;
        if (result.Kind == GroupResultKind.Unknown)
        {
            return Open(call, result, changesNothing);
        }

        // Without a key or session there was no earlier request that may have been executed.
        var reply = result.Reason == NotExecutedReason.OutboxFull && call.Shortage is { } shortage
            ? StorageFull(shortage)
            : NotExecuted(result, group);
        return changesNothing || !call.Identity.IsRepeatable ? reply with { Certainty = Certainty.NotDone } : reply;
    }

    private static CallReply NotExecuted(in GroupResult result, GroupId group) => result.Reason switch
    {
        NotExecutedReason.Overloaded => Overloaded(result.Trouble ?? $"Group '{group}' has more waiting than it takes. Try again after a while."),
        NotExecutedReason.Full =>
            Overloaded($"Group '{group}' holds as many results and open operations as it may. Try again after a while."),
        NotExecutedReason.OutboxFull => NoRoom(),
        NotExecutedReason.IdReused => NotDone(
            CallStatus.KeyReused,
            "key-reused",
            "This key (or sequence) was used before for another request, or for this one before its operation was changed. "
            + "Take a new one for a new request alone."),
        NotExecutedReason.KeysMoving or NotExecutedReason.KeysMoved =>
            Unavailable($"Keys of group '{group}' were being moved for as long as the call could wait. Try again.", RetrySoonMs),
        NotExecutedReason.Superseded => new CallReply(
            CallStatus.Expired,
            Certainty.Unknown,
            Superseded,
            "The request was answered before, and is not executed again. That answer is gone or does not hold any more: "
            + "a later number has acknowledged it, its lease is over, it was erased or dropped for lack of memory, "
            + "or a checkpoint was restored since. "
            + "Look at what is there now; to have it done again, send a new request."),
        NotExecutedReason.Expired => new CallReply(
            CallStatus.Expired,
            Certainty.Unknown,
            "expired",
            "The request is older than its results are kept, or wants them kept for longer than is allowed."),
        NotExecutedReason.Blocked => Unavailable(DescribeBlock(result)),
        NotExecutedReason.Undecided => Unavailable(
            $"The replicas of group '{group}' differ, and it is not known which one is right. "
            + $"It takes no call together with other groups until an operator decides: csmr verify {group}."),
        _ => NoLeader(group, result.Trouble),
    };

    /// <summary>A try may have been executed, or may be executed yet.</summary>
    private static CallReply Open(Call call, in GroupResult cause, bool changesNothing)
    {
        var isBlocked = cause.Reason == NotExecutedReason.Blocked;
        var group = isBlocked ? cause.WaitsFor : cause.Location.Group;
        return !changesNothing ? Unknown(call, group) : isBlocked ? Unavailable(DescribeBlock(cause)) : Unanswered(group);
    }

    private static string DescribeBlock(in GroupResult result) =>
        $"Group '{result.Location.Group}' waits for group '{result.WaitsFor}'. This call needs that group, or a key that an atomic call "
        + $"with that group holds. Try again when '{result.WaitsFor}' serves (csmr groups). {result.Trouble}".TrimEnd();

    private static CallReply Unanswered(GroupId group) =>
        Unavailable($"Group '{group}' did not answer in time. The call changes nothing: try again.");

    private static CallReply Unknown(Call call, GroupId group) => new(
        CallStatus.OutcomeUnknown,
        Certainty.Unknown,
        "outcome-unknown",
        call.Identity.IsRepeatable
            ? $"Group '{group}' did not say in time what became of the request. Retry it with the same key to learn it."
            : $"Group '{group}' did not say in time what became of the request, and without an idempotency key nobody can ask: "
                + "look at what it would have changed.");

    // The groups of an atomic call keep each refusal of a step. If one forgot it, a late copy of the command could begin the call again.
    // Clients retry an overloaded call with the same key, so a repetition gets a refusal, which ends their retries.
    private static CallReply NoRoomForSteps(Call call) => call.HasOnlyKeptAnswers
        ? NotDone(
            CallStatus.Refused,
            Outbox.Full,
            "The sender's outbox was full, and the call's idempotency key keeps this answer. Nothing was changed. "
            + "Call again later, with a new key. 'csmr messages list' shows why messages wait.")
        : NoRoom();

    private static CallReply NoRoom() => Overloaded(Outbox.NoRoom.Message, RetryLaterMs) with { Code = Outbox.Full };

    public static CallReply Overloaded(string message, int retryAfterMs = RetrySoonMs) =>
        NotDone(CallStatus.Overloaded, "overloaded", message) with { RetryAfterMs = retryAfterMs };

    private static CallReply Unavailable(string message, int retryAfterMs = RetryLaterMs) =>
        NotDone(CallStatus.Unavailable, "unavailable", message) with { RetryAfterMs = retryAfterMs };

    private static CallReply NotDone(CallStatus status, string code, string message) => new(status, Certainty.NotDone, code, message);
}
