using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <content>What time changes without a call (<see cref="ITimedStateMachine"/>). Asking for it changes no replicated state.</content>
internal sealed partial class Executor
{
    /// <summary>The earliest time at which a machine of this group has work; <see cref="long.MaxValue"/> if none has.</summary>
    public long FindDueTime() => _machine is not ITimedStateMachine own ? long.MaxValue
        : Locations.IsEmpty ? Ask(own, static machine => machine.DueAtMs, long.MaxValue)
        : ListTimed().Min(timed => Ask(timed.Machine, static machine => machine.DueAtMs, long.MaxValue));

    /// <summary>Packs the updates that are due, at most <paramref name="countMax"/> of each machine.</summary>
    public byte[][] PackDue(long nowMs, int countMax) => _machine is not ITimedStateMachine ? [] :
        [.. ListTimed().SelectMany(timed => Ask(timed.Machine, machine => machine.FindDue(nowMs).Take(countMax).Select(due => Pack(due, timed.OriginalGroup)).ToArray(), []))];

    /// <summary>Whether a read would get another answer at the present time than at the time of the last entry (E2, <see cref="IAgingStateMachine"/>).</summary>
    public bool IsOutdated(ReadOnlyMemory<byte> packed, in ApplyContext last, long nowMs)
    {
        if (nowMs <= last.TimeMs || Read(packed, out var originalGroup) is not { Operation.Access: OperationAccess.Read } read || IsGroupOperation(read)
            || (originalGroup == self ? _machine : Locations.FindReceivedMachine(originalGroup)) is not IAgingStateMachine machine || !machine.MayMeetEnded(read, nowMs))
        {
            return false;
        }

        var (then, later) = (new WireWriter(), new WireWriter());
        Execute(packed, last, isRead: true).Write(then);
        Execute(packed, last with { TimeMs = nowMs }, isRead: true).Write(later);
        return !then.Written.SequenceEqual(later.Written);
    }

    private IEnumerable<(GroupId OriginalGroup, ITimedStateMachine Machine)> ListTimed() =>
        Locations.Received.Prepend((OriginalGroup: self, Machine: _machine)).Select(static held => (held.OriginalGroup, (ITimedStateMachine)held.Machine));

    private byte[] Pack(Invocation invocation, GroupId originalGroup)
    {
        var writer = new WireWriter(64);
        invocation.Write(writer);
        return !Locations.IsEmpty && GetKey(invocation) is { } key && Locations.Find(originalGroup, key) is { Epoch: > 0 } range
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
            Failed?.Invoke(nameof(ITimedStateMachine.FindDue), exception);
            return otherwise;
        }
    }
}
