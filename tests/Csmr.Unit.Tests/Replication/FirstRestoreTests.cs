using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Services;
using Csmr.TestKit.Multicast;

namespace Csmr.Unit.Tests.Replication;

/// <summary>R4: a group takes the restore of a new cluster only if it has neither data nor an identity.</summary>
public sealed class FirstRestoreTests
{
    private long _sequence;

    public static TheoryData<string> Machines => [.. ShippedMachines.All.Select(static type => type.Definition.Name)];

    [Theory]
    [MemberData(nameof(Machines))]
    public void Group_ThatWasRestored_RefusesASecondTime_AlsoAfterASnapshot(string name)
    {
        var (type, group) = Start(name);
        Assert.Equal((null, false), Identify(group, proposed: null));

        // The restored state is empty, so only the identity tells of the restore.
        Assert.True(Restore(group, "first").IsDone);
        group = new ReplicaCopy(group).Finish(new ReplicatedMachine(type, MachineSettings.Defaults(type.Definition)), group);
        Assert.Equal(TransferOperations.Used, Restore(group, "second").Code);
        Assert.Equal(("first", true), Identify(group, "third"));
        Assert.True(Restore(group, identity: null).IsDone);
        Assert.Equal(("first", true), Identify(group, proposed: null));
    }

    [Theory]
    [MemberData(nameof(Machines))]
    public void Group_WithData_RefusesIt(string name)
    {
        var (type, group) = Start(name);
        var history = new CommandHistory(type, seed: 1);
        for (var i = 0; i < 150; i++)
        {
            group.Apply(group.AppliedUpTo.Next, history.Next(), null);
        }

        Assert.Equal(TransferOperations.Used, Restore(group, "first").Code);
        Assert.Equal((null, true), Identify(group, proposed: null));
    }

    private static (IStateMachineType Type, ReplicatedMachine Group) Start(string name)
    {
        var type = ShippedMachines.Catalog.Find(name)!;
        var group = new ReplicatedMachine(type, MachineSettings.Defaults(type.Definition));
        var raised =
            GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(Replay.KeepsIdentity, MachineDefinition.FirstVersion);
        group.Apply(group.AppliedUpTo.Next, Entry.Read(Entry.Pack(1_000, raised)), null);
        return (type, group);
    }

    private (string? Identity, bool IsUsed) Identify(ReplicatedMachine group, string? proposed)
    {
        Assert.True(Execute(group, TransferOperations.Identify, Value.Of(proposed)).IsDone);
        var reads = new WireWriter();
        CommandBatch.WriteReads([TransferOperations.UsageQuery], reads);
        var answer = CommandBatch.ReadReplies(group.Read(reads.ToArray()), 1).Single().Outcome!;
        return (answer.Fields[0].IsNull ? null : answer.Fields[0].AsString(), answer.Fields[1].AsBool());
    }

    private Outcome Restore(ReplicatedMachine group, string? identity)
    {
        Assert.True(Execute(group, TransferOperations.Stage, Value.Of("r")).IsDone);
        var ready = Execute(group, TransferOperations.Ready, Value.Of("r"), Value.Of(0), Value.Of(identity));
        return ready.IsDone ? Execute(group, TransferOperations.Commit, Value.Of("r"), Value.Of(identity)) : ready;
    }

    private Outcome Execute(ReplicatedMachine group, string operation, params Value[] arguments)
    {
        var id = new RequestId(new SessionId(77, 77), ++_sequence, 0);
        var (writer, replies) = (new WireWriter(), new List<byte[]>());
        CommandBatch.Write(
            [new Command(id, group.TimeMs + 60_000, 0, IsCallerSession: false, TransferOperations.Pack(operation, arguments))], writer);
        group.Apply(group.AppliedUpTo.Next, new Entry(group.TimeMs, [writer.ToArray()]), replies);
        return CommandBatch.ReadReplies(replies.Single(), 1).Single().Outcome!;
    }
}
