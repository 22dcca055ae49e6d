using Csmr.Machines;

namespace Csmr.Composition.Plans;

/// <summary>True if a condition is false: <c>{not: $held.ok}</c>. In conditions, null counts as false.</summary>
/// <param name="Operand">The condition.</param>
public sealed record NotExpression(Expression Operand) : Expression
{
    /// <inheritdoc/>
    public override ValueType Type => ValueType.Bool;

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope) => Value.Of(!Operand.Holds(scope));
}

/// <summary>True if two values are equal: <c>{equals: [$get.version, 3]}</c>. Null only equals null. JSON values are compared as canonical text.</summary>
/// <param name="Left">The left value.</param>
/// <param name="Right">The right value.</param>
public sealed record EqualsExpression(Expression Left, Expression Right) : Expression
{
    /// <inheritdoc/>
    public override ValueType Type => ValueType.Bool;

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope)
    {
        var (left, right) = (Left.Evaluate(scope), Right.Evaluate(scope));
        var isSameText = left.Kind == right.Kind ? left == right : JsonExpression.Of(left) == JsonExpression.Of(right);
        return Value.Of(isSameText || (scope.Level >= Replay.ExactNumbers && HaveEqualNumbers(left, right)));
    }

    private static bool HaveEqualNumbers(Value left, Value right) =>
        (left.Kind, right.Kind) is (ValueKind.Json, ValueKind.Json or ValueKind.Long) or (ValueKind.Long, ValueKind.Json)
        && ExactNumber.AreEqual(JsonExpression.Of(left).AsJson(), JsonExpression.Of(right).AsJson());
}

/// <summary>True if all conditions are true: <c>{all: […]}</c>.</summary>
/// <param name="Operands">The conditions.</param>
public sealed record AllExpression(IReadOnlyList<Expression> Operands) : Expression
{
    /// <inheritdoc/>
    public override ValueType Type => ValueType.Bool;

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope)
    {
        foreach (var operand in Operands)
        {
            if (!operand.Holds(scope))
            {
                return Value.Of(false);
            }
        }

        return Value.Of(true);
    }
}

/// <summary>True if at least one condition is true: <c>{any: […]}</c>.</summary>
/// <param name="Operands">The conditions.</param>
public sealed record AnyExpression(IReadOnlyList<Expression> Operands) : Expression
{
    /// <inheritdoc/>
    public override ValueType Type => ValueType.Bool;

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope)
    {
        foreach (var operand in Operands)
        {
            if (operand.Holds(scope))
            {
                return Value.Of(true);
            }
        }

        return Value.Of(false);
    }
}

/// <summary>True if a key belongs to a partition. It is the condition for the steps of that partition's composite operation.</summary>
/// <param name="Function">The partition function.</param>
/// <param name="Key">The key.</param>
/// <param name="Partition">The partition's position.</param>
public sealed record PartitionExpression(PartitionFunction Function, Expression Key, int Partition) : Expression
{
    /// <inheritdoc/>
    public override ValueType Type => ValueType.Bool;

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope) =>
        Value.Of(Function.FindPartition(PartitionFunction.GetKeyText(Key.Evaluate(scope))) == Partition);
}
