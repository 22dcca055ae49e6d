using Csmr.Workflows.Events;
using Microsoft.DurableTask.Protobuf;
using static Csmr.TaskHub.Protocol.Values;

namespace Csmr.TaskHub.Protocol;

/// <summary>Converts the machine's events to those of the protocol.</summary>
internal static class HistoryEvents
{
    // In the protocol, only an action has a number of its own.
    private const int NoId = -1;

    /// <summary>
    /// WF4: the machine holds a suspended instance back by itself. An SDK that saw a suspension without its end, because a turn is cut between
    /// them, would skip its history.
    /// </summary>
    public static bool IsForWorkers(this WorkflowEvent one) =>
        !one.IsUndone && !one.IsOnTrial && one.Type is not (EventTypes.Suspended or EventTypes.Resumed or EventTypes.Rewound);

    public static HistoryEvent ToProtocol(this WorkflowEvent one, OrchestrationInstance instance)
    {
        var converted = ConvertAction(one, (int)(one.Id ?? NoId)) ?? ConvertOther(one, (int)(one.Id ?? NoId), instance);
        converted.Timestamp = ToTime(one.AtMs);
        return converted;
    }

    private static HistoryEvent? ConvertAction(WorkflowEvent one, int id) => one.Type switch
    {
        EventTypes.TaskScheduled => new()
        {
            EventId = id,
            TaskScheduled = new()
            {
                Name = one.Name,
                Version = one.Version,
                Input = one.Data,
                ParentTraceContext = ToTrace(one),
                Tags = { ToTags(one.Tags) },
            },
        },
        EventTypes.ChildStarted => new()
        {
            EventId = id,
            SubOrchestrationInstanceCreated = new()
            {
                InstanceId = one.Instance,
                Name = one.Name,
                Version = one.Version,
                Input = one.Data,
                ParentTraceContext = ToTrace(one),
                Tags = { ToTags(one.Tags) },
            },
        },
        EventTypes.TimerCreated => new() { EventId = id, TimerCreated = new() { FireAt = ToTime(one.DueMs) } },
        EventTypes.Sent => new() { EventId = id, EventSent = new() { InstanceId = one.Instance, Name = one.Name, Input = one.Data } },
        EventTypes.Ended => new()
        {
            EventId = id,
            ExecutionCompleted =
                new() { OrchestrationStatus = one.Status!.Value.ToProtocol(), Result = one.Data, FailureDetails = ToFailure(one.Failure) },
        },
        _ => null,
    };

    private static HistoryEvent ConvertOther(WorkflowEvent one, int id, OrchestrationInstance instance)
    {
        HistoryEvent converted = one.Type switch
        {
            EventTypes.Turn => new() { OrchestratorStarted = new() },
            EventTypes.Started => new() { ExecutionStarted = ConvertStart(one, id, instance) },
            EventTypes.Raised => new() { EventRaised = new() { Name = one.Name ?? "", Input = one.Data } },
            EventTypes.Suspended => new() { ExecutionSuspended = new() { Input = one.Data } },
            EventTypes.Resumed => new() { ExecutionResumed = new() { Input = one.Data } },
            EventTypes.Rewound => new() { ExecutionRewound = new() { Reason = one.Data } },
            EventTypes.Terminated => new() { ExecutionTerminated = new() { Input = one.Data, Recurse = one.IsRecursive } },
            EventTypes.TaskCompleted => new() { TaskCompleted = new() { TaskScheduledId = id, Result = one.Data } },
            EventTypes.TaskFailed => new() { TaskFailed = new() { TaskScheduledId = id, FailureDetails = ToFailure(one.Failure) } },
            EventTypes.ChildCompleted => new() { SubOrchestrationInstanceCompleted = new() { TaskScheduledId = id, Result = one.Data } },
            EventTypes.ChildFailed =>
                new() { SubOrchestrationInstanceFailed = new() { TaskScheduledId = id, FailureDetails = ToFailure(one.Failure) } },
            EventTypes.TimerFired => new() { TimerFired = new() { TimerId = id, FireAt = ToTime(one.DueMs) } },
            _ => new() { GenericEvent = new() { Data = one.Type } },
        };
        converted.EventId = NoId;
        return converted;
    }

    private static ExecutionStartedEvent ConvertStart(WorkflowEvent start, int id, OrchestrationInstance instance) => new()
    {
        Name = start.Name,
        Version = start.Version,
        Input = start.Data,
        OrchestrationInstance = instance,
        ParentInstance = start.Instance is null ? null
            : new() { TaskScheduledId = id, Name = start.ParentName, OrchestrationInstance = ToInstance(start.Instance, start.Execution) },
        ScheduledStartTimestamp = ToTime(start.DueMs),
        ParentTraceContext = ToTrace(start),
        Tags = { ToTags(start.Tags) },
    };
}
