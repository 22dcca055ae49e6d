using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>An event with its row.</summary>
internal sealed record KeyedEvent(RowKey RowKey, WorkflowEvent Event);

/// <summary>
/// Chooses the events that a rewind takes back. An action that may have had an effect is never among them. The last such action is the
/// <i>border</i>. Behind it, the history can be changed freely. A change in front of it needs a <see cref="RewindTrial"/>.
/// </summary>
internal sealed class UndoneSteps
{
    private readonly List<KeyedEvent> _events;
    private readonly HashSet<Answer> _causes;
    private readonly HashSet<Answer> _certainCauses;
    private readonly List<Answer> _answers = [];
    private readonly int _border;

    public UndoneSteps(Instance instance)
    {
        _events = [.. instance.ListKeyed().Where(static one => !one.Event.IsUndone)];
        var actions = new Dictionary<long, int>();
        foreach (var (at, (_, one)) in _events.Index())
        {
            if (EventTypes.IsAction(one.Type))
            {
                actions[one.Id!.Value] = at;
            }
            else if (EventTypes.IsResult(one.Type) && one.Id is { } id && actions.TryGetValue(id, out var action))
            {
                _answers.Add(new Answer(at, action, one.Type));
            }
        }

        var failedTasks = _answers.Where(static one => one.Type == EventTypes.TaskFailed).Select(static one => one.Action).ToHashSet();
        _border = FindLast((at, type) => EventTypes.IsAction(type) && type != EventTypes.TimerCreated && !failedTasks.Contains(at));

        var chain = new FailureChain(instance.EndEvent.Failure, instance.Level);
        _causes = FindCauses(chain);
        _certainCauses = instance.Level >= Levels.FindsCauses ? KeepNamed(_causes, [.. chain.NamedSteps]) : _causes;
    }

    /// <summary>
    /// Returns the end, and the failures behind the border that have led to it. The actions behind the first of these are timers and failed
    /// tasks, such as those of a retry policy. They are taken back too, with their results.
    /// </summary>
    public IEnumerable<KeyedEvent> ChooseSafe()
    {
        // The code may have dealt with a failure by waiting, and somebody outside may have answered that.
        var lastTurn = FindLast(static (_, type) => type == EventTypes.Turn);
        var end = FindLast(static (_, type) => type == EventTypes.Ended);
        var lastAction = FindLast(static (_, type) => EventTypes.IsAction(type));
        var lastNews = FindLast((at, type) => at < end && type is EventTypes.Raised or EventTypes.TimerFired);
        var ignoredFrom = Math.Max(lastAction, Math.Min(lastTurn, lastNews));
        var failures = ListFailures().Where(one => one.At > _border && (one.At > ignoredFrom || _certainCauses.Contains(one))).ToList();
        var first = failures.Select(static one => one.At).Append(end).Min();
        int[] chosen =
        [
            end,
            .. failures.SelectMany(ListPositions),
            .. Enumerable.Range(first, end - first).Where(at => EventTypes.IsAction(_events[at].Event.Type)),
            .. _answers.Where(one => one.Action > first).Select(static one => one.At),
        ];
        return chosen.Distinct().Select(at => _events[at]);
    }

    /// <summary>Returns the failures in front of the border that may have ended the instance, as that of a parallel branch does.</summary>
    public IEnumerable<KeyedEvent> ChooseDoubtful() => ListFailures()
        .Where(one => one.At < _border && _causes.Contains(one))
        .SelectMany(ListPositions)
        .Distinct()
        .Select(at => _events[at]);

    // A child is not started again, so its start stays.
    private static int[] ListPositions(Answer failure) =>
        failure.Type == EventTypes.TaskFailed ? [failure.Action, failure.At] : [failure.At];

    private IEnumerable<Answer> ListFailures() => _answers.Where(static one => EventTypes.IsFailure(one.Type));

    private int FindLast(Func<int, string, bool> fits) =>
        Enumerable.Range(0, _events.Count).LastOrDefault(at => fits(at, _events[at].Event.Type), -1);

    private HashSet<Answer> FindCauses(FailureChain chain)
    {
        var found = ListFailures().Where(one => chain.Has(_events[one.At].Event.Failure)).ToHashSet();
        return found.Count > 0 ? found : [.. ListFailures().Where(one => chain.Quotes(_events[one.At].Event.Failure))];
    }

    /// <summary>Several steps may have failed alike. If the instance's failure names one, only that and its other attempts are certain.</summary>
    private HashSet<Answer> KeepNamed(HashSet<Answer> causes, HashSet<long> namedIds)
    {
        var named = causes.Where(one => namedIds.Contains(_events[one.Action].Event.Id!.Value)).Select(GetCall).ToHashSet();
        return named.Count == 0 ? causes : [.. causes.Where(one => named.Contains(GetCall(one)))];

        (string? Name, string? Input) GetCall(Answer one) => (_events[one.Action].Event.Name, _events[one.Action].Event.Data);
    }

    /// <summary>The positions of a result and of its action.</summary>
    private sealed record Answer(int At, int Action, string Type);
}
