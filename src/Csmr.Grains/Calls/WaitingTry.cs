using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Calls;

/// <summary>State that a step has touched. If the caller does not want the answer, it makes the call again after a write to this state.</summary>
/// <param name="Group">The group that has it.</param>
/// <param name="Slot">Only writes in later slots count.</param>
/// <param name="Invocation">The step's packed invocation.</param>
internal readonly record struct TouchedState(GroupId Group, long Slot, byte[] Invocation);

/// <summary>One try of a call that waits (<see cref="WaitingCalls"/>).</summary>
/// <param name="deadline">When the call's time is over (<see cref="Environment.TickCount64"/>).</param>
/// <param name="number">How many tries of the call have got the unwanted answer before.</param>
internal sealed class WaitingTry(long deadline, int number)
{
    private bool _isAtomic;
    private bool _takes;

    /// <summary>When the call's time is over.</summary>
    public long Deadline => deadline;

    /// <summary>How many tries of the call have got the unwanted answer before.</summary>
    public int Number => number;

    /// <summary>Whether a group has answered with the result of an earlier request with the same identity.</summary>
    public bool IsReplayed { get; set; }

    /// <summary>The state that its steps have touched. An atomic operation of several steps notes only the state that its arguments name.</summary>
    public List<TouchedState> Touched { get; } = [];

    /// <summary>Whether a notice comes for every change of its answer, except changes by time.</summary>
    public bool IsWatched => Touched.Count > 0 && !_isAtomic;

    /// <summary>Whether the operation only reads. The answer of another operation may also depend on time, as that of a call for a lock does.</summary>
    public bool IsRead { get; set; }

    /// <summary>Whether the operation changes nothing that other clients see.</summary>
    public bool ChangesNothing { get; set; }

    /// <summary>Whether it has changed state. Then it is the last try, whatever the answer.</summary>
    public bool HasWritten { get; private set; }

    /// <summary>Whether the answer says that there is nothing, as <see cref="Client.AnswerTag.None"/> means it.</summary>
    public bool HasFoundNothing { get; set; }

    /// <summary>Whether its caller competes with others, as for a lock. Then they wait in a fair queue (<see cref="OperationDefinition.Takes"/>).</summary>
    public bool StandsInRow => _takes && IsWatched && Touched.Count == 1;

    /// <summary>An update was executed.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="outcome">Its answer.</param>
    public void Note(OperationDefinition operation, Outcome outcome) => HasWritten |= !operation.ChangesNothing && !outcome.IsNegative;

    /// <summary>A step was answered by its group.</summary>
    /// <param name="step">The step.</param>
    /// <param name="result">The group's result. If the step went through the log, others may have written behind it in the same slot.</param>
    public void Note(in StepCall step, in GroupResult result)
    {
        _takes = step.Invocation.Operation.Takes != TakenPart.None;
        Touched.Add(new TouchedState(step.Group, result.Slot.Number - (result.IsOrdered ? 1 : 0), GroupClient.Pack(step)));
    }

    /// <summary>A step of an atomic operation of several steps has ended.</summary>
    /// <param name="group">Its group.</param>
    /// <param name="slot">The slot at which it ended.</param>
    /// <param name="invocation">A packed invocation that touches the same state.</param>
    public void NoteAtomic(GroupId group, Slot slot, byte[] invocation)
    {
        _isAtomic = true;
        Touched.Add(new TouchedState(group, slot.Number - 1, invocation));
    }
}
