using Csmr.Machines.RowMachines;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Services;

/// <summary>Takes a machine through the forms in which its state travels. Drawn calls of the contract tests seldom reach the states that need a certain order of calls.</summary>
internal static class StoredForms
{
    /// <summary>Returns a machine that got the state by a snapshot and then as items, as in a move of keys.</summary>
    public static MachineUnderTest Travel(this MachineUnderTest machine)
    {
        var (copy, moved) = (machine.Copy(), machine.Fresh());
        Assert.Equal(machine.Snapshot(), copy.Snapshot());
        foreach (var item in copy.CaptureItems())
        {
            moved.Take(item);
        }

        Assert.Equal(ListItems(machine.CaptureItems()), ListItems(moved.CaptureItems()));
        return moved;
    }

    /// <summary>Executes an update on a copy, rolls it back there, and then executes it on both. The copy must answer and end like the machine.</summary>
    public static Answer CallAfterUndo(this MachineUnderTest machine, string operation, params (string Name, object? Value)[] arguments)
    {
        var (call, context) = (machine.Invocation(operation, arguments), new ApplyContext(new Slot(1), machine.TimeMs, SessionId.None));
        var copy = (IDivisibleStateMachine)machine.Type.Create(machine.Settings);
        copy.Raise(machine.Version);
        copy.Restore(machine.Snapshot());
        var undoable = (IUndoableStateMachine)copy;
        undoable.PutBack(undoable.ApplyAndSave(call, context));
        copy.CheckIndexes();
        machine.Take(copy.CaptureItems().First());
        Assert.Equal(ListItems(machine.CaptureItems()), ListItems(copy.CaptureItems()));

        var answer = machine.Apply(call, context);
        Assert.Equal(answer.ToString(), new Answer(call.Operation, copy.Apply(call, context)).ToString());
        return answer;
    }

    /// <summary>Executes an update, and returns what rolls it back.</summary>
    public static byte[] ApplyAndSave(this IUndoableStateMachine machine, Invocation call, in ApplyContext context)
    {
        var begun = machine.Save(call, context);
        machine.Apply(call, context);
        return [.. begun.Span, .. machine is IRecordingMachine recording ? recording.EndSave(IRecordingMachine.SavedBytesMax)! : []];
    }

    private static string[] ListItems(IEnumerable<StateItem> items) => [.. items.Select(static item => $"{item.Key} {Convert.ToHexString(item.Body.Span)}")];
}
