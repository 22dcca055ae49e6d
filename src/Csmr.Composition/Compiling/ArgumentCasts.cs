using Csmr.Composition.Findings;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>
/// Lets a step check the arguments that the compiler cannot check: JSON without a declared type, and its members. The members in a result
/// of a user's machine are checked too, because another build may have stored another type.
/// </summary>
internal sealed class ArgumentCasts(CompilationContext context, StepScope scope)
{
    private const int MembersShownMax = 3;

    /// <summary>Returns an argument with its casts. It is unchanged if it needs none, or if the compiler knows that it is wrong.</summary>
    public Expression Apply(ParameterDefinition parameter, Expression expression, NullFacts facts)
    {
        if (expression is ConstantExpression)
        {
            return expression;
        }

        MemberExpression[] members = [.. expression.All().OfType<MemberExpression>().Where(IsUnsure)];
        var isUndeclared = Array.Exists(members, static member => member.IsUndeclared);
        var isAccepted = parameter.Type.Accepts(expression.Type);
        var isChecked = isAccepted
            ? isUndeclared || (members.Length > 0 && (parameter.IsOptional || !facts.MayBeNull(expression)))
            : IsAnyJson(expression.Type) || (isUndeclared && expression.Type.Name == parameter.Type.Name);
        if (!isChecked)
        {
            return expression;
        }

        var subject = Describe(parameter, members);
        var value = CastOperands(expression, subject);
        return isAccepted && expression is RecordExpression or ListExpression
            ? value
            : new CastExpression(ReadAsJson(value), parameter.Type, !parameter.IsOptional, subject);
    }

    /// <summary>
    /// Lets no null remove a guard or a filter. A client may leave its own argument out, and the gateway refuses its null. Any other null
    /// refuses the step.
    /// </summary>
    public Expression Guard(ParameterDefinition parameter, Expression expression, NullFacts facts)
    {
        if (!parameter.IsGuard || expression is ConstantExpression || !facts.MayBeNull(expression))
        {
            return expression;
        }

        if (PassedValue.FindOfClient(expression) is { } own)
        {
            scope.Pass(new PassedValue(own, new ParameterDefinition(parameter.Name, own.Type, "").AsGuard()));
            return expression;
        }

        return expression is CastExpression cast
            ? cast with { IsRequired = true }
            : new CastExpression(expression, parameter.Type, IsRequired: true, $"argument '{parameter.Name}'");
    }

    private static bool IsAnyJson(ValueType type) => ReferenceEquals(type, ValueType.Json);

    private static string Describe(ParameterDefinition parameter, MemberExpression[] members)
    {
        string[] names =
        [
            .. members.Where(member => !Array.Exists(members, outer => ReferenceEquals(outer.Source, member)))
                .Select(static member => $"'{Suggestion.Shown(member.Name)}'").Distinct().Take(MembersShownMax),
        ];
        return names.Length == 0 ? $"argument '{parameter.Name}'" : $"argument '{parameter.Name}' (from member {string.Join(", ", names)})";
    }

    private bool IsUnsure(MemberExpression member) =>
        member.IsUndeclared || member.Source.All().Any(part => part is FieldExpression field && context.IsOfUser(scope.Steps[field.Step]));

    // A member of another type than the declared one would be null.
    private Expression ReadAsJson(Expression expression) =>
        expression is MemberExpression member && IsUnsure(member) ? member with { MemberType = ValueType.Json } : expression;

    /// <summary>
    /// An operand that is no integer makes the result null, and an optional argument would be left out without a word. Conditions keep
    /// their meaning.
    /// </summary>
    private Expression CastOperands(Expression expression, string subject) => ReferenceEquals(expression.Type, ValueType.Bool)
        ? expression
        : expression.Rebuild(part => expression is ArithmeticExpression && MayBeNoInteger(part)
            ? new CastExpression(ReadAsJson(CastOperands(part, subject)), ValueType.Long, IsRequired: false, subject)
            : CastOperands(part, subject));

    private bool MayBeNoInteger(Expression operand) =>
        (operand is MemberExpression || IsAnyJson(operand.Type)) && operand.All().OfType<MemberExpression>().Any(IsUnsure);
}
