using System.Buffers.Text;
using System.Text;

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
/// The sum, difference or product of two integers: <c>{$plus: [$in.amount, $in.fee]}</c>. Null if an operand is not an integer. The result
/// never wraps around.
/// </summary>
/// <param name="Operator">The operator.</param>
/// <param name="Left">The left operand.</param>
/// <param name="Right">The right operand.</param>
public sealed record ArithmeticExpression(Arithmetic Operator, Expression Left, Expression Right) : Expression
{
    /// <inheritdoc/>
    public override ValueType Type => ValueType.Long;

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope)
    {
        var (left, right) = (Integer.Of(Left.Evaluate(scope)), Integer.Of(Right.Evaluate(scope)));
        if (left is not { } one || right is not { } other)
        {
            return Value.Null;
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

/// <summary>A comparison of two integers: <c>{atLeast: [$got.balance, $in.amount]}</c>. False if one of them is not an integer.</summary>
/// <param name="Operator">The operator.</param>
/// <param name="Left">The left operand.</param>
/// <param name="Right">The right operand.</param>
public sealed record ComparisonExpression(Comparison Operator, Expression Left, Expression Right) : Expression
{
    /// <inheritdoc/>
    public override ValueType Type => ValueType.Bool;

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope)
    {
        var (left, right) = (Integer.Of(Left.Evaluate(scope)), Integer.Of(Right.Evaluate(scope)));
        return Value.Of(left is { } one && right is { } other && Holds(one.CompareTo(other)));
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
