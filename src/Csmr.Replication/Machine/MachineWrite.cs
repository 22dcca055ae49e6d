using Csmr.Changes;
using Csmr.Machines;
using Csmr.Replication.Changes;

namespace Csmr.Replication.Machine;

/// <summary>The time in which one machine may store something. Its end counts the bytes, and tells followers of the changes.</summary>
internal readonly struct MachineWrite(Executor executor, FollowedKeys keys, IStateMachine machine, GroupId originalGroup) : IDisposable
{
    private readonly IFollowableStore? _followed = keys.Begin(machine);
    private readonly long _writtenBefore = CountWritten(machine);

    public void Dispose()
    {
        executor.WrittenBytes += CountWritten(machine) - _writtenBefore;
        keys.End(_followed, originalGroup);
    }

    private static long CountWritten(IStateMachine machine) => (machine as IMethodRunner)?.WrittenBytes ?? 0;
}
