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

/// <summary>The work that waits in the entities of one service in a group.</summary>
/// <param name="FailingCalls">The later calls that have failed, and wait for a retry.</param>
/// <param name="Unmigrated">The entities that have not passed the last migration.</param>
public sealed record ServiceBacklog(string Service, QueueFigures Messages, long FailingCalls, long Unmigrated, long FailedMigrations)
{
    public bool IsEmpty => this == new ServiceBacklog(Service, default, 0, 0, 0);
}

/// <summary>The outboxes of a group: its own, and those of received keys.</summary>
public sealed class GroupOutboxes
{
    private readonly (GroupId OriginalGroup, Outbox Outbox)[] _all;
    private readonly (string Service, long FailingCalls, MigrationFigures? Migration)[] _machines;

    internal GroupOutboxes(IEnumerable<(GroupId OriginalGroup, IStateMachine Machine)> machines)
    {
        _all =
        [
            .. machines.Where(static one => one.Machine is IMessageSender)
                .OrderBy(static one => one.OriginalGroup.Name, StringComparer.Ordinal)
                .Select(static one => (one.OriginalGroup, ((IMessageSender)one.Machine).Outbox.Copy())),
        ];
        _machines =
        [
            .. machines.Select(static one => (
                one.OriginalGroup.Service.ToString(),
                (one.Machine as IMessageSender)?.FailingCalls ?? 0,
                (one.Machine as IMigratingMachine)?.Migration)),
        ];
    }

    /// <summary>The later calls of the group that have failed, and wait for a retry.</summary>
    public long FailingCalls => _machines.Sum(static one => one.FailingCalls);

    /// <summary>The earliest time at which a message is due; <see cref="long.MaxValue"/> if none waits.</summary>
    public static long FindDueTime(ReplicatedMachine group) => group.Executor.Due.FindMessageTime();

    /// <summary>
    /// Captures them for any thread that holds a scope (TB9). MS1: the messages of steps that may still be rolled back are left out.
    /// </summary>
    public static GroupOutboxes Capture(ReplicatedMachine group)
    {
        var outboxes = new GroupOutboxes(group.Executor.Locations.Machines);
        foreach (var step in group.UndecidedSteps)
        {
            group.Executor.Read(step.Invocation, out var originalGroup);
            Array.Find(outboxes._all, one => one.OriginalGroup == originalGroup).Outbox?.RollBack(MachineImages.GetSaved(step.Saved));
        }

        return outboxes;
    }

    public IEnumerable<DueMessages> ListDue(long nowMs) =>
        from one in _all
        from turn in one.Outbox.ListTurns().TakeWhile(turn => turn.DueAtMs <= nowMs)
        let key = turn.OrderingKey
        select new DueMessages(one.OriginalGroup, key.Sender, key.To.Machine, key.To.Key, ListDue(one.Outbox, key, nowMs))
        {
            HasFailed = turn.DueAtMs > 0,
        };

    /// <summary>Counts the waiting and dead messages, and finds the age of the oldest waiting one. It reads each ordering key.</summary>
    public QueueFigures Measure(long nowMs) => Measure(Array.ConvertAll(_all, static one => one.Outbox), nowMs);

    /// <summary>The same for each service that has a machine here, with its later calls and migrations.</summary>
    public ServiceBacklog[] MeasureServices(long nowMs) =>
    [
        .. from machine in _machines
           group machine by machine.Service into service
           let outboxes = _all.Where(one => one.OriginalGroup.Service.SequenceEqual(service.Key)).Select(static one => one.Outbox)
           select new ServiceBacklog(
               service.Key,
               Measure([.. outboxes], nowMs),
               service.Sum(static one => one.FailingCalls),
               service.Sum(static one => one.Migration?.Left ?? 0),
               service.Sum(static one => one.Migration?.Failed ?? 0)),
    ];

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

    // It reads nothing until it is enumerated. Most are not, if their receivers are busy.
    private static IEnumerable<(long Number, int Bytes)> ListDue(Outbox outbox, OrderingKey orderingKey, long nowMs)
    {
        foreach (var due in outbox.ListDue(orderingKey, nowMs))
        {
            yield return (due.Number, due.Message.Bytes);
        }
    }

    private static QueueFigures Measure(Outbox[] outboxes, long nowMs)
    {
        var oldestMs = outboxes.SelectMany(static one => one.Firsts).Select(static first => first.SentAtMs).Append(nowMs).Min();
        var waiting = outboxes.Sum(static one => one.WaitingCount);
        return new QueueFigures(waiting, outboxes.Sum(static one => one.Count) - waiting, nowMs - oldestMs);
    }

    private long CountWaiting() => _all.Sum(static one => one.Outbox.WaitingCount);

    private long CountDead() => _all.Sum(static one => one.Outbox.Count) - CountWaiting();
}
