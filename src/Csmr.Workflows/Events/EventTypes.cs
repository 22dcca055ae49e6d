using Csmr.Machines;

namespace Csmr.Workflows.Events;

/// <summary>The values of <see cref="WorkflowEvent.Type"/>. Histories store them.</summary>
internal static class EventTypes
{
    /// <summary>Begins each turn in a history. Its time is the present for the workflow's code.</summary>
    public const string Turn = "turn";

    // These happen to an instance, and wait for its next turn.
    public const string Started = "started";
    public const string Raised = "event-raised";
    public const string Suspended = "suspended";
    public const string Resumed = "resumed";
    public const string Terminated = "terminated";
    public const string TaskCompleted = "task-completed";
    public const string TaskFailed = "task-failed";
    public const string ChildCompleted = "child-completed";
    public const string ChildFailed = "child-failed";
    public const string TimerFired = "timer-fired";

    /// <summary>A failed instance goes on. A parent sends it to a child whose result it needs again.</summary>
    public const string Rewound = "rewound";

    /// <summary>To a parent: a child and all its descendants have ended.</summary>
    public const string BranchEnded = "branch-ended";

    /// <summary>To a parent: a child or one of its descendants is rewound.</summary>
    public const string BranchRewound = "branch-rewound";

    /// <summary>To a child: its parent would expire, and waits for <see cref="BranchEnded"/>.</summary>
    public const string BranchAsked = "branch-asked";

    // These are the actions of a turn.
    public const string TaskScheduled = "task-scheduled";
    public const string ChildStarted = "child-started";
    public const string TimerCreated = "timer-created";
    public const string Sent = "event-sent";
    public const string Ended = "ended";

    /// <summary>Begins a new execution. The actions <see cref="Raised"/> of its turn are carried over.</summary>
    public const string Continued = "continued";

    /// <summary>Whether a history has it with a number that the workflow's code gave it.</summary>
    public static bool IsAction(string type) => type is TaskScheduled or ChildStarted or TimerCreated or Sent;

    public static bool IsResult(string type) => type is TaskCompleted or ChildCompleted or TimerFired || IsFailure(type);

    public static bool IsFailure(string type) => type is TaskFailed or ChildFailed;

    /// <summary>Whether a message with it needs <see cref="Replay.EndsWorkflows"/>.</summary>
    public static bool IsOfLevel10(string type) => type is Rewound or BranchEnded or BranchRewound or BranchAsked;
}
