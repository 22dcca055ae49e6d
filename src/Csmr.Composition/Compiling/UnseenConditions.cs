using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Compiling;

/// <summary>Lets a failed condition (<see cref="OperationDefinition.IsCondition"/>) stop its operation if no step looks at it.</summary>
/// <param name="scope">The compiled steps.</param>
/// <param name="nodes">For each step, the written step that it was made for.</param>
/// <param name="referred">The parts of answers that the text refers to.</param>
internal sealed class UnseenConditions(StepScope scope, IReadOnlyList<StepNode> nodes, IReadOnlyList<Expression> referred)
{
    /// <summary>The operation's answer. It may pass a condition on to the caller, if no other step changes anything.</summary>
    public IReadOnlyList<Expression> Outputs { get; init; } = [];

    /// <summary>Returns the steps of an operation that can roll them back. Each such step requires its condition.</summary>
    public StepPlan[] Require() =>
    [
        .. scope.Steps.Select((step, index) =>
            IsUnseen(index, rollsBack: true) ? step with { Require = StepInliner.Both(step.Require, Ok(index)) } : step),
    ];

    /// <summary>Returns the steps of an operation that keeps them. Each later step is refused after such a condition.</summary>
    public StepPlan[] StopBehind(FindingList findings)
    {
        int[] unseen = [.. Enumerable.Range(0, scope.Steps.Count).Where(one => IsUnseen(one, rollsBack: false))];
        foreach (var last in unseen.Where(one => IsOfOneNode(one, nodes.Count - 1) && !Shows(one, Outputs)))
        {
            findings.Add(
                FindingCodes.BadRequire,
                nodes[last].Operation.Position,
                $"step '{nodes[last].Id.Value}' can answer false, and no caller would learn of it",
                "return its 'ok', or let the operation roll back, or write 'require: true' at the step");
        }

        return [.. scope.Steps.Select((step, index) => Stop(step, [.. unseen.Where(one => one < index && !IsOfOneNode(one, index))]))];
    }

    private Expression Ok(int index)
    {
        var step = scope.Steps[index];
        var answer = new FieldExpression(index, 0, step.Operation.Fields[0].Type);
        if (answer.Type.Element is null)
        {
            return answer;
        }

        // The answer of a skipped step is null, and so is its condition.
        var (parameter, items) = step.Operation.Parameters.Zip(step.Arguments).First(static one => one.First.ItemsMax is not null);
        var count = items is ListExpression list ? list.Items.Count : parameter.ItemsMax!.Value;
        Expression[] met = [.. Enumerable.Repeat(new ConstantExpression(Value.Of(true), ValueType.Bool), Math.Max(1, count))];
        var hasRun = new NotExpression(new EqualsExpression(answer, ConstantExpression.Null));
        return new WhenExpression(hasRun, new EqualsExpression(answer, new EachExpression(items, met, ValueType.Bool)));
    }

    private StepPlan Stop(StepPlan step, int[] conditions) => conditions.Length == 0 ? step : step with
    {
        Checks = [.. step.Checks, .. conditions.Select(Check)],
        HasUnnamedRequire = true,
    };

    private CheckExpression Check(int step) =>
        new(Ok(step), Demand.Met, Value.Of(true), $"step '{scope.Steps[step].Id}' has answered false");

    private bool IsOfOneNode(int one, int other) => ReferenceEquals(nodes[one], nodes[other]);

    private bool IsOfOneItem(int one, int other) =>
        IsOfOneNode(one, other) && (nodes[one].ForEach is null || scope.Steps[one].Item == scope.Steps[other].Item);

    // An operation that keeps its steps has asked for a result of each item. A refusal would hide those that are done.
    private bool IsUnseen(int index, bool rollsBack)
    {
        if (scope.Steps[index] is not { Operation.IsCondition: true, OnRefusal: RefusalRule.Stop } step
            || nodes[index].Require is YamlScalar { Bool: true } || Shows(index, [.. referred, step.Require]))
        {
            return false;
        }

        // A called operation has dealt with false itself, unless it passes the answer on.
        scope.TryFind(nodes[index].Id.Value, out var answer);
        var changesMore = scope.Steps.Where((_, other) => !(rollsBack ? IsOfOneItem(index, other) : IsOfOneNode(index, other)))
            .Any(static other => other.Operation is { Access: OperationAccess.Update, ChangesNothing: false });
        return Shows(index, answer!.Outputs) && (changesMore || !Shows(index, Outputs));
    }

    // A token is null if the condition is false.
    private bool Shows(int step, IEnumerable<Expression?> expressions) =>
        expressions.OfType<Expression>().SelectMany(ExpressionExtensions.All).OfType<FieldExpression>().Any(field => field.Step == step
            && (field.Field == 0 || scope.Steps[step].Operation.Fields[field.Field] is { IsStamp: true, IsNullable: true }));
}
