using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;

namespace Csmr.Calls;

/// <summary>State that a step has touched. If the caller does not want the answer, it makes the call again after a write to it.</summary>
/// <param name="Group">The group that has it.</param>
/// <param name="Slot">Only writes in later slots count.</param>
/// <param name="Invocation">The step's packed invocation.</param>
internal readonly record struct TouchedState(GroupId Group, long Slot, byte[] Invocation);

/// <summary>What one try of a call that waits for a change has touched and written.</summary>
/// <remarks>
/// The tries of a write with a key or session are numbered (<see cref="Call.BeginTry"/>). Try n + 1 is sent only after try n has changed
/// nothing. So a repetition, at any gateway, goes through the kept answers of the same tries, and at most one try ever changes something.
/// </remarks>
/// <param name="waitWhile">The tag of the answer that the caller does not want.</param>
internal sealed class WaitingTry(string waitWhile)
{
    private bool _isAtomic;
    private bool _takes;

    // After a write, any answer is the last one.
    private bool _hasWritten;

    /// <summary>
    /// Whether a group has answered with the result of an earlier request. A later try of that request may have got something, so an
    /// unwanted answer of this try must not be returned.
    /// </summary>
    public bool IsReplayed { get; set; }

    /// <summary>An atomic operation of several steps notes only the state that its arguments name.</summary>
    public List<TouchedState> Touched { get; } = [];

    /// <summary>Whether a notice comes for every change of its answer, except changes by time.</summary>
    public bool IsWatched => Touched.Count > 0 && !_isAtomic;

    /// <summary>Whether its caller competes with others, as for a lock (<see cref="OperationDefinition.Takes"/>).</summary>
    public bool IsInFairQueue => _takes && IsWatched && Touched.Count == 1;

    /// <summary>Whether the try has changed nothing, and has got the answer that its caller does not want.</summary>
    public bool IsUnwanted(Call call, Outcome answer, byte[] body) => !_hasWritten && answer.Kind switch
    {
        // The text alone does not say whether there is nothing.
        OutcomeKind.Done when waitWhile == AnswerTag.None => NothingFound.In(call.Plan, call.Run, answer),
        OutcomeKind.Done => AnswerTag.Matches(waitWhile, body),
        OutcomeKind.Refused => waitWhile == AnswerTag.None && answer.Code == ProgramRun.NotMet,
        _ => false,
    };

    public void NoteUpdate(OperationDefinition operation, Outcome outcome) => _hasWritten |= operation.HasChanged(outcome);

    /// <summary>A step was answered by its group. If it went through the log, others may have written behind it in the same slot.</summary>
    public void Note(in StepCall step, in GroupResult result)
    {
        _takes = step.Invocation.Operation.Takes != TakenPart.None;
        Touched.Add(new TouchedState(step.Group, result.Slot.Number - (result.IsOrdered ? 1 : 0), step.Pack()));
    }

    /// <summary>A step of an atomic operation has ended. The packed invocation touches the same state as the step.</summary>
    public void NoteAtomic(GroupId group, Slot slot, byte[] invocation)
    {
        _isAtomic = true;
        Touched.Add(new TouchedState(group, slot.Number - 1, invocation));
    }
}
