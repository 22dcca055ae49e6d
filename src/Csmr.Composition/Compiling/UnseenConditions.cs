using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Compiling;

/// <summary>Lets a transaction require each condition (<see cref="OperationDefinition.IsCondition"/>) that its caller does not look at.</summary>
internal static class UnseenConditions
{
    /// <summary>Adds the requirements.</summary>
    /// <param name="scope">The compiled steps and result.</param>
    /// <param name="nodes">For each step, the caller's step that it was made for.</param>
    /// <returns>The steps.</returns>
    public static StepPlan[] Require(StepScope scope, IReadOnlyList<StepNode> nodes) =>
    [
        .. scope.Steps.Select((step, index) => step is { Operation.IsCondition: true, OnRefusal: RefusalRule.Stop } && IsUnseen(scope, nodes[index], index)
            ? step with { Require = StepInliner.Both(step.Require, new FieldExpression(index, 0, ValueType.Bool)) }
            : step),
    ];

    private static bool IsUnseen(StepScope scope, StepNode node, int index)
    {
        if (node.Require is YamlScalar { Bool: true } || Shows(scope.Referred))
        {
            return false;
        }

        // An operation of a manifest may deal with false itself. If it passes the answer on, it leaves that to its caller.
        scope.TryFind(node.Id.Value, out var answer);
        return !Shows([scope.Steps[index].Require]) && (Shows(answer!.Outputs) || !Shows(scope.Steps.SelectMany(static step => step.Arguments.Append(step.When).Append(step.Require))));

        // A token is null if the condition is false.
        bool Shows(IEnumerable<Expression?> expressions) => expressions.OfType<Expression>().SelectMany(ExpressionExtensions.All).OfType<FieldExpression>()
            .Any(field => field.Step == index && (field.Field == 0 || scope.Steps[index].Operation.Fields[field.Field] is { IsStamp: true, IsNullable: true }));
    }
}
