using Csmr.Replication.Messages;
using Csmr.Replication.Preparing;

namespace Csmr.Replication.Machine;

/// <content>Parallel execution, for a service with <c>threads</c>.</content>
internal sealed partial class Executor
{
    /// <summary>Null if one thread does everything.</summary>
    public PreparedCalls? Prepared { get; private set; }

    public PreparedCalls PrepareWith(IPreparingThreads threads) => Prepared = new PreparedCalls(threads, FindCall, Running);

    public (IStateMachine, Invocation)? FindCall(ReadOnlyMemory<byte> packed)
    {
        var invocation = Read(packed, out var originalGroup);
        var isMethod = FindMethod(packed) is not null;
        _reader.Forget();
        return invocation is not null && !isMethod && !IsGroupOperation(invocation) && !MessageOperations.Has(invocation)
            && FindMachine(invocation, originalGroup) is { } machine
            ? (machine, invocation)
            : null;
    }
}
