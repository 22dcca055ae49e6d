using Csmr.Composition.Methods;

namespace Csmr.Composition.Plans;

/// <summary>The state of a step.</summary>
public enum StepState : byte
{
    /// <summary>The run has not reached it, or an earlier step ended the operation.</summary>
    NotReached = 0,

    /// <summary>Its condition was not true.</summary>
    Skipped = 1,

    /// <summary>It was sent and is not answered yet.</summary>
    Sent = 2,

    /// <summary>It was executed and answered.</summary>
    Done = 3,

    /// <summary>It was refused by its state machine, or by the run because of invalid arguments.</summary>
    Refused = 4,

    /// <summary>An internal error occurred.</summary>
    Faulted = 5,

    /// <summary>Done and rolled back, because another step was refused.</summary>
    Undone = 6,
}

/// <summary>A step that must be executed.</summary>
/// <param name="Index">Its position in the plan, which is a part of its request id.</param>
/// <param name="Step">The step.</param>
/// <param name="Location">The location of its key, and therefore its group.</param>
/// <param name="Invocation">The operation of the state machine with its arguments.</param>
public readonly record struct StepCall(int Index, StepPlan Step, KeyLocation Location, Invocation Invocation)
{
    /// <summary>The group of the step.</summary>
    public GroupId Group => Location.Group;

    /// <summary>A hash of the whole call, which is sent behind the invocation; null for none.</summary>
    public ulong? Mark { get; init; }

    /// <summary>If the step stands for a whole <see cref="LocalMethod"/>: the home, and then the other entities. Otherwise null.</summary>
    public IReadOnlyList<EntityKey>? Entities { get; init; }
}

/// <summary>The result of a step in a run.</summary>
/// <param name="Step">The step's name.</param>
/// <param name="State">Its state.</param>
/// <param name="Group">Its group; null if it was not sent.</param>
/// <param name="Outcome">Its answer; null if there is none.</param>
/// <param name="EndedBy">If another step ended the operation before this one was reached, the name of that step.</param>
public readonly record struct StepTrace(string Step, StepState State, GroupId? Group, Outcome? Outcome = null, string? EndedBy = null);
