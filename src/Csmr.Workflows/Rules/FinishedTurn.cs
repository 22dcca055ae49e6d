using System.Text;
using Csmr.Messages;
using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>Stores what a worker has decided in a turn: its events, tasks, timers and messages, all or nothing (WF2).</summary>
internal sealed class FinishedTurn(Instance instance, IReadOnlyList<WorkflowEvent> actions)
{
    private readonly byte[][] _stamped = [.. actions.Select(instance.Stamp)];
    private readonly WorkflowEvent? _last = actions.FirstOrDefault(static one => one.Type is EventTypes.Ended or EventTypes.Continued);

    public string? CustomStatus { get; init; }

    public string? Span { get; init; }

    /// <summary>The number of each new task, by the number that the workflow's code gave it.</summary>
    public Dictionary<long, long> Tasks { get; } = [];

    /// <summary>Checks the turn, and stores it.</summary>
    /// <returns>False if the token is not that of the turn (WF1).</returns>
    public Outcome Store(long token)
    {
        if (token <= 0 || instance.FindWork(WorkRow.TurnNumber) is not { } turn || turn.Token != token)
        {
            return Outcome.Done(Value.Of(false));
        }

        if (actions.Select(FindFlaw).FirstOrDefault(static flaw => flaw is not null) is { } flaw)
        {
            return Refusals.Invalid.Because(flaw);
        }

        Message[] messages = [.. actions.Select(ToMessage).OfType<Message>()];
        if ((CheckSizes(messages) ?? instance.State.Outbox.FindRoom(instance.Key, instance.Level).Refuse(messages)) is { } refusal)
        {
            return refusal;
        }

        instance.AppendTurn(turn.TakenAtMs, turn.LastEvent);
        var row = instance.Row;
        var status = row.Status == WorkflowStatus.Pending ? WorkflowStatus.Running : row.Status;
        instance.Row = row with { Status = status, CustomStatus = CustomStatus, Span = Span ?? row.Span };
        Array.ForEach(messages, message => instance.State.Send(instance.Key, message, instance.NowMs));
        for (var i = 0; i < actions.Count; i++)
        {
            Begin(actions[i], _stamped[i]);
        }

        GoOn();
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
        return actions.Zip(_stamped, Refusals.CheckSize).FirstOrDefault(static refusal => refusal is not null)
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
            var number = Tasks[action.Id!.Value] = instance.NextNumber();
            instance.OfferWork(number, new WorkRow(WorkType.OfTask(action), instance.Row.Execution, json));
        }
        else if (action.Type == EventTypes.TimerCreated)
        {
            var timer = new WorkRow(new WorkType(WorkKind.Timer, "", ""), instance.Row.Execution, json);
            instance.SetWork(instance.NextNumber(), timer with { DueAtMs = Math.Max(1, action.DueMs!.Value) });
        }
    }

    private void GoOn()
    {
        switch (_last?.Type)
        {
            case EventTypes.Ended:
                instance.End(_last);
                break;
            case EventTypes.Continued:
                Continue(_last);
                break;
            default:
                instance.OfferTurn();
                break;
        }
    }

    // WF4: the events that have arrived during the turn follow those that the workflow has not used.
    private void Continue(WorkflowEvent continued)
    {
        var (before, start) = (instance.Row, instance.State.GetStart(instance.Key));
        var arrived = instance.Inbox.Select(static one => one.Row.Json)
            .Where(static json => WorkflowEvent.Read(json).Type is EventTypes.Raised or EventTypes.Suspended or EventTypes.Resumed);
        byte[][] carried = [.. _stamped.Where((_, at) => actions[at].Type == EventTypes.Raised), .. arrived];
        instance.StopWaiting();
        instance.State.Remove(instance.Key, static (place, _) => place.Table == Table.History);
        start = start with { Data = continued.Data, Version = continued.Version ?? start.Version, DueMs = null };
        instance.Begin(start, before.Status, before.CreatedAtMs);
        instance.Row = instance.Row with { CustomStatus = before.CustomStatus };
        Array.ForEach(carried, instance.Receive);
    }
}
