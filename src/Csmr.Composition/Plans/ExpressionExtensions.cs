namespace Csmr.Composition.Plans;

/// <summary>Common functions of all expressions.</summary>
public static class ExpressionExtensions
{
    /// <summary>Whether a condition is true. Null counts as false.</summary>
    /// <param name="condition">The condition.</param>
    /// <param name="scope">The available arguments and outcomes.</param>
    /// <returns>Whether it is true.</returns>
    public static bool Holds(this Expression condition, IEvaluationScope scope)
    {
        var value = condition.Evaluate(scope);
        return value.Kind == ValueKind.Bool && value.AsBool();
    }

    /// <summary>Returns the direct parts of an expression.</summary>
    /// <param name="expression">The expression.</param>
    /// <returns>Its parts; none for a leaf.</returns>
    public static IEnumerable<Expression> Parts(this Expression expression) => expression switch
    {
        RecordExpression record => record.Members.Select(static member => member.Expression),
        ListExpression list => list.Items,
        MemberExpression member => [member.Source],
        ItemExpression item => [item.Source],
        EachExpression each => each.Results.Prepend(each.Source),
        JsonExpression json => [json.Source],
        CastExpression cast => [cast.Source],
        CheckExpression check => [check.Source],
        WhenExpression guarded => [guarded.Condition, guarded.Then],
        FirstExpression first => first.Choices,
        NotExpression negated => [negated.Operand],
        EqualsExpression equal => [equal.Left, equal.Right],
        ComparisonExpression comparison => [comparison.Left, comparison.Right],
        ArithmeticExpression arithmetic => [arithmetic.Left, arithmetic.Right],
        TemplateExpression template => template.Pieces,
        AllExpression all => all.Operands,
        AnyExpression any => any.Operands,
        PartitionExpression partition => [partition.Key],
        GatherExpression gather => gather.Operands,
        _ => [],
    };

    /// <summary>Copies an expression with other parts.</summary>
    /// <param name="expression">The expression.</param>
    /// <param name="part">Returns the replacement of a direct part.</param>
    /// <returns>The new expression. A leaf is returned unchanged.</returns>
    public static Expression Rebuild(this Expression expression, Func<Expression, Expression> part) => expression switch
    {
        RecordExpression record => record with { Members = [.. record.Members.Select(member => member with { Expression = part(member.Expression) })] },
        ListExpression list => new ListExpression([.. list.Items.Select(part)], list.Element),
        MemberExpression member => member with { Source = part(member.Source) },
        ItemExpression item => ItemExpression.Of(part(item.Source), item.Index, item.ItemType),
        EachExpression each => new EachExpression(part(each.Source), [.. each.Results.Select(part)], each.Element),
        JsonExpression json => new JsonExpression(part(json.Source)),
        CastExpression cast => cast with { Source = part(cast.Source) },
        CheckExpression check => check with { Source = part(check.Source) },
        WhenExpression guarded => new WhenExpression(part(guarded.Condition), part(guarded.Then)),
        FirstExpression first => new FirstExpression([.. first.Choices.Select(part)]),
        NotExpression negated => new NotExpression(part(negated.Operand)),
        EqualsExpression equal => new EqualsExpression(part(equal.Left), part(equal.Right)),
        ComparisonExpression comparison => comparison with { Left = part(comparison.Left), Right = part(comparison.Right) },
        ArithmeticExpression arithmetic => arithmetic with { Left = part(arithmetic.Left), Right = part(arithmetic.Right) },
        TemplateExpression template => new TemplateExpression([.. template.Pieces.Select(part)]),
        AllExpression all => new AllExpression([.. all.Operands.Select(part)]),
        AnyExpression any => new AnyExpression([.. any.Operands.Select(part)]),
        PartitionExpression partition => partition with { Key = part(partition.Key) },
        GatherExpression gather => gather with { Operands = [.. gather.Operands.Select(part)] },
        _ => expression,
    };

    /// <summary>Returns an expression and all its direct and indirect parts.</summary>
    /// <param name="expression">The expression.</param>
    /// <returns>The expressions, parents first.</returns>
    public static IEnumerable<Expression> All(this Expression expression) =>
        expression.Parts().SelectMany(All).Prepend(expression);

    /// <summary>Whether an expression is nested deeper than a limit.</summary>
    /// <param name="expression">The expression.</param>
    /// <param name="bound">The limit.</param>
    /// <returns>Whether it is.</returns>
    public static bool IsDeeperThan(this Expression expression, int bound) =>
        bound <= 0 || expression.Parts().Any(part => part.IsDeeperThan(bound - 1));

    /// <summary>Whether an expression only depends on the client's arguments.</summary>
    /// <param name="expression">The expression.</param>
    /// <returns>False if it depends on the outcome of a step.</returns>
    public static bool IsKnownAtStart(this Expression expression) => !expression.All().Any(static part => part is FieldExpression or RefusalExpression);

    /// <summary>Whether an expression may refuse its step: a number may not fit 64 bits, or a value may fail a cast or a check.</summary>
    /// <param name="expression">The expression.</param>
    /// <returns>Whether it may.</returns>
    public static bool MayRefuse(this Expression expression) =>
        expression.All().Any(static part => part is ArithmeticExpression or CastExpression or CheckExpression);

    /// <summary>Copies an expression with other leaves.</summary>
    /// <param name="expression">The expression.</param>
    /// <param name="leaf">Returns the replacement of a leaf, or the leaf itself.</param>
    /// <returns>The new expression.</returns>
    public static Expression Replace(this Expression expression, Func<Expression, Expression> leaf) =>
        expression is ArgumentExpression or FieldExpression or RefusalExpression or ConstantExpression
            ? leaf(expression)
            : expression.Rebuild(part => part.Replace(leaf));
}
