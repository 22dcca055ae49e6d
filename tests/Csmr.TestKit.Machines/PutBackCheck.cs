using Xunit;

namespace Csmr.TestKit.Machines;

/// <summary>Compares a machine that rolls updates back with another one that never had them.</summary>
/// <param name="definition">The machine's definition.</param>
/// <param name="generator">Draws the calls.</param>
/// <param name="machine">The machine that rolls updates back.</param>
/// <param name="other">The other one, in the same state.</param>
internal sealed class PutBackCheck(MachineDefinition definition, InvocationGenerator generator, MachineInGroup machine, MachineUnderTest other)
{
    private const int OtherCallsMax = 6;

    private readonly OperationDefinition[] _updates = [.. definition.Operations.Where(static operation => operation is { Access: OperationAccess.Update, CannotBeTakenBack: false })];

    // Numbers that an update drew stay drawn. The other machine can be told so if it can take the counters.
    private readonly bool _hasSameNumbers = other.IsDivisible || !other.IsUndoable || !definition.Operations.SelectMany(static operation => operation.Fields).Any(HasStamps);

    /// <summary>Executes an update, and perhaps more of the same operation over several services, among calls that touch other state; then rolls the updates back.</summary>
    /// <param name="operation">The operation of the first update.</param>
    public void Run(OperationDefinition operation)
    {
        // Most calls are about one key, so that updates meet what earlier ones have left there.
        var key = Value.Of(InvocationGenerator.Keys[generator.Below(InvocationGenerator.Keys.Count)]);
        for (var left = generator.Below(2 * OtherCallsMax); left > 0; left--)
        {
            AssertSame(MostlyAbout(key, generator.Next()));
        }

        Invocation[] steps =
        [
            MostlyAbout(key, generator.Next(operation)),
            .. Enumerable.Range(0, generator.Below(4)).Select(_ => MostlyAbout(key, generator.Next(_updates[generator.Below(_updates.Length)]))),
        ];
        var held = steps.Select(machine.FootprintToTakeBack).Aggregate(Union);
        var images = new Stack<(Invocation Step, ReadOnlyMemory<byte> Image)>();
        foreach (var step in steps)
        {
            CallOthers(held);
            var context = generator.NextContext();
            var (outcome, image) = machine.ExecuteWithImage(step, context);
            generator.See(outcome);
            if (outcome.IsDone)
            {
                Assert.True(image is not null, $"There is no image of '{step.Operation.Name}'.");
                images.Push((step, image.Value));
            }

            TakeNumbers();
        }

        CallOthers(held);
        if (generator.Below(2) == 0)
        {
            machine.StartAnew();
        }

        foreach (var (step, image) in images)
        {
            Assert.True(machine.PutBack(step, image), $"'{step.Operation.Name}' cannot be rolled back.");
        }
    }

    /// <summary>Both machines must answer a call alike.</summary>
    /// <param name="call">The call.</param>
    public void AssertSame(Invocation call)
    {
        var context = generator.NextContext();
        var (expected, actual) = (other.Apply(call, context), new Answer(call.Operation, machine.Execute(call, context)));
        generator.See(actual.Outcome);
        Assert.Equal(Text(expected), Text(actual));
    }

    /// <summary>Both machines must have the same state.</summary>
    public void AssertSameState()
    {
        if (_hasSameNumbers)
        {
            Assert.Equal(other.Snapshot(), machine.Snapshot());
        }

        other.Restore(machine.Snapshot());
    }

    private Invocation MostlyAbout(Value key, Invocation call)
    {
        if (call.Operation.KeyParameters is not [var parameter] || generator.Below(4) == 0)
        {
            return call;
        }

        var arguments = call.Arguments.ToArray();
        arguments[call.Operation.IndexOf(parameter)] = key;
        return new Invocation(call.Operation, arguments);
    }

    private void CallOthers(Footprint held)
    {
        for (var left = _hasSameNumbers ? generator.Below(OtherCallsMax) : 0; left > 0; left--)
        {
            var call = generator.Next();
            if (!held.ConflictsWith(machine.FootprintOf(call)))
            {
                AssertSame(call);
            }
        }
    }

    private void TakeNumbers()
    {
        if (!other.IsDivisible)
        {
            return;
        }

        var present = other.Fresh();
        present.Restore(machine.Snapshot());
        foreach (var item in present.CaptureItems().Where(static item => item.Key is null))
        {
            other.Take(item);
        }
    }

    private string Text(Answer answer) => _hasSameNumbers || !answer.Outcome.IsDone
        ? answer.ToString()
        : string.Join(", ", answer.Operation.Fields.Zip(answer.Outcome.Fields.ToArray(), OutcomeRules.WithoutStamps));

    private static Footprint Union(Footprint one, Footprint two) =>
        one.IsEverything || two.IsEverything ? Footprint.Everything : Footprint.Of([.. one.Items, .. two.Items]);

    private static bool HasStamps(FieldDefinition field) => field.IsStamp || (field.Type.Element ?? field.Type).Fields.Any(HasStamps);
}
