using Csmr.Client;
using Csmr.Machines.Messages;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;
using Csmr.Workflows.Rules;

namespace Csmr.TaskHub.Work;

/// <summary>What a worker has decided in a turn.</summary>
internal sealed record TurnResult(IReadOnlyList<WorkflowEvent> Actions, string? CustomStatus = null, string? Span = null)
{
    /// <summary>The raised events that the next execution gets, by their positions among those of this one.</summary>
    public IReadOnlyList<int>? Carried { get; init; }

    public static TurnResult Fail(string code, string message) =>
        new([new(EventTypes.Ended) { Status = WorkflowStatus.Failed, Failure = WorkflowEvent.Fail(code, message) }]);
}

/// <summary>
/// Stores the results of turns and tasks. WF6: if the machine refuses a result, the turn or task fails with that cause. WF8: if a better
/// build or an operator can remove the cause, the work is given back with it.
/// </summary>
internal sealed class Completions(Hub hub)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public Task FinishTurnAsync(WorkToken token, TurnResult result, CancellationToken gone)
    {
        var turn = hub.Held.NoteResult(token);
        var failure = result.Actions.FirstOrDefault(static one => one.Type == EventTypes.Ended)?.Failure;
        return FailedTake.FindMisfit(failure) is { } misfit
            ? hub.Held.GiveBackAsync(token, misfit)
            : FinishAsync(token, result, TurnResult.Fail, stored => StoreTurnAsync(token, stored, turn?.Type), gone);
    }

    public Task FinishTaskAsync(WorkToken token, WorkflowEvent result, CancellationToken gone)
    {
        var task = hub.Held.NoteResult(token);
        return FailedTake.FindMisfit(result.Failure) is { } misfit
            ? hub.Held.GiveBackAsync(token, misfit)
            : FinishAsync(token, result, FailTask, stored => StoreTaskAsync(token.Id, stored, task?.TurnType), gone);

        static WorkflowEvent FailTask(string code, string message) =>
            new(EventTypes.TaskFailed) { Failure = WorkflowEvent.Fail(code, message) };
    }

    private static FailedTake? FindObstacle(CsmrException failure) => failure.Code switch
    {
        Outbox.Full =>
            new FailedTake("Its outbox has no room for the children or events of its next step. 'csmr messages list' shows why."),
        var code when code == Refusals.Repeated.Code => FailedTake.OfWorker(failure.Message),
        _ => null,
    };

    private async Task FinishAsync<T>(WorkToken token, T result, Func<string, string, T> fail, Func<T, Task> store, CancellationToken gone)
    {
        try
        {
            await RetryAsync(() => store(result), gone);
        }
        catch (CsmrException refusal) when (FindObstacle(refusal) is { } obstacle)
        {
            await hub.Held.GiveBackAsync(token, obstacle);
        }
        catch (CsmrException refusal) when (!MachineCalls.IsTransient(refusal))
        {
            await RetryAsync(() => store(fail(refusal.Code, refusal.Message)), gone);
        }
        finally
        {
            hub.Held.End(token);
        }
    }

    // WF3: it tries for as long as the worker waits. The SDK for JavaScript does not repeat a completion.
    private async Task RetryAsync(Func<Task> store, CancellationToken gone)
    {
        while (true)
        {
            try
            {
                await store();
                return;
            }
            catch (CsmrException failure)
                when (MachineCalls.IsTransient(failure) && FindObstacle(failure) is null && !hub.Stopping.IsCancellationRequested)
            {
                await Task.Delay(Pause, hub.Clock.Time, gone);
            }
        }
    }

    private async Task StoreTurnAsync(WorkToken token, TurnResult result, WorkType? turnType)
    {
        result = await CarriedEvents.ResolveAsync(hub.Machine, token, result);
        var carried = result.Carried?.Aggregate(new JsonBuilder().BeginList(), static (list, at) => list.Number(at)).EndList().ToUtf8();
        var call = hub.BeginCall();
        var taken = new JsonBuilder().BeginList();
        foreach (var task in result.Actions.Where(static one => one is { Type: EventTypes.TaskScheduled, Name: not null, Id: not null }))
        {
            if (call.TryReserve(WorkType.OfTask(task)))
            {
                taken.Number(task.Id!.Value);
            }
        }

        await call.RunAsync(HubOperations.FinishTurn, MachineCalls.Begin(token.Id.Instance)
            .Add("token", token.Take)
            .Add("actions", JsonMembers.ToList(result.Actions.Select(static action => action.ToJson())))
            .Add("customStatus", result.CustomStatus)
            .Add("span", result.Span)
            .Add("takesTasks", taken.EndList().ToUtf8())
            .Add("takesTurn", call.TryReserve(turnType))
            .Add("carried", carried));
    }

    private Task StoreTaskAsync(WorkId task, WorkflowEvent result, WorkType? turnType)
    {
        var call = hub.BeginCall();
        return call.RunAsync(
            HubOperations.FinishTask, MachineCalls.Begin(task).Add("event", result.ToJson()).Add("takesTurn", call.TryReserve(turnType)));
    }
}
