using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>What clients, entities and other instances do to an instance. The answer is false if nothing has changed.</summary>
internal static class Arrivals
{
    private static readonly Outcome Changed = Outcome.Done(Value.Of(true));
    private static readonly Outcome Unchanged = Outcome.Done(Value.Of(false));

    /// <summary>Takes an event from outside.</summary>
    /// <param name="replaces">For a start: the statuses in which an instance with the id is replaced; null for the usual ones.</param>
    public static Outcome Accept(this Instance instance, WorkflowEvent arrived, IReadOnlyList<WorkflowStatus>? replaces = null)
    {
        // The sender has checked the size of an event between a parent and its child.
        if (arrived.Instance is null && instance.CheckSize(arrived, arrived.ToJson()) is { } tooLarge)
        {
            return tooLarge;
        }

        return arrived.Type switch
        {
            EventTypes.Started => instance.Start(arrived, replaces ?? instance.ListReplaced(arrived)),
            EventTypes.Rewound when instance.HasLevel10 && arrived.Instance is not null => Do(instance.RewindForParent, arrived),
            EventTypes.BranchAsked when instance.HasLevel10 => Do(instance.AnswerParent, arrived),
            _ when !instance.Exists => arrived.Instance is null ? Refusals.Lacks(instance.Key) : Unchanged,
            EventTypes.BranchEnded when instance.HasLevel10 => Do(instance.EndBranch, arrived),
            EventTypes.BranchRewound when instance.HasLevel10 => Do(instance.ReopenBranch, arrived),
            EventTypes.ChildCompleted or EventTypes.ChildFailed when instance.HasLevel10 => Do(instance.TakeEndOfChild, arrived),
            EventTypes.Terminated when instance.HasLevel10 => instance.Terminate(arrived),
            EventTypes.Raised when instance.AwaitsRepair => instance.Raise(arrived),
            _ when !instance.IsAlive => Unchanged,
            EventTypes.Raised => instance.Raise(arrived),
            EventTypes.Suspended => instance.Suspend(arrived),
            EventTypes.Resumed => instance.Resume(arrived),
            EventTypes.Terminated => instance.Terminate(arrived),
            EventTypes.ChildCompleted or EventTypes.ChildFailed => instance.TakeResult(arrived),
            _ => Refusals.Invalid.Because($"A workflow cannot get the event '{arrived.Type}'."),
        };
    }

    /// <summary>Deletes an instance that has ended, with the tasks that it has left behind.</summary>
    /// <param name="parent">If this is given, only a child of that instance is deleted.</param>
    public static Outcome Purge(this Instance instance, string? parent)
    {
        if (!instance.ExistsBelow(parent))
        {
            return Unchanged;
        }

        if (instance.IsAlive)
        {
            return Refusals.NotEnded.Because($"The workflow '{instance.Key}' is {instance.Row.Status.ToName()}. Terminate it first.");
        }

        instance.LeaveFamily();
        instance.State.Remove(instance.Key);
        return Changed;
    }

    /// <summary>Lists the children of an instance, if <see cref="Purge"/> would delete that instance.</summary>
    public static IEnumerable<string> ListPurgedWith(this Instance instance, string? parent) =>
        instance.ExistsBelow(parent) && !instance.IsAlive ? instance.ListChildren() : [];

    /// <summary>Whether <see cref="Purge"/> would be refused.</summary>
    public static bool StopsPurge(this Instance instance, string? parent) => instance.ExistsBelow(parent) && instance.IsAlive;

    /// <summary>Whether a start, a rewind or a termination of a child is still on its way. A purge must not pass it.</summary>
    public static bool IsSendingToChildren(this Instance instance) => instance.State.Outbox.ListOf(instance.Key)
        .Any(static one => one is { IsDead: false, Message.Method: EventTypes.Started or EventTypes.Rewound or EventTypes.Terminated });

    private static Outcome Do(Action<WorkflowEvent> take, WorkflowEvent arrived)
    {
        take(arrived);
        return Changed;
    }

    private static bool ExistsBelow(this Instance instance, string? parent) =>
        instance.Exists && (parent is null || instance.State.GetStart(instance.Key).Instance == parent);

    // A failed instance waits for a person, and a new one would do its steps again. Only its parent may retry it under the same id.
    private static IReadOnlyList<WorkflowStatus> ListReplaced(this Instance instance, WorkflowEvent start) =>
        instance.AwaitsRepair && !(start.Instance is { } parent && instance.ExistsBelow(parent))
            ? [.. WorkflowStatuses.Ended.Where(static status => status != WorkflowStatus.Failed)]
            : WorkflowStatuses.Ended;

    private static Outcome Start(this Instance instance, WorkflowEvent start, IReadOnlyList<WorkflowStatus> replaces)
    {
        if (string.IsNullOrEmpty(start.Name))
        {
            return Refusals.Invalid.Because("A workflow needs a name.");
        }

        if (instance.Exists && !replaces.Contains(instance.Row.Status))
        {
            var reason = $"An instance with the id '{instance.Key}' already exists. It is {instance.Row.Status.ToName()}.";
            instance.TellParent(start, Family.ToFailure(WorkflowEvent.Fail(Refusals.Exists.Code, reason, isFinal: false)));
            return start.Instance is null ? Refusals.Exists.Because(reason) : Changed;
        }

        if (instance.IsAlive && !replaces.Contains(WorkflowStatus.Terminated))
        {
            return Refusals.Invalid.Because(
                $"The start would terminate '{instance.Key}', but may not replace a terminated instance. Change its dedupe statuses.");
        }

        if (instance.IsAlive)
        {
            instance.Terminate(new WorkflowEvent(EventTypes.Terminated));
        }

        // WF10: if a parent uses an id again, as a retry does, the children of the earlier instance stay its descendants.
        var keepsChildren = instance.HasLevel10 && start.Instance is { } parent && instance.ExistsBelow(parent);
        if (keepsChildren)
        {
            instance.Upgrade();
        }

        if (instance.Exists)
        {
            instance.Clear(keepsChildren);
        }

        instance.Begin(start, WorkflowStatus.Pending, instance.NowMs);
        return Changed;
    }

    // WF3: tasks that the earlier execution has left behind still run.
    private static void Clear(this Instance instance, bool keepsChildren)
    {
        instance.LeaveFamily();
        foreach (var table in Enum.GetValues<Table>())
        {
            instance.State.Remove(
                instance.Key, table, row => row is not WorkRow { IsTask: true } && !(keepsChildren && row is ChildRow or InstanceRow));
        }
    }

    private static Outcome Raise(this Instance instance, WorkflowEvent raised)
    {
        var json = instance.Stamp(raised);
        if ((raised.Type == EventTypes.Raised ? instance.CheckRoomForEvent(json.Length) : instance.CheckRoom(json.Length)) is { } full)
        {
            return full;
        }

        instance.Receive(json);
        return Changed;
    }

    // A turn that is under way still ends.
    private static Outcome Suspend(this Instance instance, WorkflowEvent suspended)
    {
        if (instance.Row.Status == WorkflowStatus.Suspended)
        {
            return Unchanged;
        }

        if (instance.Raise(suspended) is { IsDone: false } full)
        {
            return full;
        }

        instance.Row = instance.Row with { Status = WorkflowStatus.Suspended };
        if (instance.FindWork(WorkRow.TurnNumber) is { Token: 0 } or { IsReady: true })
        {
            instance.SetWork(WorkRow.TurnNumber, null);
        }

        return Changed;
    }

    private static Outcome Resume(this Instance instance, WorkflowEvent resumed)
    {
        if (instance.Row is not { Status: WorkflowStatus.Suspended } row)
        {
            return Unchanged;
        }

        instance.Row = row with { Status = row.HistoryCount == 0 ? WorkflowStatus.Pending : WorkflowStatus.Running };
        instance.Receive(instance.Stamp(resumed));
        return Changed;
    }

    // It needs no worker, so it also ends an instance whose code is gone or hangs.
    private static Outcome Terminate(this Instance instance, WorkflowEvent terminated)
    {
        if (terminated.Instance is not null && !instance.IsChildOf(terminated))
        {
            return Unchanged;
        }

        // WF10: the termination passes through an instance that has ended.
        if (!instance.IsAlive)
        {
            return terminated.IsRecursive && instance.PassOn(terminated) ? Changed : Unchanged;
        }

        instance.Upgrade();
        instance.AppendTurn(instance.NowMs, lastEvent: long.MaxValue);
        instance.Append(instance.Stamp(terminated));
        instance.State.Remove(instance.Key, Table.Work);
        if (terminated.IsRecursive)
        {
            instance.PassOn(terminated);
        }

        instance.End(new WorkflowEvent(EventTypes.Ended) { Status = WorkflowStatus.Terminated, Data = terminated.Data });
        return Changed;
    }

    // A child that is rewound ends twice. The code gets only the result that it waits for.
    private static void TakeEndOfChild(this Instance instance, WorkflowEvent result)
    {
        instance.Upgrade();
        if (instance.FindChild(result) is not { } child)
        {
            return;
        }

        if (child.AwaitsResult && instance.KeepsResults)
        {
            instance.TakeResult(result with { LeavesChildren = false });
        }

        instance.NoteResult(child, result);
    }

    // WF4: a result for an earlier execution is dropped.
    private static Outcome TakeResult(this Instance instance, WorkflowEvent result)
    {
        if (result.Execution != instance.Row.Execution)
        {
            return Unchanged;
        }

        if (instance.Raise(result) is { IsDone: false } full)
        {
            var failed = result with { Type = EventTypes.ChildFailed, Data = null, Failure = WorkflowEvent.Fail(full.Code, full.Message) };
            instance.Receive(instance.Stamp(failed));
        }

        return Changed;
    }
}
