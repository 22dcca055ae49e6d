using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>
/// WF10: an instance has a row for each child whose <i>branch</i>, the child with its descendants, may still run. So each running
/// descendant is at the end of a chain of rows.
/// </summary>
internal static class Family
{
    // An endless workflow must not grow for ever.
    private const int EndedChildrenMax = 10_000;

    // Each child gets a copy of the output of a termination.
    private const int PassedOutputCharsMax = 1024;

    public static bool HasOpenChildren(this Instance instance) => instance.ListRows(Table.Child).Any();

    public static ChildRow? FindChild(this Instance instance, WorkflowEvent sent) =>
        (ChildRow?)instance.State.Find(instance.ToRowKey(sent.Execution ?? 0, sent.Id ?? 0));

    public static void SetChild(this Instance instance, ChildRow child) =>
        instance.State.Set(instance.ToRowKey(child.Execution, child.Id), child);

    /// <summary>Makes the rows for the children of this execution. It reads the whole history.</summary>
    public static List<ChildRow> ListChildrenOfHistory(this Instance instance)
    {
        var events = instance.Events
            .Where(static one => one.Type is EventTypes.ChildStarted or EventTypes.ChildCompleted or EventTypes.ChildFailed)
            .ToLookup(static one => one.Type, static one => (one.Id, one.Instance));
        var answered = events[EventTypes.ChildCompleted].Concat(events[EventTypes.ChildFailed]).Select(static one => one.Id).ToHashSet();
        return [.. events[EventTypes.ChildStarted].Select(ToRow)];

        // Below this level, an instance that has ended has dropped the results.
        ChildRow ToRow((long? Id, string? Instance) child) => new(
            child.Instance!, instance.Row.Execution, child.Id!.Value, AwaitsResult: instance.IsAlive && !answered.Contains(child.Id));
    }

    /// <summary>Lists the ids of all children that it knows.</summary>
    public static IEnumerable<string> ListChildren(this Instance instance) => instance.ListChildrenOfHistory()
        .Concat(instance.ListRows(Table.Child))
        .Concat(instance.ListRows(Table.EndedChild))
        .Select(static child => child.Key)
        .Distinct();

    /// <summary>Whether it exists, and the sender of a message has started it.</summary>
    public static bool IsChildOf(this Instance instance, WorkflowEvent sent) => instance.Exists
        && instance.State.GetStart(instance.Key) is var start && start.Instance == sent.Instance && start.Execution == sent.Execution;

    /// <summary>Sends a termination to each child whose branch may still run. Returns whether there is one.</summary>
    public static bool PassOn(this Instance instance, WorkflowEvent terminated)
    {
        List<ChildRow> children = instance.Row.Counts is null ? instance.ListChildrenOfHistory() : [.. instance.ListRows(Table.Child)];
        children.RemoveAll(child => !instance.HasLevel10 && !child.AwaitsResult);
        terminated = instance.HasLevel10 && terminated.Data?.Length > PassedOutputCharsMax ? terminated with { Data = null } : terminated;
        children.ForEach(child => instance.Send(child.Key, terminated with { Instance = instance.Key, Execution = child.Execution }));
        return children.Count > 0;
    }

    /// <summary>Sends the result of a start, if a parent has made it.</summary>
    public static void TellParent(this Instance instance, WorkflowEvent start, WorkflowEvent told)
    {
        if (start.Instance is { } parent)
        {
            instance.Send(parent, told with { Id = start.Id, Execution = start.Execution, Instance = instance.Key });
        }
    }

    public static void TellParent(this Instance instance, string type) =>
        instance.TellParent(instance.State.GetStart(instance.Key), new WorkflowEvent(type));

    /// <summary>Sends the parent the result of an instance that has ended.</summary>
    public static void ReportEnd(this Instance instance, WorkflowEvent ended)
    {
        var status = ended.Status!.Value.ToName();
        var result = ended.Status == WorkflowStatus.Completed
            ? new WorkflowEvent(EventTypes.ChildCompleted) { Data = ended.Data }
            : ToFailure(ended.Failure ?? WorkflowEvent.Fail($"workflow.{status}", $"The workflow '{instance.Key}' has ended as {status}."));
        instance.TellParent(instance.State.GetStart(instance.Key), result with { LeavesChildren = instance.HasOpenChildren() });
    }

    public static WorkflowEvent ToFailure(byte[] failure) => new(EventTypes.ChildFailed) { Failure = failure };

    /// <summary>An instance that is deleted cannot tell its parent later that its branch has ended.</summary>
    public static void LeaveFamily(this Instance instance)
    {
        if (instance.HasOpenChildren())
        {
            instance.TellParent(EventTypes.BranchEnded);
        }
    }

    /// <summary>Notes that a child has sent its result.</summary>
    public static void NoteResult(this Instance instance, ChildRow child, WorkflowEvent result)
    {
        if (result.LeavesChildren)
        {
            instance.SetChild(child with { AwaitsResult = false });
        }
        else
        {
            instance.CloseBranch(child);
        }
    }

    /// <summary>A row may stay although its branch has ended: it is from a lower level, or the message was lost with its group.</summary>
    public static void AskChildren(this Instance instance)
    {
        foreach (var child in instance.ListRows(Table.Child).ToList())
        {
            instance.TellChild(child, new WorkflowEvent(EventTypes.BranchAsked));
        }
    }

    public static void TellChild(this Instance instance, ChildRow child, WorkflowEvent told) =>
        instance.Send(child.Key, told with { Instance = instance.Key, Execution = child.Execution, Id = child.Id });

    /// <summary>Takes <see cref="EventTypes.BranchAsked"/>. A branch that still runs tells its end later.</summary>
    public static void AnswerParent(this Instance instance, WorkflowEvent asked)
    {
        var isChild = instance.IsChildOf(asked);
        if (isChild)
        {
            instance.Upgrade();
        }

        if (!isChild || !(instance.IsAlive || instance.HasOpenChildren()))
        {
            instance.TellParent(asked, new WorkflowEvent(EventTypes.BranchEnded));
        }
        else if (!instance.IsAlive)
        {
            instance.AskChildren();
        }
    }

    /// <summary>Takes <see cref="EventTypes.BranchEnded"/>. If the instance was rewound meanwhile, it waits for a new result.</summary>
    public static void EndBranch(this Instance instance, WorkflowEvent told)
    {
        if (instance.FindChild(told) is { } child && !(child.AwaitsResult && instance.IsAlive))
        {
            instance.CloseBranch(child);
        }
    }

    /// <summary>Takes <see cref="EventTypes.BranchRewound"/>.</summary>
    public static void ReopenBranch(this Instance instance, WorkflowEvent told)
    {
        // Another instance may have taken the id of the parent.
        if (told is not { Instance: { } key, Execution: { } execution, Id: { } id } || execution > instance.Row.Execution
            || WorkflowState.ToTimeMs(execution) < instance.Row.CreatedAtMs)
        {
            return;
        }

        instance.Upgrade();
        if (!instance.IsAlive && !instance.HasOpenChildren())
        {
            instance.TellParent(EventTypes.BranchRewound);
        }

        instance.SetChild(instance.FindChild(told) ?? new ChildRow(key, execution, id, AwaitsResult: false));
    }

    private static void CloseBranch(this Instance instance, ChildRow child)
    {
        var counts = instance.Row.Counts!;
        instance.State.Set(instance.ToRowKey(child.Execution, child.Id), null);
        instance.State.Set(new RowKey(instance.Key, Table.EndedChild, counts.EndedChildren), child with { AwaitsResult = false });
        if (counts.EndedChildren >= EndedChildrenMax)
        {
            instance.State.Set(new RowKey(instance.Key, Table.EndedChild, counts.EndedChildren - EndedChildrenMax), null);
        }

        instance.Row = instance.Row with { Counts = counts with { EndedChildren = counts.EndedChildren + 1 } };
        if (!instance.IsAlive && !instance.HasOpenChildren())
        {
            instance.TellParent(EventTypes.BranchEnded);
            instance.ResumeExpiry();
        }
    }

    private static IEnumerable<ChildRow> ListRows(this Instance instance, Table table) =>
        instance.State.List<ChildRow>(instance.Key, table).Select(static one => one.Row);

    private static RowKey ToRowKey(this Instance instance, long execution, long id) =>
        new(instance.Key, Table.Child, ChildRow.ToNumber(execution, id));
}
