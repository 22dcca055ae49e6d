using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>
/// Executes an operation at once if all its entities are in this group, and it meets no other call. It needs no round, no place in the
/// order and no saved state. OP8: its answer and the replicated state are those that it would have in the order.
/// </summary>
internal sealed class LocalCalls(LogicalClock clock, ExecutionOrder order, OpenRequests requests, StepExecutor steps, CurrentEntry entry)
{
    private const int Self = 0;

    private static readonly StepResult Undone = new(StepResultKind.Undone, null);

    public bool CanExecute(MulticastCall call, ICompositeRun run) =>
        call.Destinations.Count == 1 && run.Method is not null
        && (order.All.Count == 0 || !order.Conflicts(steps.GetFootprint(run, Self)));

    public CommandReply Execute(in Command command, ICompositeRun run)
    {
        clock.Next(command.SuggestedClock, entry.TimeMs);
        var results = new List<SettledStep>(run.StepCount);
        RunSteps(command, run, results);
        if (run.IsUndoable)
        {
            var isKept = run.FindVote(Self) != false;
            for (var i = 0; !isKept && i < results.Count; i++)
            {
                // U5: the steps that are done have only taken entities.
                results[i] = results[i].Result.Outcome is { IsDone: true } ? results[i] with { Result = Undone } : results[i];
            }

            run.Decide(isKept);
            RunSteps(command, run, results);
        }

        return requests.AnswerAtOnce(command, MulticastCall.PackResults(results));
    }

    private void RunSteps(in Command command, ICompositeRun run, List<SettledStep> results)
    {
        while (run.TryNext(Self, out var step))
        {
            var result = step.Decided ?? StepResult.Of(steps.Execute(command, step.Invocation, stepsAtMs: entry.TimeMs));
            run.Settle(step.Index, result);
            results.Add(new SettledStep(step.Index, run.ToAnswer(step.Index, result), entry.Slot));
        }
    }
}
