using System.Buffers;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;

namespace Csmr.Unit.Tests.Replication;

/// <summary>S10: the memory ends while a replica executes an entry.</summary>
public sealed class TornEntryTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void State_AfterAFailedAllocationInAnyCommandOfAnEntry_CannotBeCaptured(int failAt)
    {
        var type = new Tally(failAt);
        var group = new ReplicatedMachine(type, MachineSettings.Defaults(type.Definition));
        var writer = new WireWriter();
        CommandBatch.Write([.. Enumerable.Range(1, 3).Select(Add)], writer);

        Assert.Throws<InsufficientMemoryException>(() => group.Apply(group.AppliedUpTo.Next, new Entry(1, [writer.ToArray()]), null));

        Assert.Contains("S10", Assert.Throws<InvariantBrokenException>(group.Capture).Message, StringComparison.Ordinal);

        static Command Add(int number) => new(new RequestId(new SessionId(1, 1), number), 1000, 0, false, TransferOperations.Pack("add"));
    }

    private sealed class Tally(int failAt) : IStateMachineType, IStateMachine
    {
        private byte _count;

        public MachineDefinition Definition { get; } =
            new("tally", "Counts.", [new() { Name = "add", Summary = "Counts one.", Access = OperationAccess.Update, Fields = [] }]);

        public IStateMachine Create(MachineSettings settings) => new Tally(failAt);

        public Outcome Apply(Invocation invocation, in ApplyContext context) =>
            ++_count == failAt ? throw new InsufficientMemoryException() : Outcome.Done();

        public Footprint FootprintOf(Invocation invocation) => Footprint.Everything;

        public void Snapshot(IBufferWriter<byte> output) => output.Write([_count]);

        public void Restore(ReadOnlyMemory<byte> snapshot) => _count = snapshot.Span[0];
    }
}
