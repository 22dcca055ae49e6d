using System.Text.Json;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Tells what the schema of a value says beyond its type: that it has a fraction, or that it is a member of an enum.</summary>
internal sealed class DeclaredSchemas(IReadOnlyList<ParameterDefinition> parameters, IReadOnlyList<StepPlan> steps)
{
    public static bool IsFraction(Expression expression) =>
        expression is ConstantExpression { Constant: var constant } && Integer.Of(constant) is null && ExactNumber.Of(constant) is not null;

    /// <summary>Whether a value is declared as a number that need not be whole, or is computed from one.</summary>
    public bool MayHaveFraction(Expression expression) => expression switch
    {
        ArithmeticExpression or FirstExpression => expression.Parts().Any(MayHaveFraction),
        CastExpression cast => MayHaveFraction(cast.Source),
        _ => IsFraction(expression) || IsDeclaredNumber(expression),
    };

    /// <summary>Whether a value is a number or null.</summary>
    public bool IsNumber(Expression expression) => expression switch
    {
        FirstExpression first => first.Choices.All(IsNumber),
        JsonExpression json => IsNumber(json.Source),
        ConstantExpression constant => ExactNumber.Of(constant.Constant) is not null,
        _ => ReferenceEquals(expression.Type, ValueType.Long) || IsDeclaredNumber(expression),
    };

    /// <summary>Tells why a constant never equals a member of an enum; null if it may.</summary>
    public (string Flaw, string Remedy)? FindNoMember(Expression value, Expression other)
    {
        if (other is not ConstantExpression { Constant.Kind: ValueKind.String } constant || Find(value) is not { } schema
            || JsonElement.Parse(schema) is not { ValueKind: JsonValueKind.Object } parsed
            || !parsed.TryGetProperty("enum", out var listed))
        {
            return null;
        }

        var (text, members) = (constant.Constant.AsString(), listed.EnumerateArray().Select(static one => one.ToString()).ToArray());
        return members.Contains(text, StringComparer.Ordinal)
            ? null
            : ($"'{Suggestion.Shown(text)}' is no member of the enum, so these are never equal", Suggestion.Among(text, "it has", members));
    }

    private bool IsDeclaredNumber(Expression expression) =>
        Find(expression)?.StartsWith("""{"type":"number",""", StringComparison.Ordinal) == true;

    private string? Find(Expression expression) => expression switch
    {
        ArgumentExpression argument => parameters.ElementAtOrDefault(argument.Index)?.Schema,
        FieldExpression field => steps.ElementAtOrDefault(field.Step)?.Operation.Fields.ElementAtOrDefault(field.Field)?.Schema,
        MemberExpression member => member.Source.Type.Fields.FirstOrDefault(field => field.Name == member.Name)?.Schema,
        ItemExpression { Source: ArgumentExpression list } =>
            parameters.ElementAtOrDefault(list.Index)?.Items is [var only] ? only.Schema : null,
        WhenExpression guarded => Find(guarded.Then),
        JsonExpression json => Find(json.Source),
        _ => null,
    };
}
