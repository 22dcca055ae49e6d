using System.Buffers;

namespace Csmr.Services.Prng;

/// <summary>The <c>prng</c> machine: seeded pseudo-random numbers, which are the same at all replicas.</summary>
public sealed class PrngMachineType : IStateMachineType
{
    /// <inheritdoc/>
    public MachineDefinition Definition => PrngOperations.Machine;

    /// <inheritdoc/>
    public IStateMachine Create(MachineSettings settings) => new PrngMachine(settings[PrngOperations.Seed].AsLong());
}

internal sealed class PrngMachine(long seed) : IUndoableStateMachine
{
    private static readonly Footprint Writing = Footprint.Write("prng");

    public PrngState State { get; set; } = new(unchecked((ulong)seed));

    public Outcome Apply(Invocation invocation, in ApplyContext context) => PrngOperations.Table.Apply(this, invocation, context);

    public Footprint FootprintOf(Invocation invocation) => Writing;

    public void Snapshot(IBufferWriter<byte> output) => PrngCodec.Write(State, output);

    public IStateView Capture() => new StateView<PrngState>(State, PrngCodec.Write);

    public void Restore(ReadOnlyMemory<byte> snapshot) => State = PrngCodec.Read(snapshot);

    public ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context) => StateView.Bytes(State, PrngCodec.Write);

    /// <summary>The same numbers come again. Otherwise a caller could draw until an operation with a condition is not refused.</summary>
    public void PutBack(ReadOnlyMemory<byte> saved) => Restore(saved);
}
