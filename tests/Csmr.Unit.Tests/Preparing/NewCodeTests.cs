using System.Buffers;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Replication.Preparing;

namespace Csmr.Unit.Tests.Preparing;

/// <summary>X1 with G1 and V1: a call that was prepared before an upgrade gets the answer of the code after it.</summary>
public sealed class NewCodeTests : IPreparingThreads, IBuilds
{
    private static readonly GroupConfiguration First = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(Levels.Newest, 1);

    private readonly Teller _old = new("old");
    private int _prepared;
    private ulong _requests;

    string IBuilds.First => "old";

    bool IBuilds.HasEarlier => true;

    [Fact]
    public void Calls_AfterARaise_AreAnsweredByTheNewVersion() => Assert.Equal(
        ["old 1", "old 1", "old 2", "old 2"], AskAround(Entry.Read(Entry.Pack(1_000, First.Raised(Levels.Newest, 2)))));

    [Fact]
    public void Calls_AfterASwitch_AreAnsweredByTheNewBuild() => Assert.Equal(
        ["old 1", "old 1", "new 1", "new 1"], AskAround(MakeEntry(BuildSwitch.Pack("old", "new"))));

    void IPreparingThreads.Run(int count, Action<int> work)
    {
        _prepared += count;
        Enumerable.Range(0, count).ToList().ForEach(work);
    }

    bool IBuilds.Has(string build) => true;

    MachineBuild IBuilds.Find(string build) => new(build, build == "old" ? _old : new Teller(build), MachineSettings.Defaults(Teller.Told));

    void IBuilds.Release() => throw new NotSupportedException();

    private List<string> AskAround(Entry upgrade)
    {
        var replica = new ReplicatedMachine(new MachineBuild("", _old, MachineSettings.Defaults(Teller.Told)), new GroupId("g"), null, this);
        replica.Apply(new Slot(1), Entry.Read(Entry.Pack(1_000, First)), null);
        replica.Apply(new Slot(2), MakeEntry(BuildSwitch.Pack("old", "old")), null);
        Delivery[] deliveries = [new(new Slot(3), MakeAsks(), []), new(new Slot(4), upgrade, []), new(new Slot(5), MakeAsks(), [])];
        new ExpectedCalls(replica, this).Expect(deliveries, []);
        var (before, after) = (new List<byte[]>(), new List<byte[]>());

        replica.Apply(deliveries[0].Slot, deliveries[0].Entry, before);
        Assert.Equal(4, _prepared);
        replica.Apply(deliveries[1].Slot, upgrade, null);
        replica.Apply(deliveries[2].Slot, deliveries[2].Entry, after);

        var replies = before.Concat(after).SelectMany(static batch => CommandBatch.ReadReplies(batch, 2));
        return [.. replies.Select(static reply => reply.Outcome!.Fields[0].AsString())];
    }

    private Entry MakeAsks() => MakeEntry(TransferOperations.Pack("tell"), TransferOperations.Pack("tell"));

    private Entry MakeEntry(params byte[][] invocations)
    {
        var writer = new WireWriter();
        CommandBatch.Write(
            [.. invocations.Select(packed => new Command(new RequestId(new SessionId(1, ++_requests), 1, 0), 60_000, 0, false, packed))],
            writer);
        return new Entry(1_000, [writer.ToArray()]);
    }

    /// <summary>Answers its build and its version.</summary>
    private sealed class Teller(string build) : IStateMachineType, IParallelStateMachine
    {
        private int _version = 1;

        public static MachineDefinition Told { get; } = new("teller", "Tells its code.",
        [
            new OperationDefinition
            {
                Name = "tell",
                Summary = "Tells its code.",
                Access = OperationAccess.Update,
                Parameters = [],
                Fields = [new FieldDefinition("code", ValueType.String, "The build and the version.")],
            },
        ])
        { Version = 2 };

        public MachineDefinition Definition => Told;

        public IStateMachine Create(MachineSettings settings) => new Teller(build);

        public Outcome Apply(Invocation invocation, in ApplyContext context) => Prepare(invocation, context).Commit();

        public IPreparedCall Prepare(Invocation invocation, in ApplyContext context) => new Answered($"{build} {_version}");

        public Footprint FootprintOf(Invocation invocation) => Footprint.None;

        public void Raise(int version) => _version = version;

        public void Snapshot(IBufferWriter<byte> output) => output.Write<byte>([1]);

        public void Restore(ReadOnlyMemory<byte> snapshot) => Assert.Equal([1], snapshot.ToArray());
    }

    private sealed class Answered(string text) : IPreparedCall
    {
        public Outcome Commit() => Outcome.Done(Value.Of(text));
    }
}
