using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <summary>Asks a group's own machine, and those of received keys, for work that is due. It changes no replicated state.</summary>
/// <param name="failed">Is told of each exception of a machine.</param>
internal readonly struct DueCalls(GroupId self, IStateMachine own, KeyLocations locations, Action<string, Exception, string?>? failed)
{
    /// <summary>The earliest time at which a machine of this group has work; <see cref="long.MaxValue"/> if none has.</summary>
    public long FindTime()
    {
        if (own is not ITimedStateMachine timed)
        {
            return long.MaxValue;
        }

        var earliest = AskTime(timed);
        foreach (var (_, received) in locations.IsEmpty ? [] : locations.Received)
        {
            earliest = Math.Min(earliest, AskTime((ITimedStateMachine)received));
        }

        return earliest;
    }

    /// <summary>The same for messages.</summary>
    public long FindMessageTime() => own is not IMessageSender sender ? long.MaxValue
        : locations.IsEmpty ? sender.Outbox.DueAtMs
        : locations.ReceivedMachines.Append(own).Min(static machine => ((IMessageSender)machine).Outbox.DueAtMs);

    /// <summary>Returns null if no entity of the group waits for a migration.</summary>
    public MigrationFigures? MeasureMigration()
    {
        var all = (own as IMigratingMachine)?.Migration;
        foreach (var received in own is IMigratingMachine && !locations.IsEmpty ? locations.ReceivedMachines : [])
        {
            all = ((IMigratingMachine)received).Migration is { } one ? all?.Add(one) ?? one : all;
        }

        return all;
    }

    /// <summary>Packs the updates that are due, at most <paramref name="countMax"/> of each machine.</summary>
    /// <param name="isBlocked">Tells which ones must wait. They would take the place of all later ones.</param>
    public byte[][] Pack(long nowMs, int countMax, Predicate<byte[]> isBlocked)
    {
        var (packed, calls) = (new List<byte[]>(), this);
        foreach (var (originalGroup, machine) in own is ITimedStateMachine ? locations.Received.Prepend((self, own)) : [])
        {
            packed.AddRange(Ask(
                (ITimedStateMachine)machine,
                timed => timed.FindDue(nowMs).Select(due => calls.Pack(due, originalGroup))
                    .Where(due => !isBlocked(due)).Take(countMax).ToArray(),
                otherwise: []));
        }

        return [.. packed];
    }

    private long AskTime(ITimedStateMachine machine) => Ask(machine, static timed => timed.DueAtMs, otherwise: long.MaxValue);

    private byte[] Pack(Invocation invocation, GroupId originalGroup)
    {
        var writer = new WireWriter(64);
        invocation.Write(writer);
        return !locations.IsEmpty && Executor.GetKey(invocation) is { } key && locations.Find(originalGroup, key) is { Epoch: > 0 } range
            ? new MovedKeyCall(originalGroup, range.Epoch, writer.ToArray()).Pack()
            : writer.ToArray();
    }

    private T Ask<T>(ITimedStateMachine machine, Func<ITimedStateMachine, T> question, T otherwise)
    {
        try
        {
            return question(machine);
        }
        catch (Exception exception)
        {
            failed?.Invoke(nameof(ITimedStateMachine.FindDue), exception, null);
            return otherwise;
        }
    }
}
