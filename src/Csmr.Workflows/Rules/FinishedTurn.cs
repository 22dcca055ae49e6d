using System.Text;
using Csmr.Machines.Messages;
using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>
/// Stores what a worker has decided in a turn: its events, tasks, timers and messages, all or nothing (WF2). Durable Task calls a turn an
/// orchestration work item.
/// </summary>
internal sealed class FinishedTurn(Instance instance, IReadOnlyList<WorkflowEvent> actions)
{
    private readonly byte[][] _stamped = [.. actions.Select(instance.Stamp)];
    private readonly WorkflowEvent? _last = actions.FirstOrDefault(static one => one.Type is EventTypes.Ended or EventTypes.Continued);

    public string? CustomStatus { get; init; }

    public string? Span { get; init; }

    /// <summary>The raised events that the next execution gets, by their positions in <see cref="Continuation.ListRaised"/>.</summary>
    public IReadOnlyList<long> Carried { get; init; } = [];

    /// <summary>The number of each new task, by the number that the workflow's code gave it.</summary>
    public Dictionary<long, long> Tasks { get; } = [];

    private IEnumerable<long> Numbers => actions.Where(static one => EventTypes.IsAction(one.Type)).Select(static one => one.Id!.Value);

    /// <summary>Checks the turn, and stores it.</summary>
    /// <returns>False if the token is not that of the turn (WF1).</returns>
    public Outcome Store(long token)
    {
        if (token <= 0 || instance.FindWork(WorkRow.TurnNumber) is not { } turn || turn.Token != token)
        {
            return Outcome.Done(Value.Of(false));
        }

        if (instance.IsOnTrial())
        {
            instance.EndTrial(actions);
            return Outcome.Done(Value.Of(true));
        }

        if (actions.Select(FindFlaw).FirstOrDefault(static flaw => flaw is not null) is { } flaw)
        {
            return Refusals.Invalid.Because(flaw);
        }

        var raised = Carried.Count > 0 ? instance.ListRaised(turn) : [];
        if (Carried.Any(at => at < 0 || at >= raised.Count) || Carried.Distinct().Count() < Carried.Count)
        {
            return Refusals.Invalid.Because("The turn carries an event twice, or one that it has not got.");
        }

        Message[] messages = [.. actions.Where(one => !IsToItself(one)).Select(ToMessage).OfType<Message>()];
        var room = instance.State.Outbox.FindRoom(instance.Key, instance.Level);
        if ((CheckNumbers() ?? CheckSizes(messages) ?? room.Refuse(messages)) is { } refusal)
        {
            return refusal;
        }

        instance.Upgrade();
        instance.AppendTurn(turn.TakenAtMs, turn.LastEvent);
        var row = instance.Row;
        var status = row.Status == WorkflowStatus.Pending ? WorkflowStatus.Running : row.Status;
        instance.Row = row with { Status = status, CustomStatus = CustomStatus, Span = Span ?? row.Span };
        Array.ForEach(messages, message => instance.State.Send(instance.Key, message, instance.NowMs));
        for (var i = 0; i < actions.Count; i++)
        {
            Begin(actions[i], _stamped[i]);
        }

        instance.NoteActions(Numbers);
        instance.SendToItself([.. actions.Where(IsToItself)]);
        GoOn(Carried.Select(at => raised[(int)at]));
        return Outcome.Done(Value.Of(true));
    }

    private static string? FindFlaw(WorkflowEvent action) => action switch
    {
        { Type: EventTypes.Ended } => action.Status?.HasEnded() == true ? null : "A workflow has ended without a final status.",
        { Type: EventTypes.Continued or EventTypes.Raised } => null,
        { Id: null } => $"The action '{action.Type}' has no number.",
        { Type: EventTypes.TimerCreated } => action.DueMs is null ? "A timer has no time." : null,
        { Type: not (EventTypes.TaskScheduled or EventTypes.ChildStarted or EventTypes.Sent) } => $"There is no action '{action.Type}'.",
        { Name: null or "" } => $"The action '{action.Type}' has no name.",
        { Type: EventTypes.TaskScheduled } => null,
        _ => Encoding.UTF8.GetByteCount(action.Instance ?? "") is 0 or > WorkflowSettings.KeyBytesMax
            ? $"The id of the other instance of '{action.Name}' must have 1 to {WorkflowSettings.KeyBytesMax} bytes."
            : null,
    };

    private bool IsToItself(WorkflowEvent action) =>
        instance.HasLevel10 && action.Type == EventTypes.Sent && action.Instance == instance.Key;

    // WF5: whatever a worker makes of a history, it cannot ask for a step twice. Numbers grow, so the history is rarely read.
    private Outcome? CheckNumbers()
    {
        if (!instance.HasLevel10)
        {
            return null;
        }

        var next = instance.Row.Counts?.NextAction ?? long.MaxValue;
        var used = Numbers.Any(id => id < next || id == long.MaxValue) ? ListUsedNumbers() : [];
        foreach (var id in Numbers)
        {
            if (!used.Add(id))
            {
                return Refusals.Repeated.Because($"The code asks for step {id} a second time, so it does not fit its history.");
            }
        }

        return null;
    }

    // The SDK for Python retries a step that has failed under the same number.
    private HashSet<long> ListUsedNumbers()
    {
        var used = new HashSet<long>();
        foreach (var one in instance.Events)
        {
            if (EventTypes.IsAction(one.Type))
            {
                used.Add(one.Id!.Value);
            }
            else if (EventTypes.IsFailure(one.Type) && one.Id is { } id)
            {
                used.Remove(id);
            }
        }

        return used;
    }

    private Message? ToMessage(WorkflowEvent action) => action.Type switch
    {
        EventTypes.Sent =>
            Instance.ToMessage(action.Instance!, new WorkflowEvent(EventTypes.Raised) { Name = action.Name, Data = action.Data }),
        EventTypes.ChildStarted => Instance.ToMessage(
            action.Instance!,
            action with
            {
                Type = EventTypes.Started,
                Instance = instance.Key,
                Execution = instance.Row.Execution,
                ParentName = instance.Row.Name,
            }),
        _ => null,
    };

    private Outcome? CheckSizes(Message[] messages)
    {
        var bytes = _stamped.Sum(static json => (long)json.Length);
        return actions.Zip(_stamped, instance.CheckSize).FirstOrDefault(static refusal => refusal is not null)
            ?? CheckSum("The custom status has", Encoding.UTF8.GetByteCount(CustomStatus ?? ""), WorkflowSettings.EventBytesMax)
            ?? CheckSum("The actions of one turn have", bytes, WorkflowSettings.TurnBytesMax)
            ?? CheckSum("The children and sent events of one turn have", messages.Sum(static one => one.Bytes), Outbox.CallBytesMax)
            ?? (_last is null ? instance.CheckRoom(bytes) : null);

        static Outcome? CheckSum(string what, long bytes, int bytesMax) =>
            bytes > bytesMax ? Refusals.TooLarge.Because($"{what} {bytes} bytes, but at most {bytesMax} are allowed.") : null;
    }

    private void Begin(WorkflowEvent action, byte[] json)
    {
        if (action.Type is EventTypes.Ended or EventTypes.Continued or EventTypes.Raised)
        {
            return;
        }

        instance.Append(json);
        if (action.Type == EventTypes.TaskScheduled)
        {
            Tasks[action.Id!.Value] = instance.MakeWork(action, json);
        }
        else if (action.Type == EventTypes.TimerCreated)
        {
            instance.MakeWork(action, json);
        }
        else if (action.Type == EventTypes.ChildStarted && instance.HasLevel10)
        {
            instance.SetChild(new ChildRow(action.Instance!, instance.Row.Execution, action.Id!.Value, AwaitsResult: true));
        }
    }

    private void GoOn(IEnumerable<EventRow> carried)
    {
        switch (_last?.Type)
        {
            case EventTypes.Ended:
                instance.End(_last);
                break;
            case EventTypes.Continued:
                // In the next execution, it does not matter who has sent an event.
                var older = carried.Select(static row => (row.Read() with { Instance = null }).ToJson());
                instance.Continue(_last, older.Concat(_stamped.Where((_, at) => actions[at].Type == EventTypes.Raised)));
                break;
            default:
                instance.OfferTurn();
                break;
        }
    }
}
