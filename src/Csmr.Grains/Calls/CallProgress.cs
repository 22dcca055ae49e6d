using System.Diagnostics;
using Csmr.Client;
using Csmr.Composition.Explaining;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.Grains.Calls;

/// <summary>The progress of one call: what its steps have done, beyond their outcomes.</summary>
/// <param name="plan">The operation.</param>
/// <param name="isExplained">Whether the caller wants to know the answer of each step, or why it was not executed.</param>
/// <param name="attempt">Is told what steps have touched and written, if the call waits for a change; else null.</param>
internal sealed class CallProgress(OperationPlan plan, bool isExplained, WaitingTry? attempt = null)
{
    private const int TextCharsMax = 500;

    private readonly long[] _slots = new long[plan.Steps.Count];
    private readonly double[] _answeredAfterMs = isExplained ? new double[plan.Steps.Count] : [];
    private readonly long _start = isExplained ? Stopwatch.GetTimestamp() : 0;
    private int _updates;
    private int _replays;
    private int _changes;

    /// <summary>Whether a step has changed state, or would have if it had found anything to change.</summary>
    public bool HasEffects => _changes > 0;

    /// <summary>Whether every changing step was executed by an earlier call, not by this one.</summary>
    public bool IsReplayed => _updates > 0 && _replays == _updates;

    /// <summary>A step whose kept answer has a lease that has ended; null if there is none.</summary>
    public StepPlan? EndedLease { get; private set; }

    /// <summary>Whether the call waits for a change. Then it notes the state that its steps have touched.</summary>
    public bool IsAwaited => attempt is not null;

    /// <summary>The greatest age of the states that steps have read, in milliseconds; 0 unless the caller accepts older states.</summary>
    public long AgeMs { get; private set; }

    /// <summary>
    /// Whether a call can simply be made again if a step got no answer: the step changes nothing. If the call has a key, an earlier try may have come further, so all its steps must
    /// be of that kind.
    /// </summary>
    /// <param name="operation">The step's operation.</param>
    /// <param name="identity">The call's identity.</param>
    /// <returns>Whether it can.</returns>
    public bool MayAskAgain(OperationDefinition operation, in RequestIdentity identity) => identity.IsRepeatable ? plan.ChangesNothing : IsHarmless(operation);

    /// <summary>A step was answered by its group.</summary>
    /// <param name="step">The step.</param>
    /// <param name="result">The group's result.</param>
    public void Add(in StepCall step, in GroupResult result)
    {
        _slots[step.Index] = result.Slot.Number;
        AgeMs = Math.Max(AgeMs, result.AgeMs);
        NoteTime(step.Index, result);
        NoteUpdate(step.Invocation.Operation, result.Outcome, result.IsReplayed);
        attempt?.IsReplayed |= result.IsReplayed;
        attempt?.Note(step, result);
    }

    /// <summary>A step of an atomic operation has ended at its group.</summary>
    /// <param name="index">Its position in the plan.</param>
    /// <param name="settled">Its end.</param>
    /// <param name="result">The group's result, of which it is a part.</param>
    public void Add(int index, in SettledStep settled, in GroupResult result)
    {
        _slots[index] = settled.Result.Outcome is null ? 0 : settled.Slot.Number;
        NoteTime(index, result);
        NoteUpdate(plan.Steps[index].Operation, settled.Result.Outcome, result.IsReplayed);
        attempt?.IsReplayed |= result.IsReplayed;
    }

    /// <summary>A group has answered a step with its kept answer. A group checks the lease of a single command itself, but not those of steps, or of keys that have left it.</summary>
    /// <param name="index">The step's position in the plan.</param>
    /// <param name="outcome">The answer; null if the step was not executed.</param>
    /// <param name="timeMs">The group's time.</param>
    public void CheckLease(int index, Outcome? outcome, long timeMs)
    {
        if (outcome is { IsDone: true } && AnswerEnd.Find(plan.Steps[index].Operation, outcome) <= timeMs)
        {
            EndedLease ??= plan.Steps[index];
        }
    }

    /// <summary>A step of an atomic operation was executed and has touched state.</summary>
    /// <param name="group">Its group.</param>
    /// <param name="slot">The slot at which it ended.</param>
    /// <param name="invocation">A packed invocation that touches the same state.</param>
    public void AddTouched(GroupId group, Slot slot, byte[] invocation) => attempt?.NoteAtomic(group, slot, invocation);

    /// <summary>The run is over.</summary>
    /// <param name="run">The run.</param>
    /// <param name="answer">Its answer.</param>
    public void NoteAnswer(PlanRun run, Outcome answer) => attempt?.HasFoundNothing = NothingFound.In(plan, run, answer);

    /// <summary>The sentence of a refusal or fault. Groups do not know how the manifest writes the condition that a step requires.</summary>
    /// <param name="step">The step that was answered with it; null if none was.</param>
    /// <param name="failed">The refusal or fault.</param>
    /// <returns>The sentence.</returns>
    public string MessageOf(StepPlan? step, Outcome failed) => step?.Require is { } condition && failed.Code == ProgramRun.NotMet
        ? $"Step '{step.Id}' does not meet its condition {Shorten(ExpressionText.Of(condition, plan))}."
        : failed.Message;

    /// <summary>Describes the steps for the caller.</summary>
    /// <param name="run">The run.</param>
    /// <param name="rest">The state of steps that the run has not reached.</param>
    /// <param name="sent">The state of a step that was sent and not answered.</param>
    /// <returns>One entry for each step; none for items of a list that the client has not given.</returns>
    public StepReply[] Describe(PlanRun run, string rest, string sent = "unknown")
    {
        var replies = new StepReply[plan.Steps.Count];
        var count = 0;
        for (var i = 0; i < replies.Length; i++)
        {
            var trace = run.GetTrace(i);
            if (plan.Steps[i].Item > 0 && trace.State == StepState.Skipped && !run.Call.PlanSteps.Contains(i))
            {
                continue;
            }

            var state = trace.State switch
            {
                StepState.Skipped => "skipped",
                StepState.Done => "done",
                StepState.Refused => "refused",
                StepState.Faulted => "fault",
                StepState.Undone => "undone",
                StepState.Sent => sent,
                _ => trace.EndedBy is null ? rest : "not-reached",
            };
            replies[count++] = isExplained ? Explain(run, i, trace, state) : new StepReply { Step = trace.Step, Group = GroupOf(trace), Slot = _slots[i], State = state };
        }

        return count == replies.Length ? replies : replies[..count];
    }

    private void NoteTime(int index, in GroupResult result)
    {
        if (isExplained)
        {
            _answeredAfterMs[index] = Math.Round(Stopwatch.GetElapsedTime(_start, result.AnsweredAt > 0 ? result.AnsweredAt : Stopwatch.GetTimestamp()).TotalMilliseconds, 1);
        }
    }

    private void NoteUpdate(OperationDefinition operation, Outcome? outcome, bool isReplayed)
    {
        if (operation.Access == OperationAccess.Update && outcome is { IsDone: true })
        {
            _updates++;
            _changes += IsHarmless(operation) ? 0 : 1;

            _replays += isReplayed ? 1 : 0;
            attempt?.Note(operation, outcome);
        }
    }

    private static bool IsHarmless(OperationDefinition operation) => operation.Access == OperationAccess.Read || operation.ChangesNothing;

    private static string GroupOf(in StepTrace trace) => trace.Group?.Name ?? "";

    private StepReply Explain(PlanRun run, int index, in StepTrace trace, string state)
    {
        var step = plan.Steps[index];
        var answer = WireWriter.Begin();
        if (trace.Outcome is { IsDone: true } outcome)
        {
            OutcomeJson.Write(step.Operation.Fields, outcome, answer);
        }

        return new StepReply
        {
            Step = trace.Step,
            Group = GroupOf(trace),
            Slot = _slots[index],
            State = state,
            AnsweredAfterMs = trace.Outcome is null ? 0 : _answeredAfterMs[index],
            Call = $"{step.Service}.{step.Operation.Name}",
            Answer = answer.Finish(),
            Code = trace.Outcome is { IsDone: false } failed ? failed.Code : "",
            Detail = trace switch
            {
                { Outcome.IsDone: false } => MessageOf(step, trace.Outcome!),
                { State: StepState.Undone } => $"Taken back, because step '{run.Ending?.Id}' ended the operation.",
                { State: StepState.Skipped } => $"The condition does not hold: {Shorten(ExpressionText.Of(step.When!, plan))}",
                { EndedBy: { } cause } => $"Step '{cause}' ended the operation.",
                _ => "",
            },
        };
    }

    // The conditions of a transaction contain the caller's values, which can be large.
    private static string Shorten(string text) =>
        text.Length <= TextCharsMax ? text : $"{text[..(char.IsHighSurrogate(text[TextCharsMax - 1]) ? TextCharsMax - 1 : TextCharsMax)]}…";
}
