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

    // These are the actions of a turn.
    public const string TaskScheduled = "task-scheduled";
    public const string ChildStarted = "child-started";
    public const string TimerCreated = "timer-created";
    public const string Sent = "event-sent";
    public const string Ended = "ended";

    /// <summary>Begins a new execution. The actions <see cref="Raised"/> of its turn are carried over.</summary>
    public const string Continued = "continued";
}
