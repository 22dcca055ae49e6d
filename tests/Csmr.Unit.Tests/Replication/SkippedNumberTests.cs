using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Services;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Replication;

/// <summary>R10: a cluster gives out numbers after its checkpoint, and is lost. A new one restores that checkpoint.</summary>
public sealed class SkippedNumberTests
{
    private const long TimeMs = 1_799_150_400_000;

    private static readonly Value One = Value.OfJson([.. "1"u8]);

    private long _sequence;

    [Theory]
    [InlineData("kv", "put", 1, Levels.SkipsNumbers, (TimeMs * 1000) + 1)]
    [InlineData("lock", "acquire", 1, Levels.SkipsNumbers, (TimeMs * 1000) + 1)]
    [InlineData("queue", "enqueue", 0, Levels.SkipsNumbers, (TimeMs * 1000) + 1)]
    [InlineData("log", "append", 0, Levels.SkipsNumbers, (TimeMs * 1000) + 1)]
    [InlineData("lock", "acquire", 1, Levels.SkipsNumbers - 1, 2)]
    public void NewCluster_GivesNoNumberOfTheLostOne(string name, string operation, int field, int level, long expected)
    {
        var lost = Create(name, level);
        Give(lost, "a");
        Execute(lost, TransferOperations.Cut, Value.Of("c"));
        Assert.Equal(2, Give(lost, "b"));

        var restored = Create(name, level);
        var parts = lost.TakeCuts().Single().Parts.ToList();
        Execute(restored, TransferOperations.Stage, Value.Of("r"), Value.Of(level));
        foreach (var (at, part) in parts.Index())
        {
            Execute(restored, TransferOperations.Load, Value.Of("r"), Value.Of(at), Value.OfJson(part));
        }

        Execute(restored, TransferOperations.Commit, Value.Of("r"));
        var snapshot = new WireWriter();
        restored.Capture().Write(snapshot);
        var restarted = Create(name, level);
        restarted.Restore(snapshot.ToArray());

        Assert.Equal(expected, Give(restarted, "b"));

        long Give(ReplicatedMachine machine, string key)
        {
            Value[] arguments = name switch { "log" => [One], "lock" => [Value.Of(key)], _ => [Value.Of(key), One] };
            return Execute(machine, operation, arguments).Fields[field].AsLong();
        }
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 0)]
    [InlineData(2, 5)]
    public void Log_KeepsItsEnd_UntilAnAppendStays(int entries, int entriesOfFormer)
    {
        var log = Fill(entries);
        ((IItemizedStateMachine)log.Machine).Succeed(Fill(entriesOfFormer).Machine);
        ((INumberingStateMachine)log.Machine).SkipNumbers(100);
        var before = log.Snapshot();
        var undoable = (IUndoableStateMachine)log.Machine;

        var saved = undoable.Save(new Invocation(log.Type.Definition.Find("append")!, [One]), default);
        Assert.Equal(Value.Of(101), log.Call("append", ("entry", "1"))["index"]);
        undoable.PutBack(saved);

        Assert.Equal(before, log.Snapshot());
        Assert.Equal(Value.Of(Math.Max(entries, entriesOfFormer)), log.Copy().Call("bounds")["end"]);

        static MachineUnderTest Fill(int count)
        {
            var filled = new MachineUnderTest(ShippedMachines.Catalog.Find("log")!) { Version = Levels.Newest };
            for (var entry = 0; entry < count; entry++)
            {
                filled.Call("append", ("entry", "1"));
            }

            return filled;
        }
    }

    private static ReplicatedMachine Create(string name, int level)
    {
        var type = ShippedMachines.Catalog.Find(name)!;
        var machine = new ReplicatedMachine(type, MachineSettings.Defaults(type.Definition));
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);
        machine.Apply(machine.AppliedUpTo.Next, Entry.Read(Entry.Pack(TimeMs, raised)), null);
        return machine;
    }

    private Outcome Execute(ReplicatedMachine machine, string operation, params Value[] arguments)
    {
        var id = new RequestId(new SessionId(7, 7), ++_sequence);
        var writer = new WireWriter();
        CommandBatch.Write([new Command(id, TimeMs + 1000, 0, IsCallerSession: false, TransferOperations.Pack(operation, arguments))], writer);
        var replies = new List<byte[]>();
        machine.Apply(machine.AppliedUpTo.Next, new Entry(TimeMs, [writer.ToArray()]), replies);
        var outcome = CommandBatch.ReadReplies(replies.Single(), 1).Single().Outcome!;
        Assert.True(outcome.IsDone, outcome.Message);
        return outcome;
    }
}
