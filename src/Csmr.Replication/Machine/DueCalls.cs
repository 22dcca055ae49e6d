using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <summary>Asks the machines of a group for work that is due. It changes no replicated state.</summary>
/// <param name="failed">Is told of each exception of a machine.</param>
internal readonly struct DueCalls(KeyLocations locations, Action<string, Exception, string?>? failed)
{
    /// <summary>The earliest time at which a machine of this group has work; <see cref="long.MaxValue"/> if none has.</summary>
    public long FindTime()
    {
        var earliest = long.MaxValue;
        foreach (var (_, machine) in locations.Machines)
        {
            earliest = Math.Min(earliest, machine is ITimedStateMachine timed ? AskTime(timed) : long.MaxValue);
        }

        return earliest;
    }

    /// <summary>The same for messages.</summary>
    public long FindMessageTime()
    {
        var earliest = long.MaxValue;
        foreach (var (_, machine) in locations.Machines)
        {
            earliest = Math.Min(earliest, (machine as IMessageSender)?.Outbox.DueAtMs ?? long.MaxValue);
        }

        return earliest;
    }

    /// <summary>Returns null if no entity of the group waits for a migration.</summary>
    public MigrationFigures? MeasureMigration()
    {
        MigrationFigures? all = null;
        foreach (var (_, machine) in locations.Machines)
        {
            all = (machine as IMigratingMachine)?.Migration is { } one ? all?.Add(one) ?? one : all;
        }

        return all;
    }

    /// <summary>Packs the updates that are due, at most <paramref name="countMax"/> of each machine.</summary>
    /// <param name="isBlocked">Tells which ones must wait. They would take the place of all later ones.</param>
    public byte[][] Pack(long nowMs, int countMax, Predicate<byte[]> isBlocked)
    {
        var (packed, calls) = (new List<byte[]>(), this);
        foreach (var (originalGroup, machine) in locations.Machines.Where(static one => one.Machine is ITimedStateMachine))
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
        var epoch = !locations.IsEmpty && Executor.GetKey(invocation) is { } key ? locations.Find(originalGroup, key)?.Epoch ?? 0 : 0;
        return epoch > 0 || locations.Shards.Others.Contains(originalGroup.Name)
            ? new MovedKeyCall(originalGroup, epoch, writer.ToArray()).Pack()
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
