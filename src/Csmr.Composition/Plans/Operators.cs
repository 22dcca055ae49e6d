using System.Buffers.Text;
using System.Text;
using Csmr.Machines;

namespace Csmr.Composition.Plans;

/// <summary>A text with inserted values: <c>"put({$in.key},{$put.version})"</c>. JSON is inserted as text. If a value is null, the whole text is null.</summary>
/// <param name="Pieces">The constant texts and the values, in order.</param>
public sealed record TemplateExpression(IReadOnlyList<Expression> Pieces) : Expression
{
    /// <inheritdoc/>
    public override ValueType Type => ValueType.String;

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope)
    {
        var text = new StringBuilder();
        foreach (var piece in Pieces)
        {
            var value = piece.Evaluate(scope);
            if (value.IsNull)
            {
                return Value.Null;
            }

            text.Append(value.ToString());
        }

        return Value.Of(text.ToString());
    }
}

/// <summary>The operators of <see cref="ArithmeticExpression"/>.</summary>
public enum Arithmetic : byte
{
    /// <summary>The sum.</summary>
    Plus = 0,

    /// <summary>The difference.</summary>
    Minus = 1,

    /// <summary>The product.</summary>
    Times = 2,
}

/// <summary>
/// The sum, difference or product of two numbers: <c>{$plus: [$in.amount, $in.fee]}</c>. Null if an operand is no number; below
/// <see cref="Replay.ExactNumbers"/>, if it is no integer. The result never wraps around, and is never rounded.
/// </summary>
/// <param name="Operator">The operator.</param>
/// <param name="Left">The left operand.</param>
/// <param name="Right">The right operand.</param>
public sealed record ArithmeticExpression(Arithmetic Operator, Expression Left, Expression Right) : Expression
{
    /// <summary>The type of two integers' result. Any other result is JSON, which a step that needs a long refuses.</summary>
    public override ValueType Type => ValueType.Long;

    /// <summary>Whether the manifest gives an operand with a fraction. Only plans know this.</summary>
    internal bool NamesFraction { get; init; }

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope)
    {
        var (left, right) = (EvaluateOperand(Left, scope), EvaluateOperand(Right, scope));
        if (Integer.Of(left) is not { } one || Integer.Of(right) is not { } other)
        {
            return scope.Level >= Replay.ExactNumbers ? ComputeExactly(left, right, scope) : Value.Null;
        }

        // 128 bits are enough for the sum, difference and product of any two 64-bit integers.
        var result = Operator switch
        {
            Arithmetic.Plus => (Int128)one + other,
            Arithmetic.Minus => (Int128)one - other,
            _ => (Int128)one * other,
        };
        return result >= long.MinValue && result <= long.MaxValue ? Value.Of((long)result) : scope.Overflow();
    }

    // The cast of an operand refuses what is no number. Its bytes say 'long' at each level, so that a retry stays the same request.
    private static Value EvaluateOperand(Expression operand, IEvaluationScope scope) =>
        operand is CastExpression { Target.Carrier: ValueKind.Long } cast && scope.Level >= Replay.ExactNumbers
            ? cast.EvaluateAsNumber(scope)
            : operand.Evaluate(scope);

    private Value ComputeExactly(Value left, Value right, IEvaluationScope scope)
    {
        if (ExactNumber.Of(left) is not { } one || ExactNumber.Of(right) is not { } other)
        {
            return Value.Null;
        }

        var result = Operator switch
        {
            Arithmetic.Plus => one.Add(other),
            Arithmetic.Minus => one.Subtract(other),
            _ => one.Multiply(other),
        };
        return result.ToDecimal()?.ToValue() ?? scope.Inexact();
    }
}

/// <summary>The operators of <see cref="ComparisonExpression"/>.</summary>
public enum Comparison : byte
{
    /// <summary>The left operand is smaller.</summary>
    Less = 0,

    /// <summary>The left operand is smaller or equal.</summary>
    AtMost = 1,

    /// <summary>The left operand is larger.</summary>
    More = 2,

    /// <summary>The left operand is larger or equal.</summary>
    AtLeast = 3,
}

/// <summary>
/// A comparison of two numbers: <c>{atLeast: [$got.balance, $in.amount]}</c>. False if one of them is no number; below
/// <see cref="Replay.ExactNumbers"/>, if it is no integer.
/// </summary>
/// <param name="Operator">The operator.</param>
/// <param name="Left">The left operand.</param>
/// <param name="Right">The right operand.</param>
public sealed record ComparisonExpression(Comparison Operator, Expression Left, Expression Right) : Expression
{
    /// <inheritdoc/>
    public override ValueType Type => ValueType.Bool;

    /// <inheritdoc cref="ArithmeticExpression.NamesFraction"/>
    internal bool NamesFraction { get; init; }

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope)
    {
        var (left, right) = (Left.Evaluate(scope), Right.Evaluate(scope));
        if (Integer.Of(left) is { } one && Integer.Of(right) is { } other)
        {
            return Value.Of(Holds(one.CompareTo(other)));
        }

        return Value.Of(scope.Level >= Replay.ExactNumbers
            && ExactNumber.Of(left) is { } number && ExactNumber.Of(right) is { } another && Holds(number.CompareTo(another)));
    }

    private bool Holds(int order) => Operator switch
    {
        Comparison.Less => order < 0,
        Comparison.AtMost => order <= 0,
        Comparison.More => order > 0,
        _ => order >= 0,
    };
}

/// <summary>Converts the operands of operators to integers.</summary>
internal static class Integer
{
    /// <summary>Returns the integer in a value, which may be JSON.</summary>
    /// <param name="value">The value.</param>
    /// <returns>The integer; null if the value is not a 64-bit integer.</returns>
    public static long? Of(Value value) => value.Kind switch
    {
        ValueKind.Long => value.AsLong(),
        ValueKind.Json when Utf8Parser.TryParse(value.AsJson(), out long number, out var read) && read == value.AsJson().Length => number,
        _ => null,
    };
}
