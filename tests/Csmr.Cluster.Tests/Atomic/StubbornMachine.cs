using System.Buffers;

namespace Csmr.Cluster.Tests.Atomic;

/// <summary>A defective state machine of a user: it counts, and fails when it is to roll a step back.</summary>
internal sealed class StubbornMachineType : IStateMachineType
{
    public MachineDefinition Definition { get; } = new(
        "stubborn",
        "Counts.",
        [
            new OperationDefinition
            {
                Name = "count",
                Summary = "Adds one.",
                Access = OperationAccess.Update,
                Fields = [new FieldDefinition("value", ValueType.Long, "The number.")],
                Refusals = [new RefusalDefinition("stubborn.full", "It counts no further.")],
                Example = """{"value":1}""",
            },
        ]);

    public IStateMachine Create(MachineSettings settings) => new Stubborn();

    private sealed class Stubborn : IUndoableStateMachine
    {
        private long _value;

        public Outcome Apply(Invocation invocation, in ApplyContext context) => Outcome.Done(Value.Of(++_value));

        public Footprint FootprintOf(Invocation invocation) => Footprint.Write("value");

        public ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context) => new byte[] { 1 };

        public void PutBack(ReadOnlyMemory<byte> saved) => throw new NotSupportedException("It does not go back.");

        public void Snapshot(IBufferWriter<byte> output)
        {
            var writer = new WireWriter();
            writer.VarInt(_value);
            writer.MoveTo(output);
        }

        public void Restore(ReadOnlyMemory<byte> snapshot)
        {
            var reader = new WireReader(snapshot);
            _value = reader.VarInt();
            reader.End();
        }
    }
}
