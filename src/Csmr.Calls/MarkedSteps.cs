using Csmr.Composition.Plans;
using Csmr.Replication.Machine;

namespace Csmr.Calls;

/// <summary>
/// Writes what the steps of a call will do, for its <see cref="CallMark"/>. Calls that do different things must differ here. A retry may
/// meet another manifest or build, so what changes nothing is left out: nulls, checks of values, and the order of names.
/// </summary>
internal sealed class MarkedSteps(OperationPlan operation, Value[] arguments, WireWriter writer) : IEvaluationScope
{
    public void Write()
    {
        foreach (var step in operation.Steps)
        {
            var runs = step.When is null ? Value.Of(true) : Compute(step.When);
            if (runs is null || runs == Value.Of(true))
            {
                writer.String($"{FindGroup(step).Name} {step.Operation.Name} {step.OnRefusal}");
                Write(step.Operation.Parameters.Select(static one => one.Name).Zip<string, Expression?>(step.Arguments));
                Write([("when", runs is null ? step.When : null), ("require", step.Require)]);
            }
        }
    }

    public Value Argument(int index) => arguments[index];

    public Value Field(int step, int field) => throw new InvalidOperationException("No step has run yet.");

    public Value Refusal(int step) => Field(step, field: 0);

    private static Expression? Unwrap(Expression? expression) =>
        expression is CastExpression or CheckExpression or JsonExpression ? Unwrap(expression.Parts().Single()) : expression;

    private static string Describe(Expression expression) => expression switch
    {
        FieldExpression field => $"{field.Step}.{field.Field}",
        RefusalExpression refusal => $"{refusal.Step}",
        MemberExpression member => member.Name,
        ItemExpression item => $"{item.Index}",
        ArithmeticExpression arithmetic => $"{arithmetic.Operator}",
        ComparisonExpression comparison => $"{comparison.Operator}",
        GatherExpression gather => $"{gather.Kind}",
        PartitionExpression partition => $"{partition.Partition}",
        _ => "",
    };

    /// <summary>Finds the group of a step. If its key comes from another step, the first group stands for all.</summary>
    private GroupId FindGroup(StepPlan step)
    {
        var keys = new Value[step.Arguments.Count];
        foreach (var index in step.Router.Keys)
        {
            if (Compute(step.Arguments[index]) is not { } key)
            {
                return step.Router.Groups[0];
            }

            keys[index] = key;
        }

        return step.Router.Route(keys);
    }

    /// <summary>Returns null if the value needs the result of a step, or if the step will be refused for it.</summary>
    private Value? Compute(Expression expression)
    {
        try
        {
            return expression.IsKnownAtStart() ? expression.Evaluate(this) : (Value?)null;
        }
        catch (Exception cause) when (cause is MismatchException or OverflowException)
        {
            return null;
        }
    }

    private bool IsNull(Expression? expression) => Unwrap(expression) switch
    {
        ArgumentExpression argument => arguments[argument.Index].IsNull,
        ConstantExpression constant => constant.Constant.IsNull,
        var other => other is null,
    };

    private void Write(IEnumerable<(string Name, Expression? Value)> members)
    {
        foreach (var (name, value) in members.Where(one => !IsNull(one.Value)).OrderBy(static one => one.Name, StringComparer.Ordinal))
        {
            writer.String(name);
            Write(value!);
        }

        writer.String("");
    }

    private void Write(Expression expression)
    {
        switch (Unwrap(expression)!)
        {
            case ConstantExpression constant:
                writer.Value(constant.Constant);
                break;
            case ArgumentExpression argument:
                // The mark has its value once, however many steps use it.
                writer.String($"$in.{operation.Parameters[argument.Index].Name}");
                break;
            case RecordExpression record:
                Write(record.Members.Select(static member => (member.Name, (Expression?)member.Expression)));
                break;
            case var other:
                writer.String($"{other.GetType().Name} {Describe(other)} {other.Parts().Count()}");
                other.Parts().ToList().ForEach(Write);
                break;
        }
    }
}
