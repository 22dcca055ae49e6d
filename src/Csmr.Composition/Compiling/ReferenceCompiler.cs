using System.Diagnostics.CodeAnalysis;
using Csmr.Composition.Compiling.Checks;
using Csmr.Composition.Findings;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Compiles references: <c>$in.key</c>, <c>$put</c>, <c>$put.version</c>, <c>$placed.result.event</c>.</summary>
internal sealed class ReferenceCompiler(StepScope scope, FindingList findings)
{
    /// <summary>Compiles a reference.</summary>
    /// <param name="text">The reference, with its <c>$</c>.</param>
    /// <param name="position">Its position.</param>
    /// <returns>The expression; null if there is an error, which is reported.</returns>
    public Expression? Compile(string text, Position position)
    {
        var path = text[1..].Split('.');
        if (path.Any(static part => part.Length == 0))
        {
            findings.Add(
                FindingCodes.BadExpression,
                position,
                $"'{Suggestion.Shown(text)}' is not a valid reference",
                "write '$in.argument' or '$step.field'; if the text itself starts with '$', write '$$…'");
            return null;
        }

        return path[0] == "in" ? Argument(path, position)
            : path[0] == "item" && scope.Item is { } item ? Members(item, path, 1, position)
            : Step(path, position);
    }

    private Expression? Argument(string[] path, Position position)
    {
        if (path.Length == 1)
        {
            findings.Add(FindingCodes.BadExpression, position, "'$in' means all arguments", "name one of them: '$in.key'");
            return null;
        }

        var index = scope.Parameters.Select(static parameter => parameter.Name).ToList().IndexOf(path[1]);
        if (index < 0)
        {
            findings.Add(
                FindingCodes.UnknownReference,
                position,
                $"there is no argument '{Suggestion.Shown(path[1])}'",
                AdviseOperator(path) ?? Suggestion.Among(path[1], "the operation has", scope.Parameters.Select(static parameter => parameter.Name)));
            return null;
        }

        return Members(scope.GetArgument(index), path, 2, position);
    }

    private Expression? Step(string[] path, Position position)
    {
        if (!scope.TryFind(path[0], out var answer))
        {
            if (scope.IsLater(path[0]))
            {
                findings.Add(FindingCodes.UnknownReference, position, $"step '{Suggestion.Shown(path[0])}' is not executed before this one", "refer only to earlier steps");
            }
            else
            {
                findings.Add(
                    FindingCodes.UnknownReference,
                    position,
                    $"there is no step '{Suggestion.Shown(path[0])}'",
                    $"{Suggestion.Among(path[0], "before this there are", scope.Names)}; if the text itself starts with '$', write '$$…'");
            }

            return null;
        }

        if (answer is null || Field(answer, path, position) is not { } field)
        {
            return null;
        }

        scope.Referred.Add(field);
        return field;
    }

    /// <summary>Compiles a field. The first field can also be written as <c>result</c> or without a name, and its members without the field.</summary>
    private Expression? Field(StepAnswer answer, string[] path, Position position)
    {
        var names = answer.Fields.Select(static field => field.Name).ToList();
        var index = path.Length == 1 ? 0 : names.IndexOf(path[1]);
        if (index >= 0)
        {
            return Members(answer.Outputs[index], path, 2, position);
        }

        if (path[1] == OutcomeJson.ResultName)
        {
            return Members(answer.Outputs[0], path, 2, position);
        }

        if (answer.Fields[0].Type.Fields.Any(member => member.Name == path[1]))
        {
            return Members(answer.Outputs[0], path, 1, position);
        }

        if (path is [_, "refusal" or "refused"])
        {
            return Refusal(answer, path, position);
        }

        var known = Suggestion.Among(path[1], "it has", names.Concat(answer.Fields[0].Type.Fields.Select(static member => member.Name)));
        findings.Add(
            FindingCodes.UnknownReference,
            position,
            $"step '{path[0]}' has no field '{Suggestion.Shown(path[1])}'",
            AdviseOperator(path) ?? (MayHaveMember(answer.Fields[0].Type, path[1])
                ? $"{known}; for a member of its {names[0]}, write '${path[0]}.{names[0]}.{Suggestion.Shown(path[1])}'"
                : known));
        return null;
    }

    /// <summary>Compiles the code of a step's refusal, or whether the step was refused.</summary>
    private Expression? Refusal(StepAnswer answer, string[] path, Position position)
    {
        if (answer.Refusable is { } step)
        {
            var refusal = new RefusalExpression(step);
            return path[1] == "refusal"
                ? NamedRefusals.GetExpression(scope.Steps[step], refusal)
                : new NotExpression(new EqualsExpression(refusal, ConstantExpression.Null));
        }

        findings.Add(
            FindingCodes.UnknownReference,
            position,
            $"a refusal of step '{path[0]}' ends the operation, so no later step can refer to it",
            $"write 'onRefusal: continue' at '{path[0]}'");
        return null;
    }

    private Expression? Members(Expression source, string[] path, int next, Position position)
    {
        var expression = source;
        foreach (var name in path.Skip(next))
        {
            if (!TryMember(expression, name, out var member))
            {
                findings.Add(
                    FindingCodes.UnknownReference,
                    position,
                    $"a {expression.Type} has no member '{Suggestion.Shown(name)}'",
                    AdviseOperator(path) ?? AdviseOnMember(expression.Type, name));
                return null;
            }

            expression = member;
        }

        return expression;
    }

    private static string? AdviseOperator(string[] path) => OperatorAdvice.Find($"${string.Join('.', path)}");

    private static string AdviseOnMember(ValueType type, string name) =>
        type.Fields.Count > 0 ? Suggestion.Among(name, "it has", type.Fields.Select(static field => field.Name))
        : !ReferenceEquals(type, ValueType.Json) ? "only records have members"
        : "the name of a member has letters, digits, '_' and '-'";

    // With other characters, '$order.value.cents + 1' would be a member that is always missing.
    private static bool MayHaveMember(ValueType type, string name) => ReferenceEquals(type, ValueType.Json)
        && name.All(static letter => char.IsLetterOrDigit(letter) || letter is '_' or '-');

    private bool TryMember(Expression source, string name, [NotNullWhen(true)] out Expression? member)
    {
        member = source switch
        {
            RecordExpression record => record.Members.FirstOrDefault(candidate => candidate.Name == name)?.Expression,
            WhenExpression { Then: RecordExpression } guarded when TryMember(guarded.Then, name, out var inner) => new WhenExpression(guarded.Condition, inner),
            _ when source.Type.Fields.FirstOrDefault(field => field.Name == name) is { } field => new MemberExpression(source, name, field.Type),
            _ when MayHaveMember(source.Type, name) => new MemberExpression(source, name, ValueType.Json) { IsUndeclared = true },
            _ => null,
        };
        return member is not null;
    }
}
