using Csmr.Composition.Json;
using Csmr.Composition.Programs;

namespace Csmr.Composition.Plans;

/// <summary>What a <see cref="CheckExpression"/> demands of its value.</summary>
public enum Demand : byte
{
    /// <summary>A number is not below the bound.</summary>
    AtLeast = 0,

    /// <summary>A number is not above the bound.</summary>
    AtMost = 1,

    /// <summary>A text or JSON has no fewer bytes.</summary>
    BytesAtLeast = 2,

    /// <summary>A text or JSON has no more bytes.</summary>
    BytesAtMost = 3,

    /// <summary>The answer of an earlier step's condition is the bound.</summary>
    Met = 4,
}

/// <summary>True, or else it refuses its step. Null meets each demand. Replicas store the message, which does not show the value.</summary>
/// <param name="Source">The value.</param>
/// <param name="Demand">What it must meet.</param>
/// <param name="Bound">The bound.</param>
/// <param name="Message">The reason of the refusal.</param>
public sealed record CheckExpression(Expression Source, Demand Demand, Value Bound, string Message) : Expression
{
    /// <inheritdoc/>
    public override ValueType Type => ValueType.Bool;

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope) => Source.Evaluate(scope) is var value && (value.IsNull || Meets(value))
        ? Value.Of(true)
        : throw new MismatchException(Message) { Code = Demand == Demand.Met ? ProgramRun.NotMet : ProgramRun.InvalidArgument };

    private bool Meets(Value value) => Demand switch
    {
        Demand.AtLeast => Compare(value) >= 0,
        Demand.AtMost => Compare(value) <= 0,
        Demand.BytesAtLeast => Compare(Value.Of(ArgumentBounds.GetSize(value))) >= 0,
        Demand.BytesAtMost => Compare(Value.Of(ArgumentBounds.GetSize(value))) <= 0,
        _ => value == Bound,
    };

    private int? Compare(Value value) =>
        ExactNumber.Of(value) is { } own && ExactNumber.Of(Bound) is { } bound ? own.CompareTo(bound) : null;
}
