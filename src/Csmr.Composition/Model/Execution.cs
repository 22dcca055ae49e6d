using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;

namespace Csmr.Composition.Model;

/// <summary>An element of an execution E ⊆ (O × A) × U: an invocation with its output.</summary>
/// <param name="Group">The group that executed it.</param>
/// <param name="Invocation">The operation and its arguments.</param>
/// <param name="Output">The output u ∈ U.</param>
public readonly record struct Execution(GroupId Group, Invocation Invocation, Outcome Output);

/// <summary>The output function f(D). It computes the client's answer from the outputs D of the services.</summary>
/// <param name="operation">The operation.</param>
public readonly struct OutputFunction(OperationPlan operation)
{
    /// <summary>Computes the answer.</summary>
    /// <param name="outputs">The outputs D, and the client's arguments.</param>
    /// <param name="single">The output of the only step, if it is the answer.</param>
    /// <returns>The answer.</returns>
    public Outcome Apply(IEvaluationScope outputs, Outcome? single)
    {
        if (operation.Return is null)
        {
            return single ?? throw new ArgumentNullException(nameof(single));
        }

        try
        {
            return Outcome.Done(Evaluate(operation.Return, outputs));
        }
        catch (MismatchException)
        {
            var excess = $"The answer has more than {outputs.BuiltBytesMax} bytes. Refer to each long result once.";
            return operation.Access == OperationAccess.Read
                ? Outcome.Refused(LongResults.TooMuch, excess)
                : Outcome.Fault(LongResults.TooMuch, $"{excess} The steps were executed.");
        }
    }

    private static Value[] Evaluate(IReadOnlyList<Expression> expressions, IEvaluationScope outputs)
    {
        var fields = new Value[expressions.Count];
        var bytes = 0L;
        for (var i = 0; i < fields.Length; i++)
        {
            fields[i] = expressions[i].Evaluate(outputs);

            // A store may allow single values that are larger than the limit.
            bytes += i > 0 && fields[i].Kind is ValueKind.String or ValueKind.Json ? ArgumentBounds.GetSize(fields[i]) : 0;
            outputs.RequireRoom(bytes);
        }

        return fields;
    }
}
