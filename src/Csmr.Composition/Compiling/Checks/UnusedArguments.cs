using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling.Checks;

/// <summary>Finds the arguments that an operation would accept and ignore.</summary>
internal static class UnusedArguments
{
    /// <summary>Lists the names of the arguments that a step or the answer uses.</summary>
    public static HashSet<string> ListUsed(OperationPlan plan) =>
        [.. ListParts(plan).OfType<ArgumentExpression>().Select(argument => plan.Parameters[argument.Index].Name)];

    /// <summary>Reports each declared argument that is not used, and each such member of a list's items.</summary>
    public static void Check(OperationNode node, OperationPlan plan, FindingList findings)
    {
        var used = ListUsed(plan);
        foreach (var (parameter, position) in (node.Arguments ?? []).Select(static one => (one.Parameter, one.Position)))
        {
            var unused = used.Contains(parameter.Name)
                ? ListUnusedMembers(plan, parameter).Select(member => $"member '{member}' of '{parameter.Name}'")
                : [$"argument '{parameter.Name}'"];
            foreach (var subject in unused)
            {
                var message = $"{subject} is neither used by a step nor returned";
                findings.Add(FindingCodes.UnusedArgument, position, message, "use it or remove it");
            }
        }
    }

    private static IEnumerable<string> ListUnusedMembers(OperationPlan plan, ParameterDefinition list)
    {
        var unused = (list.Type.Element?.Fields ?? []).Select(static member => member.Name).ToList();
        foreach (var expression in ListRoots(plan))
        {
            Visit(expression);
        }

        return unused;

        bool IsList(Expression part) => part is ArgumentExpression argument && plan.Parameters[argument.Index].Name == list.Name;

        void Visit(Expression part)
        {
            switch (part)
            {
                case MemberExpression { Source: ItemExpression item } member when IsList(item.Source):
                    unused.Remove(member.Name);
                    break;
                case EqualsExpression { Left: ItemExpression item, Right: ConstantExpression { Constant.IsNull: true } }
                    when IsList(item.Source):
                    break; // It asks whether the list has this item.
                case EachExpression each:
                    each.Results.ToList().ForEach(Visit);
                    break;
                case var _ when IsList(part):
                    unused.Clear();
                    break;
                default:
                    part.Parts().ToList().ForEach(Visit);
                    break;
            }
        }
    }

    // A check alone makes no use of a value.
    private static IEnumerable<Expression> ListRoots(OperationPlan plan) =>
        plan.Steps.SelectMany(static step => (step with { Checks = [] }).Expressions).Concat(plan.Return ?? []);

    private static IEnumerable<Expression> ListParts(OperationPlan plan) => ListRoots(plan).SelectMany(ExpressionExtensions.All);
}
