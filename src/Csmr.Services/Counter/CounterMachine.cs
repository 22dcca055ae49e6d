using System.Buffers;

namespace Csmr.Services.Counter;

/// <summary>The <c>counter</c> machine: one number that clients add to and read.</summary>
public sealed class CounterMachineType : IStateMachineType
{
    /// <inheritdoc/>
    public MachineDefinition Definition => CounterOperations.Machine;

    /// <inheritdoc/>
    public IStateMachine Create(MachineSettings settings) => new CounterMachine();
}

internal sealed class CounterMachine : IUndoableStateMachine
{
    private static readonly Footprint Reading = Footprint.Read("counter");
    private static readonly Footprint Writing = Footprint.Write("counter");

    public CounterState State { get; set; } = new();

    public Outcome Apply(Invocation invocation, in ApplyContext context) => CounterOperations.Table.Apply(this, invocation, context);

    public Footprint FootprintOf(Invocation invocation) =>
        invocation.Operation.Access == OperationAccess.Read ? Reading : Writing;

    public void Snapshot(IBufferWriter<byte> output) => CounterCodec.Write(State, output);

    public IStateView Capture() => new StateView<CounterState>(State, CounterCodec.Write);

    public void Restore(ReadOnlyMemory<byte> snapshot) => State = CounterCodec.Read(snapshot);

    public ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context) => StateView.Bytes(State, CounterCodec.Write);

    public void PutBack(ReadOnlyMemory<byte> saved) => Restore(saved);
}
