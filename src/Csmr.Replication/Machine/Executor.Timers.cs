using Csmr.Machines;

namespace Csmr.Replication.Machine;

/// <content>What time changes without a call (<see cref="ITimedStateMachine"/>). Asking for it changes no replicated state.</content>
internal sealed partial class Executor
{
    public DueCalls Due => new(Locations, Faults.Failed);

    /// <summary>Whether a read would get another answer at the present time than at the time of the last entry (E2, <see cref="IAgingStateMachine"/>).</summary>
    public bool IsOutdated(ReadOnlyMemory<byte> packed, in ApplyContext last, long nowMs)
    {
        if (nowMs <= last.TimeMs || Read(packed, out var originalGroup) is not { Operation.Access: OperationAccess.Read } read || IsGroupOperation(read)
            || Locations.FindMachine(originalGroup) is not IAgingStateMachine machine || !machine.MayMeetEnded(read, nowMs))
        {
            return false;
        }

        var (then, later) = (new WireWriter(), new WireWriter());
        Execute(packed, last, isRead: true).Write(then);
        Execute(packed, last with { TimeMs = nowMs }, isRead: true).Write(later);
        return !then.Written.SequenceEqual(later.Written);
    }
}
