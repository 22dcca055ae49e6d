using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Messages;

/// <summary>The messages from one key to one receiver that can be delivered now.</summary>
/// <param name="OriginalGroup">The sender's group in the plan.</param>
/// <param name="Machine">The receiver's machine.</param>
public sealed record DueMessages(
    GroupId OriginalGroup, string Sender, string Machine, string Receiver, IEnumerable<(long Number, int Bytes)> Messages)
{
    /// <summary>Whether its first message has failed before.</summary>
    public bool HasFailed { get; init; }
}

/// <summary>The outboxes of a group: its own, and those of received keys.</summary>
public sealed class GroupOutboxes
{
    private readonly (GroupId OriginalGroup, Outbox Outbox)[] _all;

    internal GroupOutboxes(IEnumerable<(GroupId OriginalGroup, IStateMachine Machine)> machines)
    {
        _all =
        [
            .. machines.Where(static one => one.Machine is IMessageSender)
                .OrderBy(static one => one.OriginalGroup.Name, StringComparer.Ordinal)
                .Select(static one => (one.OriginalGroup, ((IMessageSender)one.Machine).Outbox.Copy())),
        ];
        FailingCalls = machines.Sum(static one => (one.Machine as IRetryingMachine)?.FailingCalls ?? 0);
    }

    /// <summary>The later calls of the group that have failed, and wait for a retry.</summary>
    public long FailingCalls { get; }

    /// <summary>The earliest time at which a message is due; <see cref="long.MaxValue"/> if none waits.</summary>
    public static long FindDueTime(ReplicatedMachine group) => group.Executor.Due.FindMessageTime();

    /// <summary>Captures them for any thread. MS1: the messages of steps that may still be rolled back are left out.</summary>
    public static GroupOutboxes Capture(ReplicatedMachine group)
    {
        var outboxes = new GroupOutboxes(group.Executor.Machines);
        foreach (var step in group.UndecidedSteps)
        {
            group.Executor.Read(step.Invocation, out var originalGroup);
            Array.Find(outboxes._all, one => one.OriginalGroup == originalGroup).Outbox?.RollBack(MachineImages.GetSaved(step.Saved));
        }

        return outboxes;
    }

    public IEnumerable<DueMessages> ListDue(long nowMs) =>
        from one in _all
        from first in one.Outbox.Firsts.TakeWhile(first => first.DueAtMs <= nowMs)
        let messages = one.Outbox.ListDue(first.OrderingKey, nowMs).Select(static due => (due.Number, due.Message.Bytes))
        select new DueMessages(one.OriginalGroup, first.Sender, first.Message.To.Machine, first.Message.To.Key, messages)
        {
            HasFailed = first.Failures > 0,
        };

    /// <summary>Counts the waiting and dead messages, and finds the age of the oldest waiting one. It reads each ordering key.</summary>
    public QueueFigures Measure(long nowMs)
    {
        var oldestMs = _all.SelectMany(static one => one.Outbox.Firsts).Select(static first => first.SentAtMs).Append(nowMs).Min();
        return new QueueFigures(CountWaiting(), CountDead(), nowMs - oldestMs);
    }

    /// <summary>Answers <see cref="MessageOperations.List"/> and <see cref="MessageOperations.ListWaiting"/>.</summary>
    internal Outcome List(Invocation query)
    {
        var begun = query["group"].AsString();
        var listsWaiting = ReferenceEquals(query.Operation, MessageOperations.ListWaiting);
        var failed =
            from one in _all
            where string.CompareOrdinal(one.OriginalGroup.Name, begun) >= 0
            let isBegun = one.OriginalGroup.Name == begun
            let key = isBegun ? query["key"].AsString() : ""
            let number = isBegun ? query["number"].AsLong() : 0
            from message in listsWaiting ? one.Outbox.ListFirstsAfter(key, number) : one.Outbox.ListFailedAfter(key, number)
            select FailedMessage.Of(one.OriginalGroup, message);
        return Outcome.Done(new OutboxPage(CountWaiting(), CountDead(), [.. failed.Take((int)query["limit"].AsLong())]).Pack());
    }

    private long CountWaiting() => _all.Sum(static one => one.Outbox.WaitingCount);

    private long CountDead() => _all.Sum(static one => one.Outbox.Count) - CountWaiting();
}
