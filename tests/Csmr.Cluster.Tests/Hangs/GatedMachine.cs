using System.Buffers;

namespace Csmr.Cluster.Tests.Hangs;

/// <summary>A counter. Calls with a key that begins with "hang" wait until the test opens the gate.</summary>
internal sealed class GatedMachine : IStateMachineType, IDisposable
{
    private readonly object _gate = new();
    private bool _isOpen;
    private int _entered;

    /// <summary>How many calls have met the closed gate, at all replicas together.</summary>
    public int Entered => Volatile.Read(ref _entered);

    public MachineDefinition Definition { get; } =
        new("gated", "Counts.", [Define("look", OperationAccess.Read), Define("bump", OperationAccess.Update)]);

    public IStateMachine Create(MachineSettings settings) => new Counter(this);

    public void Open()
    {
        lock (_gate)
        {
            _isOpen = true;
            Monitor.PulseAll(_gate);
        }
    }

    public void Dispose() => Open();

    private static OperationDefinition Define(string name, OperationAccess access) => new()
    {
        Name = name,
        Summary = "Tells the count.",
        Access = access,
        Parameters = [ParameterDefinition.Key("key", "The key.")],
        Fields = [new FieldDefinition("count", ValueType.Long, "The count.")],
        KeyParameters = ["key"],
    };

    private void Pass(Invocation invocation)
    {
        lock (_gate)
        {
            if (!_isOpen && invocation[0].AsString().StartsWith("hang", StringComparison.Ordinal))
            {
                _entered++;
                Monitor.Wait(_gate);
            }
        }
    }

    private sealed class Counter(GatedMachine gate) : IParallelStateMachine
    {
        private long _count;

        public Outcome Apply(Invocation invocation, in ApplyContext context)
        {
            gate.Pass(invocation);
            return Outcome.Done(Value.Of(invocation.Operation.Access == OperationAccess.Read ? _count : ++_count));
        }

        public IPreparedCall? Prepare(Invocation invocation, in ApplyContext context)
        {
            gate.Pass(invocation);
            return null;
        }

        public Footprint FootprintOf(Invocation invocation) =>
            invocation.Operation.Access == OperationAccess.Read ? Footprint.Read("count") : Footprint.Write("count");

        public void Snapshot(IBufferWriter<byte> output) => output.Write(BitConverter.GetBytes(_count));

        public void Restore(ReadOnlyMemory<byte> snapshot) => _count = BitConverter.ToInt64(snapshot.Span);
    }
}
