using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>
/// Keeps the trouble of another group away from this one (M8 to M10). The group gives up each overdue operation that it may give up.
/// The others are stuck: they keep their keys, and the group refuses all work that would wait behind them.
/// </summary>
internal sealed class StuckCalls(
    ExecutionOrder order, OpenRequests requests, Channels channels, StepExecutor steps, UndecidedSteps undecided, OwedMessages owed)
{
    // Only saves searches. It is true at first, because a snapshot may have stuck operations.
    private bool _mayHaveStuck = true;

    public bool HasStuck => _mayHaveStuck = _mayHaveStuck && order.All.Any(static one => one is Composite { IsStuck: true });

    /// <summary>Finds the arrival of the oldest composite operation that may become overdue; null if there is none.</summary>
    public long? FindOldestMs()
    {
        for (var i = 0; i < order.All.Count; i++)
        {
            if (order.All[i] is Composite { IsOverdue: false } composite)
            {
                return composite.SinceMs;
            }
        }

        return null;
    }

    /// <summary>Measures the overdue operations, and the messages to silent groups.</summary>
    public (int Count, long Bytes) Measure()
    {
        var overdue = order.All.OfType<Composite>().Where(static one => one.IsOverdue).ToArray();
        return (overdue.Length, overdue.Sum(static one => one.Bytes + one.ImageBytes) + channels.SilentBytes);
    }

    /// <summary>All composite operations that have arrived until a time are overdue.</summary>
    public void NoteOverdue(long untilMs)
    {
        foreach (var composite in order.All.OfType<Composite>().Where(one => one.SinceMs <= untilMs && !one.IsOverdue))
        {
            composite.IsOverdue = _mayHaveStuck = true;
            foreach (var group in OwedMessages.ListWithoutProposal(composite))
            {
                channels.NoteLate(group);
            }
        }

        GiveUpAll(FindOwnCause);
        GiveUpAll(operation => FindCause(operation.Footprint));
    }

    /// <summary>Finds the refusal of a command that would wait behind a stuck operation; null if it would not.</summary>
    public CommandReply? FindRejection(Footprint footprint) => FindCause(footprint) is { } group ? CommandReply.Blocked(group) : null;

    /// <summary>Finds the refusal of an operation that names a silent group, or would wait behind a stuck operation.</summary>
    public CommandReply? FindRejection(MulticastCall call, ICompositeRun run, int self) =>
        FindSilent(call) is { } silent ? CommandReply.Blocked(silent)
        : HasStuck ? FindRejection(steps.GetFootprint(run, self))
        : null;

    /// <summary>Whether a new operation would stand behind a write that needs a group which the operation does not need.</summary>
    public bool MayWaitForOtherGroups(MulticastCall call, Footprint footprint)
    {
        foreach (var other in order.FindConflicts(footprint))
        {
            if (other is Composite { ReadsOnly: false } write && !call.HasAllGroupsOf(write.Call))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Rolls back the steps of an operation, frees its keys and answers it.</summary>
    public void GiveUp(Composite composite, GroupId waitsFor)
    {
        if (!composite.IsGivenUp)
        {
            composite.GivenUpFor = waitsFor;
            undecided.RollBack(composite);
            order.Free(composite);
            requests.GiveUp(composite);
        }
    }

    private static bool MayGiveUp(OrderedOperation operation) => operation is Composite composite
        ? !composite.IsGivenUp && (composite.ReadsOnly || composite.IsDeliveryBeforeItsSteps || !composite.HasPromised(composite.Self))
        : !operation.IsStarted;

    private void GiveUpAll(Func<OrderedOperation, GroupId?> findCause)
    {
        // All causes are found first, because one operation may wait behind another that is given up too.
        foreach (var (operation, cause) in order.All.Where(MayGiveUp).Select(one => (one, findCause(one))).ToArray())
        {
            switch (operation, cause)
            {
                case (Composite composite, { } group):
                    GiveUp(composite, group);
                    break;
                case (OrderedCommand command, { } group):
                    command.Reply = CommandReply.Blocked(group);
                    order.Drop(command);
                    requests.Release(command);
                    break;
            }
        }

        order.RunReady();
    }

    private GroupId? FindOwnCause(OrderedOperation operation) =>
        operation is Composite composite ? composite.IsOverdue ? owed.Find(composite)?.Group : FindSilent(composite.Call) : null;

    private GroupId? FindCause(Footprint footprint) =>
        HasStuck && order.FindConflicts(footprint).Find(static one => one is Composite { IsStuck: true }) is { } stuck
            ? owed.Find(stuck)?.Group
            : null;

    private GroupId? FindSilent(MulticastCall call)
    {
        for (var i = 0; i < call.Destinations.Count; i++)
        {
            if (channels.IsSilent(call.Destinations[i]))
            {
                return call.Destinations[i];
            }
        }

        return null;
    }
}
