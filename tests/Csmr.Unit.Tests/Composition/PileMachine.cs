using System.Buffers;

namespace Csmr.Unit.Tests.Composition;

/// <summary>A machine of a user that can neither roll back single updates nor hand out keys.</summary>
internal sealed class PileMachine : IStateMachineType
{
    public MachineDefinition Definition { get; } = new(
        "pile",
        "Counts things.",
        [
            new OperationDefinition
            {
                Name = "put",
                Summary = "Puts a thing on the pile.",
                Access = OperationAccess.Update,
                Fields = [new FieldDefinition("height", ValueType.Long, "The number of things.")],
                Refusals = [new RefusalDefinition("pile.too-high", "The pile would fall.")],
            },
        ],
        []);

    public IStateMachine Create(MachineSettings settings) => new Pile();

    private sealed class Pile : IStateMachine
    {
        public Outcome Apply(Invocation invocation, in ApplyContext context) => Outcome.Done(Value.Of(1));

        public Footprint FootprintOf(Invocation invocation) => Footprint.Everything;

        public void Snapshot(IBufferWriter<byte> output)
        {
        }

        public void Restore(ReadOnlyMemory<byte> snapshot)
        {
        }
    }
}
