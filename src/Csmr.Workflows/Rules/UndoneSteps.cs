using System.Text.Json;
using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>An event with its row.</summary>
internal sealed record PlacedEvent(Place Place, WorkflowEvent Event);

/// <summary>
/// Chooses the events that a rewind takes back. A failure to which the code has answered with an action, such as a refund or a retry, must
/// stay: without it, the code would not ask for that action, and would not fit its history.
/// </summary>
internal sealed class UndoneSteps
{
    private readonly List<PlacedEvent> _events;
    private readonly List<string> _causes;
    private readonly List<Failure> _failures = [];
    private readonly Dictionary<(string? Name, string? Data), int> _lastAttempts = [];

    // After the last attempt of a retry policy, the SDK for .NET waits for a timer that is due at once. That is no answer of the code.
    private readonly List<(int At, int Turn)> _closingTimers = [];
    private int _lastAction = -1;

    public UndoneSteps(Instance instance)
    {
        _events = [.. List(instance, Table.History), .. List(instance, Table.Inbox)];
        _causes = [.. ListMessages(instance.EndEvent.Failure)];
        Scan();
    }

    /// <summary>Returns the end, and the failures that the code has not dealt with, together with their tasks.</summary>
    public List<PlacedEvent> Choose()
    {
        var closedTurns = _closingTimers.Select(static timer => timer.Turn).ToHashSet();
        var failures = _failures.FindAll(one => one.At > _lastAction || (!closedTurns.Contains(one.Turn) && IsCauseInBranch(one)));
        var timers = _closingTimers.Where(timer => timer.At > _lastAction).Select(timer => _events[timer.At].Event.Id).ToHashSet();
        IEnumerable<PlacedEvent> chosen =
        [
            .. failures.Select(one => _events[one.At]),
            .. failures.Select(one => _events[one.Action]).Where(static one => one.Event.Type == EventTypes.TaskScheduled),
            .. _events.Where(one => one.Event.Type is EventTypes.TimerCreated or EventTypes.TimerFired && timers.Contains(one.Event.Id)),
            .. _events.Where(static one => one.Event.Type == EventTypes.Ended),
        ];
        return [.. chosen.DistinctBy(static one => one.Place)];
    }

    private static IEnumerable<PlacedEvent> List(Instance instance, Table table) => instance.State.List<EventRow>(instance.Key, table)
        .Select(one => new PlacedEvent(new Place(instance.Key, table, one.Number), one.Row.Read()))
        .Where(static one => !one.Event.IsUndone);

    /// <summary>Lists the messages of a failure and of its causes.</summary>
    private static IEnumerable<string> ListMessages(byte[]? failure)
    {
        var json = failure is null ? default : JsonMembers.Parse(failure);
        for (; json.ValueKind == JsonValueKind.Object; json = json.Find("innerFailure"))
        {
            yield return json.FindText("errorMessage") ?? "";
        }
    }

    private void Scan()
    {
        var actions = new Dictionary<long, int>();
        var turn = 0;
        foreach (var (at, (_, one)) in _events.Index())
        {
            if (one.Type == EventTypes.Turn)
            {
                turn = at;
            }
            else if (one.Type == EventTypes.TimerCreated && one.DueMs <= _events[turn].Event.AtMs && _failures.LastOrDefault()?.Turn == turn)
            {
                _closingTimers.Add((at, turn));
            }
            else if (EventTypes.IsAction(one.Type))
            {
                actions[one.Id!.Value] = at;
                _lastAttempts[(one.Name, one.Data)] = at;
                _lastAction = at;
            }
            else if (EventTypes.IsFailure(one.Type) && one.Id is { } id && actions.TryGetValue(id, out var action))
            {
                _failures.Add(new Failure(at, action, turn));
            }
        }
    }

    // In a parallel branch, a step may fail while the other branches go on. The instance then fails with that step's message.
    private bool IsCauseInBranch(Failure failure)
    {
        var action = _events[failure.Action].Event;
        var message = ListMessages(_events[failure.At].Event.Failure).FirstOrDefault() ?? "";
        var isRetried = _lastAttempts[(action.Name, action.Data)] > failure.At;

        // If it was the only new event of its turn, the actions of that turn are the answer to it.
        var isAnswered = failure.At == failure.Turn + 1 && EventTypes.IsAction(_events[failure.At + 1].Event.Type);
        return !isRetried && !isAnswered && _causes.Exists(cause => cause.Contains(message, StringComparison.Ordinal));
    }

    /// <summary>The positions of a failure, of its task or child, and of the beginning of its turn.</summary>
    private sealed record Failure(int At, int Action, int Turn);
}
