using Csmr.Machines;

namespace Csmr.Composition.Plans;

/// <summary>The value of a <see cref="GatherExpression"/>. The numbers are stored.</summary>
public enum Gathering : byte
{
    /// <summary>The items of a page. The parts are the limit, and then the list and the next key of each group.</summary>
    Page = 0,

    /// <summary>The first key of the next page. The parts are those of <see cref="Page"/>.</summary>
    Next = 1,

    /// <summary>The smallest of the parts, which are keys.</summary>
    FirstKey = 2,

    /// <summary>The found items in the order of the given keys. The parts are the keys, and then the list of each group.</summary>
    Found = 3,

    /// <summary>The sum of the parts, which are numbers of keys.</summary>
    Count = 4,

    /// <summary>The items of a page of an index. The parts are the limit, the direction, and the list and cursor of each group.</summary>
    IndexPage = 5,

    /// <summary>The cursor for the next page of an index. The parts are those of <see cref="IndexPage"/>.</summary>
    IndexNext = 6,
}

/// <summary>Makes one value of the answers of a store's groups (<see cref="Replay.SpreadsOperations"/>).</summary>
/// <param name="Kind">The value.</param>
/// <param name="Operands">What it is made of; at least one.</param>
/// <param name="ResultType">Its type.</param>
public sealed record GatherExpression(Gathering Kind, IReadOnlyList<Expression> Operands, ValueType ResultType) : Expression
{
    /// <inheritdoc/>
    public override ValueType Type => ResultType;

    /// <summary>Whether the value can be null.</summary>
    public bool IsNullable => Kind is Gathering.Next or Gathering.FirstKey or Gathering.IndexNext;

    /// <summary>The level from which groups can read it.</summary>
    internal int Level => Kind >= Gathering.IndexPage ? Replay.IndexesEntities : Replay.SpreadsOperations;

    /// <inheritdoc/>
    public override Value Evaluate(IEvaluationScope scope)
    {
        Value[] values = [.. Operands.Select(operand => operand.Evaluate(scope))];
        return Kind switch
        {
            Gathering.Page => KeyLists.MergePages(values.Skip(1), values[0]).Items,
            Gathering.Next => KeyLists.MergePages(values.Skip(1), values[0]).Next,
            Gathering.FirstKey => KeyLists.FindFirst(values),
            Gathering.Found => KeyLists.Arrange(values.Skip(1), values[0]),
            Gathering.IndexPage => IndexPages.Merge(values.Skip(2), values[0], values.ElementAtOrDefault(1)).Items,
            Gathering.IndexNext => IndexPages.Merge(values.Skip(2), values[0], values.ElementAtOrDefault(1)).Next,
            _ => Value.Of(values.Sum(static count => Math.Clamp(Integer.Of(count) ?? 0, 0, int.MaxValue))),
        };
    }
}
