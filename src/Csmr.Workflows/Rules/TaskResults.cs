using System.Text;
using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>Records the result of an activity or an operation, once (WF3, WF5).</summary>
internal static class TaskResults
{
    // A failure of this size always has room, so that a task with too large a result can still end.
    private const int SmallBytes = 2 << 10;

    /// <summary>Ends a task. Each of its takers may do that, and the first one counts.</summary>
    /// <returns>False if the task has ended before.</returns>
    public static Outcome FinishTask(this Instance instance, long number, WorkflowEvent result) =>
        (instance.FindWork(number), result) switch
    {
        ({ Type.Kind: WorkKind.Activity } task, { Type: EventTypes.TaskCompleted }) => instance.Finish(number, task, result),
        ({ Type.Kind: WorkKind.Activity or WorkKind.Operation } task, { Type: EventTypes.TaskFailed }) =>
            instance.Finish(number, task, result),
        _ => Outcome.Done(Value.Of(false)),
    };

    /// <summary>Ends a task with a failure that the machine has made. That always has room.</summary>
    public static void FailTask(this Instance instance, long number, WorkRow task, byte[] failure) =>
        instance.Finish(number, task, new WorkflowEvent(EventTypes.TaskFailed) { Failure = failure }, isOwn: true);

    /// <summary>WF5: the last step of the atomic call of an operation. Its refusal rolls the operation back.</summary>
    public static Outcome RecordOperation(this Instance instance, long number, byte[] answer) =>
        instance.FindWork(number) is { Type.Kind: WorkKind.Operation } task
            ? instance.Finish(number, task, new WorkflowEvent(EventTypes.TaskCompleted) { Data = Encoding.UTF8.GetString(answer) })
            : Refusals.NotOpen.Because($"The workflow '{instance.Key}' does not wait for this operation.");

    private static Outcome Finish(this Instance instance, long number, WorkRow task, WorkflowEvent result, bool isOwn = false)
    {
        // WF4: a result for an earlier execution is dropped.
        if (instance.KeepsResults && task.Execution == instance.Row.Execution)
        {
            var json = instance.Stamp(result with { Id = WorkflowEvent.Read(task.Event).Id });
            var isSmallFailure = result.Type == EventTypes.TaskFailed && json.Length <= SmallBytes;
            if (!isSmallFailure && !isOwn && (instance.CheckSize(result, json) ?? instance.CheckRoom(json.Length)) is { } tooLarge)
            {
                return tooLarge;
            }

            instance.Receive(json);
        }

        instance.SetWork(number, null);
        instance.ResumeExpiry();
        return Outcome.Done(Value.Of(true));
    }
}
