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
    public void Instance_WithALargeRowAndManyEvents_EndsAndGoes_WithoutCopyingTheRowForEach()
    {
        const int Events = 2500, StatusChars = 100_000;
        var machine = new MachineUnderTest(new WorkflowMachineType()) { Version = Levels.Newest };
        var state = ((WorkflowMachine)machine.Machine).State;
        machine.Call("start-workflow", ("key", "w"), ("name", "Flow"));
        for (var count = 0; count < Events; count++)
        {
            machine.Call("raise-event", ("key", "w"), ("name", "go"));
        }

        state.SetInstance("w", state.FindInstance("w")! with { CustomStatus = new string('s', StatusChars) });
        state.EndCall();
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(Value.Of(true), machine.Call("terminate-workflow", ("key", "w"))["changed"]);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Events * (long)StatusChars / 10);
        machine.Call("purge-workflow", ("key", "w"));
        Assert.Equal(0, ((WorkflowMachine)machine.Machine).RowBytes);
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
