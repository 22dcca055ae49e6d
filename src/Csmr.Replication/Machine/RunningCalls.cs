using Csmr.Replication.Preparing;

namespace Csmr.Replication.Machine;

/// <summary>
/// The calls that a replica's state machine executes at this moment. Another thread may look at them, and find one that hangs.
/// They are no replicated state.
/// </summary>
public sealed class RunningCalls
{
    // The first place is that of the replica's own thread. The others are for calls that are prepared side by side.
    private readonly RunningCall?[] _places = new RunningCall?[1 + PreparedCalls.AheadMax];
    private MachineFactory? _factory;

    /// <summary>Shows the calls of this machine from now on.</summary>
    public void Watch(ReplicatedMachine machine)
    {
        _factory = machine.Executor.Factory;
        machine.Executor.Running = this;
    }

    /// <summary>Lists the calls. Any thread may ask. A call that still runs is the same object each time.</summary>
    public IEnumerable<RunningCall> List()
    {
        for (var place = 0; place < _places.Length; place++)
        {
            if (Volatile.Read(ref _places[place]) is { } call)
            {
                yield return call;
            }
        }
    }

    /// <summary>Shows a call until the result is disposed of.</summary>
    internal Scope Enter(Invocation invocation, ReadOnlyMemory<byte> packed, int place = 0)
    {
        Volatile.Write(ref _places[place], new RunningCall(invocation, packed, _factory!.Code.Id));
        return new Scope(_places, place);
    }

    internal readonly struct Scope(RunningCall?[] places, int place) : IDisposable
    {
        public void Dispose() => Volatile.Write(ref places[place], null);
    }
}

/// <summary>One execution of a call.</summary>
public sealed class RunningCall(Invocation invocation, ReadOnlyMemory<byte> packed, string build)
{
    public OperationDefinition Operation => invocation.Operation;

    /// <summary>Null if the call has several keys, or none.</summary>
    public string? Key => Executor.GetKey(invocation);

    /// <summary>The call as its gateway has sent it.</summary>
    public ReadOnlyMemory<byte> Packed => packed;

    /// <summary>The build that executes it; empty if the server keeps no builds.</summary>
    public string Build => build;
}
