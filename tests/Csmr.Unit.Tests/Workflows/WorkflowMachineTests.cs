using System.Buffers;
using Csmr.TestKit.Machines;
using Csmr.Workflows;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>The machine alone.</summary>
public sealed class WorkflowMachineTests
{
    private readonly MachineUnderTest _machine = new(new WorkflowMachineType(), ("historyBytesMax", Value.Of(4096)));

    [Fact]
    public void Events_PastTheLimitOfTheHistory_AreRefused()
    {
        _machine.Call("start-workflow", ("key", "w"), ("name", "Flow"));

        var codes = Enumerable.Range(0, 100).Select(_ => _machine.Call("raise-event", ("key", "w"), ("name", "go")).Code).ToList();

        Assert.Equal(["", "workflow.too-large"], codes.Distinct());
        Assert.Equal(Value.Of(true), _machine.Call("terminate-workflow", ("key", "w"))["changed"]);
    }

    [Fact]
    public void Snapshot_ThatIsCutOrTooLong_IsRefused()
    {
        var type = new WorkflowMachineType();
        var machine = type.Create(MachineSettings.Defaults(type.Definition));
        var start = new Invocation(type.Definition.Find("start-workflow")!, [Value.Of("w"), Value.Of("Flow"), default, default]);
        machine.Apply(start, new ApplyContext(default, TimeMs: 1000, SessionId.None));
        var snapshot = new ArrayBufferWriter<byte>();
        machine.Snapshot(snapshot);

        Assert.All(
            Enumerable.Range(0, snapshot.WrittenCount),
            length => Assert.Throws<WireFormatException>(() => machine.Restore(snapshot.WrittenMemory[..length])));
        Assert.Throws<WireFormatException>(() => machine.Restore((byte[])[.. snapshot.WrittenSpan, 0]));
    }
}
