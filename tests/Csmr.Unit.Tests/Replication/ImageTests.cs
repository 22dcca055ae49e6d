using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.Services.KeyValue;
using Csmr.Services.RecordLog;
using Csmr.TestKit.Machines;
using Csmr.Unit.Tests.TestKit;

namespace Csmr.Unit.Tests.Replication;

/// <summary>What a group saves before an update, and puts back if the operation of the update is refused. <see cref="StateMachineContract"/> has the rest.</summary>
public sealed class ImageTests
{
    private static readonly ApplyContext Context = new(new Slot(1), 1_000, SessionId.None);

    private readonly KvMachineType _kv = new();

    [Fact]
    public void Save_OfMoreThanAnImageHolds_SaysSoAndChangesNothing()
    {
        var machine = Make(_kv, Levels.Newest);
        for (var i = 0; i < 5; i++)
        {
            machine.Execute(Call(_kv, "put", Value.Of($"k{i}"), Value.OfJson([.. Enumerable.Repeat((byte)'1', 1 << 20)])), Context);
        }

        var before = machine.Snapshot();
        Assert.True(machine.Save(Call(_kv, "delete-all", Value.Of("k")), Context)!.Value.Length > MachineImages.BytesMax);
        Assert.True(machine.Save(Call(_kv, "delete-all", Value.Of("k1")), Context)!.Value.Length < MachineImages.BytesMax);
        Assert.Equal(before, machine.Snapshot());
        Assert.Equal(0, machine.Faults);
    }

    [Fact]
    public void Save_OfWhatCannotBeRolledBack_IsNoImage()
    {
        var type = new RecordLogMachineType();
        Assert.True(Make(type, Levels.Newest).Save(Call(type, "truncate", Value.Of(1)), Context)!.Value.Length > MachineImages.BytesMax);
    }

    [Fact]
    public void Save_OfARead_IsNull() => Assert.Null(Make(_kv, Levels.Newest).Save(Call(_kv, "get", Value.Of("a")), Context));

    /// <summary>Only the whole state of such a machine can be saved, so nothing else may be executed until then.</summary>
    [Fact]
    public void FootprintToTakeBack_OfAMachineWithoutTheInterfaces_IsEverything()
    {
        var type = new UpgradedMachineType(UpgradeFlaw.None, newest: 2);
        var push = Call(type, "push", Value.Of("a"), Value.Of(1));
        Assert.False(Make(type, 2).FootprintOf(push).IsEverything);
        Assert.True(Make(type, 2).FootprintToTakeBack(push).IsEverything);
        Assert.False(Make(_kv, Levels.Newest).FootprintToTakeBack(Call(_kv, "put", Value.Of("a"), Value.OfJson("1"u8.ToArray()))).IsEverything);
    }

    /// <summary>The group is raised between an update and its end: the image is of the version of before.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void PutBack_AfterARaise_PutsBackTheRaisedState(bool isDivisible)
    {
        IStateMachineType type = isDivisible ? new VersionedNotesType() : new UpgradedMachineType(UpgradeFlaw.None, newest: 2);
        var (machine, other) = (Make(type, 1), Make(type, 1));
        var (first, second, elsewhere) = (Call(type, "push", Value.Of("a"), Value.Of(1)), Call(type, "push", Value.Of("a"), Value.Of(2)), Call(type, "push", Value.Of("b"), Value.Of(3)));
        Assert.All([machine, other], made => Assert.True(made.Execute(first, Context).IsDone));
        var image = machine.Save(second, Context)!.Value;
        Assert.True(machine.Execute(second, Context).IsDone);
        Assert.All([machine, other], static made => made.Raise(2));
        if (isDivisible)
        {
            Assert.All([machine, other], made => Assert.True(made.Execute(elsewhere, Context).IsDone));
        }

        Assert.True(machine.PutBack(second, image));
        Assert.Equal(other.Snapshot(), machine.Snapshot());
    }

    /// <summary>Keys of another home have a machine of their own.</summary>
    [Fact]
    public void PutBack_OfAKeyThatWasMovedHere_LeavesTheOwnKeyOfThatName()
    {
        var (home, here) = (new GroupId("home"), new GroupId("here"));
        var (source, target) = (Start(home), Start(here));
        Execute(source, Put("1"));
        var packed = Execute(source, TransferOperations.Pack(TransferOperations.Export, Value.Of(home.Name), Value.Of("a"), Value.Of("b"), Value.Of(here.Name))).Fields[0];
        Assert.True(Execute(target, TransferOperations.Pack(TransferOperations.Import, Value.Of(home.Name), Value.Of("a"), Value.Of("b"), packed)).Fields[0].AsBool());

        var moved = new MovedKeyCall(home, 1, Put("2")).Pack();
        var image = target.Save(moved, Context)!.Value;
        Execute(target, moved);
        Execute(target, Put("3"));
        Assert.True(target.PutBack(moved, image));
        Assert.Equal("1", Execute(target, new MovedKeyCall(home, 1, Get()).Pack()).Fields[0].ToString());
        Assert.Equal("3", Execute(target, Get()).Fields[0].ToString());
    }

    private static MachineInGroup Make(IStateMachineType type, int version) => new(type, MachineSettings.Defaults(type.Definition), version);

    private static Invocation Call(IStateMachineType type, string operation, params Value[] arguments)
    {
        var definition = type.Definition.Find(operation)!;
        return new Invocation(definition, [.. arguments, .. new Value[definition.Parameters.Count - arguments.Length]]);
    }

    private Executor Start(GroupId group)
    {
        var maker = new MachineFactory(new MachineBuild("", _kv, MachineSettings.Defaults(_kv.Definition)));
        maker.Raise(Levels.Newest, MachineDefinition.FirstVersion);
        return new Executor(maker, group, retentionMs: 1000);
    }

    private byte[] Put(string json) => Pack(Call(_kv, "put", Value.Of("a"), Value.OfJson(System.Text.Encoding.UTF8.GetBytes(json))));

    private byte[] Get() => Pack(Call(_kv, "get", Value.Of("a")));

    private static byte[] Pack(Invocation call)
    {
        var writer = new WireWriter();
        call.Write(writer);
        return writer.ToArray();
    }

    private static Outcome Execute(Executor executor, byte[] packed)
    {
        var outcome = executor.Execute(packed, Context, isRead: false);
        Assert.True(outcome.IsDone, outcome.Message);
        return outcome;
    }
}
