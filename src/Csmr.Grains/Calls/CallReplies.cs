using Csmr.Client;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Calls;

/// <summary>Makes the answers to calls: status, certainty and a sentence that says what to do. Only this type judges results.</summary>
internal static class CallReplies
{
    /// <summary>The code of a repetition whose first answer does not hold any more.</summary>
    public const string Superseded = "superseded";

    private const int RetryAfterOverloadMs = 200;
    private const int RetryAfterUnavailableMs = 1_000;

    /// <summary>The composition has no such operation.</summary>
    public static InvocationReply UnknownOperation(Plan plan, InvocationRequest request) =>
        NotDone(CallStatus.UnknownOperation, "unknown-operation", UnknownOperations.Explain(plan, request.Service, request.Operation));

    /// <summary>The time of a repeated call that waits was over before the gateway had read the answers of its earlier tries.</summary>
    public static InvocationReply EarlierTriesUnread() =>
        NotDone(CallStatus.Unavailable, "unavailable", "The call's time was too short to learn what its earlier tries have got. Repeat it with more time.") with
        {
            RetryAfterMs = RetryAfterOverloadMs,
        };

    /// <summary>The state machine of a group has not reached the version that the call needs.</summary>
    public static InvocationReply NotEnabled(string operation, MachineDefinition machine, int since) =>
        NotEnabled(operation, machine.IsPartOfPlatform ? $"level {since}" : $"version {since} of state machine '{machine.Name}'");

    /// <summary>A group has not reached the level that the call needs.</summary>
    public static InvocationReply NotEnabled(string operation, int level) => NotEnabled(operation, $"level {level}");

    /// <summary>No leader of a group has answered, and no command was sent.</summary>
    public static InvocationReply NoLeader(GroupId group, string? trouble) =>
        NotDone(CallStatus.Unavailable, "unavailable", Unavailable(group, trouble).Message) with { RetryAfterMs = RetryAfterUnavailableMs };

    /// <summary>A group has not answered a question for its changes. A fault means that its leader has another manifest, which a rolling restart ends.</summary>
    public static InvocationReply NoChanges(GroupId group, in GroupResult result) => result.Outcome is { Kind: OutcomeKind.Refused } refusal
        ? NotDone(CallStatus.Refused, refusal.Code, refusal.Message)
        : NotDone(CallStatus.Unavailable, "unavailable", result.Outcome?.Message ?? $"{Unanswered(group).Message} {result.Trouble}".TrimEnd()) with { RetryAfterMs = RetryAfterUnavailableMs };

    /// <summary>The composition has removed the operation.</summary>
    public static InvocationReply RemovedOperation(string operation, string reason) =>
        NotDone(CallStatus.RemovedOperation, "removed-operation", $"Operation '{operation}' was removed: {reason}");

    /// <summary>The arguments have too many bytes.</summary>
    public static InvocationReply TooLarge(int bytesMax) =>
        NotDone(CallStatus.TooLarge, "too-large", $"The arguments must not have more than {bytesMax} bytes.");

    /// <summary>The steps of an atomic operation have too many bytes together.</summary>
    public static InvocationReply TooLargeTogether(int bytes, int bytesMax) => NotDone(
        CallStatus.TooLarge, "too-large", $"The steps of this atomic operation have {bytes} bytes together, and may have {bytesMax}: an argument counts in each step that takes it.");

    /// <summary>Too many calls wait for another answer.</summary>
    public static InvocationReply TooManyWait(int callsMax) => new()
    {
        Status = CallStatus.Overloaded,
        Certainty = Certainty.NotDone,
        Code = "overloaded",
        Message = $"{callsMax} calls wait for a change at this silo already. Try again after a while, or at another one.",
        RetryAfterMs = RetryAfterUnavailableMs,
    };

    /// <summary>An argument is wrong.</summary>
    public static InvocationReply InvalidArgument(string code, string? argument, string message) => new()
    {
        Status = CallStatus.InvalidArgument,
        Certainty = Certainty.NotDone,
        Code = code,
        Message = message,
        Argument = argument,
    };

    /// <summary>The run is over: an answer, a refusal or a fault.</summary>
    public static InvocationReply Of(OperationPlan plan, in RequestIdentity identity, PlanRun run, CallProgress progress)
    {
        var outcome = run.Result();
        if (outcome.IsDone && progress.EndedLease is { } ended)
        {
            return new InvocationReply
            {
                Status = CallStatus.Expired,
                Certainty = Certainty.Done,
                Code = Superseded,
                Message = $"The request was executed before, with all its steps. The lease that step '{ended.Id}' got has ended since. "
                    + "To get a new lease, send a new request without the steps that must not be done twice.",
                RequestId = identity.Text,
                IsReplayed = true,
                Steps = progress.Describe(run, rest: "not-reached"),
            };
        }

        if (outcome.IsDone)
        {
            progress.NoteAnswer(run, outcome);
            var writer = WireWriter.Begin();
            OutcomeJson.Write(plan.Fields, outcome, writer);
            return new InvocationReply
            {
                Status = CallStatus.Done,
                Certainty = Certainty.Done,
                Body = writer.Finish(),
                RequestId = identity.Text,
                IsReplayed = identity.IsRepeatable && progress.IsReplayed,
                Steps = progress.Describe(run, rest: "not-reached"),
                AgeMs = progress.AgeMs,
            };
        }

        // The refused step changed nothing. Steps that were done and not taken back may have, and the trace says which.
        return new InvocationReply
        {
            Status = outcome.Kind == OutcomeKind.Refused ? CallStatus.Refused : CallStatus.Fault,
            Certainty = progress.HasEffects || outcome.Code == ProgramRun.UndoFailed ? Certainty.Done : Certainty.NotDone,
            Code = outcome.Code,
            Message = progress.MessageOf(run.Ending, outcome),
            RequestId = identity.Text,
            IsReplayed = identity.IsRepeatable && progress.IsReplayed,
            Steps = progress.Describe(run, rest: "not-reached"),
            AgeMs = progress.AgeMs,
        };
    }

    /// <summary>A step got no outcome, so the run cannot go on.</summary>
    public static InvocationReply BrokenOff(
        in RequestIdentity identity, PlanRun run, CallProgress progress, in StepCall step, in GroupResult result)
    {
        var verdict = Judge(identity, result, progress.MayAskAgain(step.Invocation.Operation, identity));
        var isKnown = verdict.Certainty == Certainty.NotDone;
        if (progress.HasEffects && isKnown)
        {
            // "Not executed" would be wrong for the whole call, because earlier steps were executed. The client can repeat the call to have the rest done, unless the key is another request's.
            var message = $"Steps before '{step.Step.Id}' were done, '{step.Step.Id}' and what follows were not. {verdict.Message}";
            verdict = verdict.Status == CallStatus.KeyReused
                ? verdict with { Certainty = Certainty.Done, Message = message }
                : new Verdict(CallStatus.OutcomeUnknown, Certainty.Unknown, "partly-done", message);
        }

        return new InvocationReply
        {
            Status = verdict.Status,
            Certainty = verdict.Certainty,
            Code = verdict.Code,
            Message = verdict.Message,
            RequestId = identity.Text,
            RetryAfterMs = verdict.RetryAfterMs,
            Steps = progress.Describe(run, rest: "not-done", sent: isKnown ? "not-done" : "unknown"),
            GroupTimeMs = verdict.Status == CallStatus.Expired ? result.ExpiredAtMs : 0,
            MayStampAgain = verdict.Status == CallStatus.Expired && !progress.HasEffects,
        };
    }

    /// <summary>Not every group of an atomic operation has answered with results.</summary>
    public static InvocationReply NotAnswered(OperationPlan plan, in RequestIdentity identity, PlanRun run, CallProgress progress, GroupResult[] results)
    {
        // If one group has executed the operation, all will; if one may have taken it, all may execute it.
        var worst = Array.FindIndex(results, static result => result.Kind == GroupResultKind.Unknown);
        var isOpen = worst >= 0 || Array.Exists(results, static result => result.Kind == GroupResultKind.Answered);
        worst = worst >= 0 ? worst : Math.Max(Array.FindIndex(results, static result => result.Kind != GroupResultKind.Answered), 0);
        var verdict = results[worst].Outcome is { } fault
            ? new Verdict(CallStatus.Fault, Certainty.NotDone, fault.Code, fault.Message)
            : Judge(identity, results[worst], plan.ChangesNothing);
        if (isOpen && verdict.Certainty == Certainty.NotDone && verdict.Status != CallStatus.Fault)
        {
            verdict = plan.ChangesNothing ? Unanswered(results[worst].Location.Group) : Unknown(identity, results[worst].Location.Group);
        }

        return new InvocationReply
        {
            Status = verdict.Status,
            Certainty = verdict.Certainty,
            Code = verdict.Code,
            Message = verdict.Message,
            RequestId = identity.Text,
            RetryAfterMs = verdict.RetryAfterMs,
            Steps = progress.Describe(run, rest: verdict.Certainty == Certainty.NotDone ? "not-done" : "unknown"),
            GroupTimeMs = verdict.Status == CallStatus.Expired ? results.Max(static result => result.ExpiredAtMs) : 0,
            MayStampAgain = verdict.Status == CallStatus.Expired && !isOpen,
        };
    }

    private static InvocationReply NotEnabled(string operation, string need) => NotDone(
        CallStatus.UnknownOperation,
        "not-enabled",
        $"'{operation}', or an argument that is given, is not enabled yet: it needs {need}, which the cluster reaches when its upgrade is finished (csmr upgrade status).");

    private static Verdict Judge(in RequestIdentity identity, in GroupResult result, bool changesNothing)
    {
        var verdict = Judge(result, result.Location.Group);
        if (changesNothing)
        {
            return verdict.Status == CallStatus.OutcomeUnknown ? Unanswered(result.Location.Group) : verdict with { Certainty = Certainty.NotDone };
        }

        // Without a key or session there was no earlier request that may have been executed, and the client cannot ask for it.
        return identity.IsRepeatable ? verdict
            : verdict.Status == CallStatus.Expired ? verdict with { Certainty = Certainty.NotDone }
            : verdict.Status == CallStatus.OutcomeUnknown ? Unknown(identity, result.Location.Group)
            : verdict;
    }

    private static Verdict Judge(in GroupResult result, GroupId group) => result.Kind == GroupResultKind.Unknown ? Unknown(group) : result.Reason switch
    {
        NotExecutedReason.Overloaded => Overloaded(group),
        NotExecutedReason.IdReused => KeyReused(),
        NotExecutedReason.Full => new Verdict(
            CallStatus.Overloaded, Certainty.NotDone, "overloaded", $"Group '{group}' holds as many results and open operations as it may. Try again after a while.", RetryAfterOverloadMs),
        NotExecutedReason.KeysMoving or NotExecutedReason.KeysMoved => new Verdict(
            CallStatus.Unavailable, Certainty.NotDone, "unavailable", $"Keys of group '{group}' were being moved for as long as the call could wait. Try again.", RetryAfterOverloadMs),
        NotExecutedReason.Superseded => new Verdict(
            CallStatus.Expired,
            Certainty.Unknown,
            Superseded,
            "The request was answered before, and that answer does not hold any more: a later number has acknowledged it, its lease is over, or a checkpoint was restored since. "
            + "Look at what is there now; to have it done again, send a new request."),
        NotExecutedReason.Expired => new Verdict(
            CallStatus.Expired, Certainty.Unknown, "expired", "The request is older than its results are kept, or wants them kept for longer than is allowed."),
        _ => Unavailable(group, result.Trouble),
    };

    private static Verdict KeyReused() => new(
        CallStatus.KeyReused,
        Certainty.NotDone,
        "key-reused",
        "This key (or sequence) was used before for another request, or for this one before its operation was changed. Take a new one for a new request alone.");

    private static Verdict Overloaded(GroupId group) => new(
        CallStatus.Overloaded, Certainty.NotDone, "overloaded", $"Group '{group}' has more waiting than it takes. Try again after a while.", RetryAfterOverloadMs);

    private static Verdict Unavailable(GroupId group, string? trouble) => new(
        CallStatus.Unavailable,
        Certainty.NotDone,
        "unavailable",
        string.IsNullOrEmpty(trouble) ? $"The call's time was over before it could be sent to the leader of group '{group}'." : $"No leader of group '{group}' was reached within the call's time. {trouble}",
        RetryAfterUnavailableMs);

    private static Verdict Unanswered(GroupId group) => new(
        CallStatus.Unavailable, Certainty.NotDone, "unavailable", $"Group '{group}' did not answer in time. The call changes nothing: try again.", RetryAfterUnavailableMs);

    private static Verdict Unknown(in RequestIdentity identity, GroupId group) => identity.IsRepeatable ? Unknown(group)
        : Unknown(group) with
        {
            Message = $"Group '{group}' did not say in time what became of the request, and without an idempotency key nobody can ask: look at what it would have changed.",
        };

    private static Verdict Unknown(GroupId group) => new(
        CallStatus.OutcomeUnknown, Certainty.Unknown, "outcome-unknown", $"Group '{group}' did not say in time what became of the request. Repeat it with the same key to learn it.");

    private static InvocationReply NotDone(CallStatus status, string code, string message) => new()
    {
        Status = status,
        Certainty = Certainty.NotDone,
        Code = code,
        Message = message,
    };

    private readonly record struct Verdict(CallStatus Status, Certainty Certainty, string Code, string Message, int RetryAfterMs = 0);
}
