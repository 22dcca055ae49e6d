using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Machines;

namespace Csmr.Composition.Programs;

/// <summary>Replaces the client's arguments in expressions by their values, and computes all parts that depend only on them.</summary>
/// <param name="arguments">The client's arguments.</param>
/// <param name="places">The position of each step in the program; -1 for an omitted one.</param>
internal sealed class PartialEvaluation(Value[] arguments, int[] places) : IEvaluationScope
{
    private static readonly ConstantExpression True = new(Value.Of(true), ValueType.Bool);
    private static readonly ConstantExpression False = new(Value.Of(false), ValueType.Bool);

    private readonly Dictionary<(int Argument, ValueKind Carrier), Value[]> _lists = [];
    private bool _asksEarlierLevel;

    /// <summary>Whether null means an unknown argument. Such arguments stay in the result.</summary>
    public bool KeepsMissing { get; init; }

    /// <summary>Reduces an expression.</summary>
    /// <param name="expression">The plan's expression.</param>
    /// <returns>The program's expression, without arguments and omitted steps.</returns>
    public Expression Reduce(Expression expression) => expression switch
    {
        ArgumentExpression argument when IsMissing(argument) => argument,
        EachExpression { Source: ArgumentExpression list } each when IsMissing(list) => each,
        ArgumentExpression argument => new ConstantExpression(arguments[argument.Index], argument.Type),
        FieldExpression field => places[field.Step] < 0 ? ConstantExpression.Null : field with { Step = places[field.Step] },
        RefusalExpression refusal => places[refusal.Step] < 0 ? ConstantExpression.Null : new RefusalExpression(places[refusal.Step]),
        ConstantExpression => expression,
        AllExpression all => Combine(all.Operands, neutral: true),
        AnyExpression any => Combine(any.Operands, neutral: false),
        WhenExpression guarded => Guarded(Reduce(guarded.Condition), guarded.Then),
        FirstExpression first => First(first),
        ItemExpression item => Item(item, Reduce(item.Source)),
        EachExpression each => Reduce(each.Present(Reduce(each.Source).Evaluate(this))),
        _ => Folded(expression.Rebuild(Reduce)),
    };

    /// <summary>
    /// Reduces the <c>when</c> of a step. If levels disagree on a comparison in it, the step's group decides. Released gateways do the
    /// same, and a retry must be the same request at each of them.
    /// </summary>
    public Expression ReduceWhen(Expression condition, OperationPlan plan)
    {
        _asksEarlierLevel = plan.Level < Replay.ExactNumbers;
        var reduced = Reduce(condition);
        _asksEarlierLevel = false;
        return reduced;
    }

    /// <inheritdoc/>
    Value IEvaluationScope.Argument(int index) => Value.Null;

    /// <inheritdoc/>
    Value IEvaluationScope.Field(int step, int field) => Value.Null;

    /// <inheritdoc/>
    Value IEvaluationScope.Refusal(int step) => Value.Null;

    private bool IsMissing(ArgumentExpression argument) => KeepsMissing && arguments[argument.Index].IsNull;

    private Expression Combine(IReadOnlyList<Expression> operands, bool neutral)
    {
        var open = new List<Expression>();
        foreach (var operand in operands.Select(Reduce))
        {
            if (operand is not ConstantExpression known)
            {
                open.Add(operand);
            }
            else if (known.Holds(this) != neutral)
            {
                return neutral ? False : True;
            }
        }

        return open.Count == 0 ? neutral ? True : False : neutral ? new AllExpression(open) : new AnyExpression(open);
    }

    private Expression Guarded(Expression condition, Expression then)
    {
        if (condition is ConstantExpression known)
        {
            return known.Holds(this) ? Reduce(then) : ConstantExpression.Null;
        }

        return new WhenExpression(condition, Reduce(then));
    }

    private Expression First(FirstExpression first)
    {
        var open = new List<Expression>();
        foreach (var choice in first.Choices.Select(Reduce))
        {
            if (choice is not ConstantExpression { Constant.IsNull: true })
            {
                open.Add(choice);
            }

            if (choice is ConstantExpression { Constant.IsNull: false })
            {
                break;
            }
        }

        return open.Count switch
        {
            0 => ConstantExpression.Null,
            1 => open[0],
            _ => new FirstExpression(open),
        };
    }

    /// <summary>Returns an item. All steps of a list need one, so the list is split only once for each kind of item.</summary>
    private Expression Item(ItemExpression item, Expression source)
    {
        if (item.Source is not ArgumentExpression argument || source is not ConstantExpression list)
        {
            return Folded(ItemExpression.Of(source, item.Index, item.ItemType));
        }

        var key = (argument.Index, item.ItemType.Carrier);
        if (!_lists.TryGetValue(key, out var items))
        {
            _lists.Add(key, items = JsonItems.All(list.Constant, item.ItemType));
        }

        return new ConstantExpression(item.Index < items.Length ? items[item.Index] : Value.Null, item.ItemType);
    }

    private Expression Folded(Expression expression)
    {
        if (!expression.Parts().All(static part => part is ConstantExpression))
        {
            return expression;
        }

        try
        {
            var value = expression.Evaluate(this);
            var dependsOnLevel = _asksEarlierLevel && value != expression.Evaluate(EarlierLevel.Scope);
            return dependsOnLevel ? expression : new ConstantExpression(value, expression.Type);
        }
        catch (Exception cause) when (cause is OverflowException or MismatchException)
        {
            return expression; // Refused when it is executed, in the same way as an overflow in a step's result.
        }
    }

    private sealed class EarlierLevel : IEvaluationScope
    {
        public static EarlierLevel Scope { get; } = new();

        public int Level => Replay.ExactNumbers - 1;

        public Value Argument(int index) => Value.Null;

        public Value Field(int step, int field) => Value.Null;

        public Value Refusal(int step) => Value.Null;
    }
}
