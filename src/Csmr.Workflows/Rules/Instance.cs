using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>One instance during one call: the changes that all rules are made of. It may not exist.</summary>
internal sealed class Instance(WorkflowState state, WorkflowSettings settings, string key, long nowMs)
{
    public WorkflowState State => state;

    /// <summary>The level of its group.</summary>
    public int Level => state.Level;

    /// <summary>Whether the rules of <see cref="Replay.EndsWorkflows"/> count.</summary>
    public bool HasLevel10 => Level >= Replay.EndsWorkflows;

    public WorkflowSettings Settings => settings;

    public string Key => key;

    public long NowMs => nowMs;

    public bool Exists => state.FindInstance(key) is not null;

    /// <summary>Whether it exists and has not ended.</summary>
    public bool IsAlive => state.FindInstance(key) is { } row && !row.Status.HasEnded();

    /// <summary>Whether a turn may still come. After a failure, a rewind needs the results that have arrived meanwhile (WF9).</summary>
    public bool KeepsResults => IsAlive || (HasLevel10 && state.FindInstance(key)?.Status == WorkflowStatus.Failed);

    /// <summary>Whether it has failed, and stays with its events until somebody rewinds or purges it.</summary>
    public bool AwaitsRepair => Level >= Levels.KeepsFailedWork && state.FindInstance(key)?.Status == WorkflowStatus.Failed;

    public InstanceRow Row
    {
        get => state.FindInstance(key)!;
        set => state.SetInstance(key, value with { UpdatedAtMs = nowMs });
    }

    public IEnumerable<(long Number, EventRow Row)> Inbox => state.List<EventRow>(key, Table.Inbox);

    public IEnumerable<(long Number, EventRow Row)> History => state.List<EventRow>(key, Table.History);

    public IEnumerable<(long Number, WorkRow Row)> Work => state.List<WorkRow>(key, Table.Work);

    /// <summary>The history and the inbox, without what a rewind has taken back. It parses each event.</summary>
    public IEnumerable<WorkflowEvent> Events =>
        History.Concat(Inbox).Select(static one => one.Row.Read()).Where(static one => !one.IsUndone);

    /// <summary>The last row of the history; null if it is empty.</summary>
    public EventRow? LastRow => (EventRow?)state.Find(new RowKey(key, Table.History, Row.HistoryCount - 1));

    /// <summary>The last event of an instance that has ended.</summary>
    public WorkflowEvent EndEvent => LastRow!.Read();

    public static Message ToMessage(string receiver, WorkflowEvent sent) =>
        new(new Receiver(Receiver.Workflow, receiver), sent.Type, sent.ToJson());

    public long NextNumber() => state.NextNumber(nowMs);

    public WorkRow? FindWork(long number) => (WorkRow?)state.Find(new RowKey(key, Table.Work, number));

    public void SetWork(long number, WorkRow? work) => state.Set(new RowKey(key, Table.Work, number), work);

    /// <summary>Lets work wait for a time. If that has come, the work is ready.</summary>
    public void OfferWork(long number, WorkRow work, long atMs = 0) =>
        SetWork(number, work with { DueAtMs = atMs > nowMs ? atMs : 0, Since = NextNumber(), IsLeaseFresh = false });

    public byte[] Stamp(WorkflowEvent one) => (one with { AtMs = nowMs }).ToJson();

    /// <summary>WF6: returns the refusal if the history has no room for a raised event; else null.</summary>
    public Outcome? CheckRoomForEvent(long bytes)
    {
        var bytesMax = settings.GetHistoryBytesMax(state.Chosen);
        return Row.Bytes + bytes <= bytesMax ? null : Refusals.TooLarge.Because(
            $"The history of workflow '{key}' would have more than {bytesMax} bytes. Let it continue as new, or split it into children.");
    }

    /// <summary>Does the same for a step. Raised events do not take its room, or a backlog would let the instance fail (WF4).</summary>
    public Outcome? CheckRoom(long bytes) => CheckRoomForEvent(bytes - (Row.Counts?.RaisedBytes ?? 0));

    public void Send(string receiver, WorkflowEvent sent) => state.Send(key, ToMessage(receiver, sent), nowMs);

    /// <summary>Begins an execution. The instance has no events.</summary>
    public void Begin(WorkflowEvent start, WorkflowStatus status, long createdAtMs)
    {
        Row = new InstanceRow(status, start.Name!, start.Version ?? "", NextNumber(), createdAtMs)
        {
            StartAtMs = Math.Max(0, start.DueMs ?? 0),
            Counts = HasLevel10 ? new InstanceCounts(0, 0, state.FindInstance(key)?.Counts?.EndedChildren ?? 0) : null,
        };
        Receive(Stamp(start));
    }

    /// <summary>WF4: keeps an event for the next turn that is taken.</summary>
    public void Receive(byte[] json)
    {
        var (row, received) = (Row, new EventRow(json));
        state.Set(new RowKey(key, Table.Inbox, NextNumber()), received);
        var counts = received.IsRaised && row.Counts is { } old ? old with { RaisedBytes = old.RaisedBytes + json.Length } : row.Counts;
        Row = row with { Bytes = row.Bytes + json.Length, Counts = counts };
        OfferTurn();
    }

    /// <summary>Makes a turn if events wait, and the instance may run.</summary>
    public void OfferTurn()
    {
        if (Row.Status is WorkflowStatus.Pending or WorkflowStatus.Running && FindWork(WorkRow.TurnNumber) is null && Inbox.Any())
        {
            MakeTurn();
        }
    }

    public void MakeTurn()
    {
        var row = Row;
        OfferWork(WorkRow.TurnNumber, new WorkRow(new WorkType(WorkKind.Turn, row.Name, row.Version), row.Execution, []), row.StartAtMs);
    }

    /// <summary>Makes the work of a task or a timer that the history has.</summary>
    /// <returns>The number of the work.</returns>
    public long MakeWork(WorkflowEvent action, byte[] json)
    {
        var number = NextNumber();
        if (action.Type == EventTypes.TaskScheduled)
        {
            OfferWork(number, new WorkRow(WorkType.OfTask(action), Row.Execution, json));
        }
        else
        {
            var timer = new WorkRow(new WorkType(WorkKind.Timer, "", ""), Row.Execution, json);
            SetWork(number, timer with { DueAtMs = Math.Max(1, action.DueMs!.Value) });
        }

        return number;
    }

    public void Append(byte[] json)
    {
        var row = Row;
        state.Set(new RowKey(key, Table.History, row.HistoryCount), new EventRow(json));
        Row = row with { HistoryCount = row.HistoryCount + 1, Bytes = row.Bytes + json.Length };
    }

    /// <summary>Lists the history and the inbox with their row keys, also what a rewind has taken back.</summary>
    public IEnumerable<KeyedEvent> ListKeyed() =>
        from table in (Table[])[Table.History, Table.Inbox]
        from one in state.List<EventRow>(key, table)
        select new KeyedEvent(new RowKey(key, table, one.Number), one.Row.Read());

    /// <summary>Stores an event with other marks.</summary>
    public void Replace(RowKey rowKey, WorkflowEvent marked)
    {
        var json = marked.ToJson();
        Row = Row with { Bytes = Row.Bytes + json.Length - ((EventRow)state.Find(rowKey)!).Json.Length };
        state.Set(rowKey, new EventRow(json));
    }

    /// <summary>Ends the turn, and moves the events that it has seen from the inbox to the history.</summary>
    public void AppendTurn(long atMs, long lastEvent)
    {
        SetWork(WorkRow.TurnNumber, null);
        Append(new WorkflowEvent(EventTypes.Turn) { AtMs = atMs }.ToJson());
        foreach (var number in Inbox.Select(static one => one.Number).TakeWhile(number => number <= lastEvent).ToList())
        {
            var seen = (EventRow)state.Find(new RowKey(key, Table.Inbox, number))!;
            state.Set(new RowKey(key, Table.Inbox, number), null);
            Row = Row with { Bytes = Row.Bytes - seen.Json.Length };
            Append(seen.Json);
        }
    }

    /// <summary>Removes the turn and the timers. Tasks stay, because each one runs at least once (WF3).</summary>
    public void StopWaiting() => state.Remove(key, Table.Work, static row => row is WorkRow { Type.Kind: WorkKind.Turn or WorkKind.Timer });

    /// <summary>Ends the instance, and tells its parent.</summary>
    public void End(WorkflowEvent ended)
    {
        Append(Stamp(ended));
        StopWaiting();
        Row = Row with { Status = ended.Status!.Value };
        if (!KeepsResults)
        {
            state.Remove(key, Table.Inbox);
        }

        this.BeginExpiry();
        this.ReportEnd(ended);
    }

    /// <summary>
    /// Gives an instance of a lower level its counts and the rows of its children. A rule that needs them calls it after its last refusal.
    /// </summary>
    public void Upgrade()
    {
        if (!HasLevel10 || Row.Counts is not null)
        {
            return;
        }

        var actions = Events.Where(static one => EventTypes.IsAction(one.Type)).Select(static one => one.Id!.Value);
        var raisedBytes = History.Concat(Inbox).Where(static one => one.Row.IsRaised).Sum(static one => (long)one.Row.Json.Length);
        this.ListChildrenOfHistory().ForEach(this.SetChild);
        Row = Row with { Counts = new InstanceCounts(NextAction: 0, raisedBytes, EndedChildren: 0) };
        NoteActions(actions);
    }

    /// <summary>Notes the numbers of actions that the history has got.</summary>
    public void NoteActions(IEnumerable<long> ids)
    {
        if (Row.Counts is { } counts && ids.Append(-1).Max() is var highest && highest >= counts.NextAction)
        {
            Row = Row with { Counts = counts with { NextAction = Math.Min(highest, long.MaxValue - 1) + 1 } };
        }
    }
}
