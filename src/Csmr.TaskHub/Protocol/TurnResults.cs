using Csmr.TaskHub.Work;
using Csmr.Workflows.Events;
using Csmr.Workflows.Rules;
using Google.Protobuf;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.TaskHub.Protocol;

/// <summary>Converts a worker's answer to the actions of the machine.</summary>
internal static class TurnResults
{
    public static TurnResult Read(OrchestratorResponse answer)
    {
        if (answer.Actions.FirstOrDefault(static action => Convert(action) is null) is { } unknown)
        {
            return TurnResult.Fail(
                Refusals.Invalid.Code,
                unknown.SendEntityMessage is null ? $"CSMR does not serve the action {unknown.OrchestratorActionTypeCase}."
                    : RpcErrors.NoEntities);
        }

        var carried = answer.Actions.SelectMany(static action => action.CompleteOrchestration?.CarryoverEvents ?? [])
            .Select(static one => one.EventRaised).OfType<EventRaisedEvent>()
            .Select(static raised => new WorkflowEvent(EventTypes.Raised) { Name = raised.Name, Data = raised.Input });
        return new TurnResult(
            [.. answer.Actions.Select(static action => Convert(action)! with { Id = action.Id }), .. carried],
            answer.CustomStatus,
            answer.OrchestrationTraceContext is { SpanID.Length: > 0 } span ? JsonFormatter.Default.Format(span) : null);
    }

    private static WorkflowEvent? Convert(OrchestratorAction action) => action switch
    {
        { ScheduleTask: { } task } =>
            new WorkflowEvent(EventTypes.TaskScheduled) { Name = task.Name, Version = task.Version, Data = task.Input }
                .With(task.Tags, task.ParentTraceContext),
        { CreateSubOrchestration: { } child } =>
            new WorkflowEvent(EventTypes.ChildStarted)
            {
                Instance = child.InstanceId,
                Name = child.Name,
                Version = child.Version,
                Data = child.Input,
            }
                .With(child.Tags, child.ParentTraceContext),
        { CreateTimer: { } timer } => new(EventTypes.TimerCreated) { DueMs = timer.FireAt.ToDueMs() },
        { SendEvent: { } sent } => new(EventTypes.Sent) { Instance = sent.Instance?.InstanceId, Name = sent.Name, Data = sent.Data },
        { CompleteOrchestration: { OrchestrationStatus: OrchestrationStatus.ContinuedAsNew } next } =>
            new(EventTypes.Continued) { Data = next.Result, Version = next.NewVersion is "" ? null : next.NewVersion },
        { CompleteOrchestration: { } end } =>
            new(EventTypes.Ended)
            {
                Status = end.OrchestrationStatus.ToMachine(),
                Data = end.Result,
                Failure = Values.ToJson(end.FailureDetails),
            },
        _ => null,
    };
}
