using Csmr.Composition.Findings;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;

namespace Csmr.Composition.Compiling.Checks;

/// <summary>Judges the known parts of a step's argument as the gateway judges the argument of a single call.</summary>
internal static class ArgumentChecks
{
    /// <summary>Says why an expression does not have the type of its parameter.</summary>
    public static string DescribeWrongType(ParameterDefinition parameter, Expression expression) =>
        expression is ConstantExpression { Constant: { Kind: ValueKind.Json } constant } && (parameter.Type.Carrier == ValueKind.Json || JsonShape.IsNumber(constant.AsJson()))
        && JsonShape.Find(parameter.Type, constant.AsJson()) is { } mismatch
            ? $"argument '{parameter.Name}' {mismatch}"
            : $"argument '{parameter.Name}' must be a {parameter.Type}, but this is a {expression.Type}";

    /// <summary>Says what to do about an expression of the wrong type; empty if there is no advice.</summary>
    public static string AdviseOnType(Expression expression) =>
        expression is ConstantExpression { Constant.Kind: ValueKind.String } text
            ? OperatorAdvice.Find(text.Constant.AsString()) ?? ""
            : "";

    /// <summary>Checks the texts that are known before any call (<see cref="ParameterDefinition.CheckText"/>).</summary>
    /// <returns>What is wrong with the first such text; null if all are good.</returns>
    public static string? FindBadText(ParameterDefinition parameter, Expression expression) => parameter.CheckText is not { } check ? null
        : ListKnown(expression).Where(static value => value.Kind == ValueKind.String)
            .Select(text => check(text.AsString()) is { } flaw ? $"argument '{parameter.Name}' is '{Suggestion.Shown(text.AsString())}', which {flaw}" : null)
            .FirstOrDefault(static flaw => flaw is not null);

    /// <summary>Tells why each call would refuse a constant for an enum or a decimal; null if none does.</summary>
    public static string? FindNeverRight(ParameterDefinition parameter, Expression expression) =>
        parameter.CheckValue is { } check
        && HasEnumOrDecimal(parameter.Schema, parameter.Type)
        && ListKnown(expression).Where(static value => !value.IsNull).Select(check).OfType<string>().FirstOrDefault() is { } flaw
            ? $"argument '{parameter.Name}' {flaw.TrimEnd('.')}"
            : null;

    private static bool HasEnumOrDecimal(string? schema, ValueType type) =>
        schema?.Contains("\"enum\":", StringComparison.Ordinal) == true
        || schema?.Contains(ExactNumber.Schema[..^1], StringComparison.Ordinal) == true
        || (type.Element ?? type).Fields.Any(static field => HasEnumOrDecimal(field.Schema, field.Type));

    private static IEnumerable<Value> ListKnown(Expression expression) =>
        !expression.All().Any(static part => part is ArgumentExpression or FieldExpression or RefusalExpression)
            ? new PartialEvaluation([], []).Reduce(expression) is ConstantExpression known ? [known.Constant] : []
            : expression is FirstExpression first ? first.Choices.SelectMany(ListKnown) : [];
}
