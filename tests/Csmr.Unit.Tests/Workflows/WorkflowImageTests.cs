using System.Security.Cryptography;
using Csmr.Machines;
using Csmr.TestKit.Machines;
using Csmr.Workflows;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>What a group saves for the rollback of an update of workflows.</summary>
public sealed class WorkflowImageTests
{
    private static readonly ApplyContext Context = new(new Slot(1), 1_000, SessionId.None);
    private static readonly WorkflowMachineType Type = new();

    private readonly MachineInGroup _machine = new(Type, MachineSettings.Defaults(Type.Definition), Replay.EndsWorkflows);

    /// <summary>Images are replicated state. The hash is from the code that executed each update twice, as release 1.3.0 does.</summary>
    [Fact]
    public void Images_HaveTheBytesOfLevel10_AndRollBack()
    {
        _machine.Execute(Call("start-workflow", "w", "Flow"), Context);
        var before = Describe();
        Invocation[] calls =
        [
            Call("raise-event", "w", "go"), Call("suspend-workflow", "w"), Call("terminate-workflow", "w"),
            Call("start-workflow", "w", "Other"), Call("terminate-workflow", "w"), Call("purge-workflow", "w"),
        ];

        var images = Array.ConvertAll(calls, call => _machine.ExecuteWithImage(call, Context).Image!.Value.ToArray());

        Assert.Equal("3A1EDA06442F9206", Convert.ToHexString(SHA256.HashData([.. images.SelectMany(static image => image)]))[..16]);
        Assert.NotEqual(before, Describe());
        Assert.All(calls.Zip(images).Reverse(), one => Assert.True(_machine.PutBack(one.First, one.Second)));
        Assert.Equal(before, Describe());
    }

    [Fact]
    public void Update_ThatReplacesMoreThanAnImageHolds_LeavesNoTrace()
    {
        _machine.Execute(Call("start-workflow", "w", "Flow"), Context);
        var large = Value.OfJson([.. Enumerable.Repeat((byte)'1', 200_000)]);
        for (var count = 0; count < 25; count++)
        {
            var raise = new Invocation(Type.Definition.Find("raise-event")!, [Value.Of("w"), Value.Of("go"), large]);
            Assert.True(_machine.Execute(raise, Context).IsDone);
        }

        var before = _machine.Snapshot();

        var (_, image) = _machine.ExecuteWithImage(Call("terminate-workflow", "w"), Context with { TimeMs = 2000 });

        Assert.Null(image);
        Assert.Equal(before, _machine.Snapshot());
        Assert.Equal(0, _machine.Faults);
        Assert.True(_machine.Execute(Call("terminate-workflow", "w"), Context).IsDone);
    }

    [Fact]
    public void Update_WhoseImageMissesTheRoomThatIsLeft_LeavesNoTrace()
    {
        var machine = (WorkflowMachine)Type.Create(MachineSettings.Defaults(Type.Definition));
        var start = Call("start-workflow", "w", "Flow");

        machine.Save(start, Context);
        Assert.True(machine.Apply(start, Context).IsDone);

        Assert.Null(machine.EndSave(bytesMax: 1));
        Assert.Equal((0, 0), (machine.State.LastNumber, machine.RowBytes));
        machine.State.CheckIndexes();
    }

    private static Invocation Call(string operation, params string[] texts)
    {
        var definition = Type.Definition.Find(operation)!;
        return new Invocation(definition, [.. definition.Parameters.Select((_, at) => at < texts.Length ? Value.Of(texts[at]) : default)]);
    }

    private string Describe() => $"{_machine.Execute(Call("get-workflow", "w"), Context).Fields[0]}";
}
