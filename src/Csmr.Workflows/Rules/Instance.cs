using Csmr.Messages;
using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>One instance during one call: the changes that all rules are made of. It may not exist.</summary>
internal sealed class Instance(WorkflowState state, WorkflowSettings settings, string key, long nowMs)
{
    public WorkflowState State => state;

    /// <summary>The level of its group.</summary>
    public int Level { get; init; } = Levels.RunsWorkflows;

    public WorkflowSettings Settings => settings;

    public string Key => key;

    public long NowMs => nowMs;

    public bool Exists => state.FindInstance(key) is not null;

    /// <summary>Whether it exists and has not ended.</summary>
    public bool IsAlive => state.FindInstance(key) is { } row && !row.Status.HasEnded();

    public InstanceRow Row
    {
        get => state.FindInstance(key)!;
        set => state.Set(new Place(key, Table.Instance, 0), value with { UpdatedAtMs = nowMs });
    }

    public IEnumerable<(long Number, EventRow Row)> Inbox => state.List<EventRow>(key, Table.Inbox);

    public static Message ToMessage(string receiver, WorkflowEvent sent) =>
        new(new Receiver(Receiver.Workflow, receiver), sent.Type, sent.ToJson());

    public long NextNumber() => state.NextNumber(nowMs);

    public WorkRow? FindWork(long number) => (WorkRow?)state.Find(new Place(key, Table.Work, number));

    public void SetWork(long number, WorkRow? work) => state.Set(new Place(key, Table.Work, number), work);

    /// <summary>Lets work wait for a time. If that has come, the work is ready.</summary>
    public void OfferWork(long number, WorkRow work, long atMs = 0) =>
        SetWork(number, work with { DueAtMs = atMs > nowMs ? atMs : 0, Since = NextNumber(), IsLeaseFresh = false });

    public byte[] Stamp(WorkflowEvent one) => (one with { AtMs = nowMs }).ToJson();

    /// <summary>WF6: returns the refusal if the history has no room; else null.</summary>
    public Outcome? CheckRoom(long bytes) => Row.Bytes + bytes <= settings.HistoryBytesMax ? null : Refusals.TooLarge.Because(
        $"The history of workflow '{key}' would have more than {settings.HistoryBytesMax} bytes. "
        + "Let it continue as new, or split it into children.");

    public void Send(string receiver, WorkflowEvent sent) => state.Send(key, ToMessage(receiver, sent), nowMs);

    /// <summary>Begins an execution. The instance has no events.</summary>
    public void Begin(WorkflowEvent start, WorkflowStatus status, long createdAtMs)
    {
        Row = new InstanceRow(status, start.Name!, start.Version ?? "", NextNumber(), createdAtMs)
        {
            StartAtMs = Math.Max(0, start.DueMs ?? 0),
        };
        Receive(Stamp(start));
    }

    /// <summary>WF4: keeps an event for the next turn that is taken.</summary>
    public void Receive(byte[] json)
    {
        state.Set(new Place(key, Table.Inbox, NextNumber()), new EventRow(json));
        Row = Row with { Bytes = Row.Bytes + json.Length };
        OfferTurn();
    }

    /// <summary>Makes a turn if events wait, and the instance may run.</summary>
    public void OfferTurn()
    {
        if (Row is { Status: WorkflowStatus.Pending or WorkflowStatus.Running } row && FindWork(WorkRow.TurnNumber) is null && Inbox.Any())
        {
            OfferWork(
                WorkRow.TurnNumber, new WorkRow(new WorkType(WorkKind.Turn, row.Name, row.Version), row.Execution, []), row.StartAtMs);
        }
    }

    public void Append(byte[] json)
    {
        var row = Row;
        state.Set(new Place(key, Table.History, row.HistoryCount), new EventRow(json));
        Row = row with { HistoryCount = row.HistoryCount + 1, Bytes = row.Bytes + json.Length };
    }

    /// <summary>Ends the turn, and moves the events that it has seen from the inbox to the history.</summary>
    public void AppendTurn(long atMs, long lastEvent)
    {
        SetWork(WorkRow.TurnNumber, null);
        Append(new WorkflowEvent(EventTypes.Turn) { AtMs = atMs }.ToJson());
        foreach (var (number, seen) in Inbox.TakeWhile(one => one.Number <= lastEvent).ToList())
        {
            state.Set(new Place(key, Table.Inbox, number), null);
            Row = Row with { Bytes = Row.Bytes - seen.Json.Length };
            Append(seen.Json);
        }
    }

    /// <summary>Removes the inbox, the turn and the timers. Tasks stay, because each one runs at least once (WF3).</summary>
    public void StopWaiting() => state.Remove(
        key, static (place, row) => place.Table == Table.Inbox || row is WorkRow { Type.Kind: WorkKind.Turn or WorkKind.Timer });

    /// <summary>Ends the instance, and tells its parent.</summary>
    public void End(WorkflowEvent ended)
    {
        var status = ended.Status!.Value;
        Append(Stamp(ended));
        StopWaiting();
        Row = Row with { Status = status };
        OfferWork(NextNumber(), new WorkRow(new WorkType(WorkKind.Expiry, "", ""), Row.Execution, []), nowMs + settings.KeepMs);
        var failure = status == WorkflowStatus.Completed ? null
            : ended.Failure ?? WorkflowEvent.Fail($"workflow.{status.ToName()}", $"The workflow '{key}' has ended as {status.ToName()}.");
        TellParent(state.GetStart(key), ended.Data, failure);
    }

    /// <summary>Sends the result of a start, if a parent has made it.</summary>
    public void TellParent(WorkflowEvent start, string? result, byte[]? failure)
    {
        if (start.Instance is { } parent)
        {
            var answer = failure is null ? new(EventTypes.ChildCompleted) { Data = result }
                : new WorkflowEvent(EventTypes.ChildFailed) { Failure = failure };
            Send(parent, answer with { Id = start.Id, Execution = start.Execution, Instance = key });
        }
    }

    /// <summary>Lists the children that the history has started, with whether it has their results.</summary>
    public IEnumerable<(string Key, bool HasEnded)> ListChildren()
    {
        var events =
            state.List<EventRow>(key, Table.History).Select(static one => WorkflowEvent.Read(one.Row.Json)).ToLookup(one => one.Type);
        var ended = events[EventTypes.ChildCompleted].Concat(events[EventTypes.ChildFailed]).Select(static one => one.Id).ToHashSet();
        return events[EventTypes.ChildStarted].Select(child => (child.Instance!, ended.Contains(child.Id)));
    }
}
