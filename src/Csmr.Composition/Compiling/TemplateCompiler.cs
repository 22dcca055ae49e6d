using System.Text;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Compiling;

/// <summary>Compiles a text with values in it: <c>"order/{$in.key}"</c>.</summary>
internal static class TemplateCompiler
{
    /// <summary>Compiles a text with references in braces. <c>{$$</c> produces the text <c>{$</c>.</summary>
    public static Expression? Compile(YamlScalar scalar, ReferenceCompiler references, FindingList findings)
    {
        var pieces = new List<Expression>();
        var text = new StringBuilder();
        var from = 0;
        for (var at = scalar.Text.IndexOf("{$", StringComparison.Ordinal); at >= 0;
            at = scalar.Text.IndexOf("{$", from, StringComparison.Ordinal))
        {
            text.Append(scalar.Text, from, at - from);
            if (scalar.Text.AsSpan(at).StartsWith("{$$", StringComparison.Ordinal))
            {
                text.Append("{$");
                from = at + 3;
                continue;
            }

            var end = scalar.Text.IndexOf('}', at);
            if (end < 0)
            {
                findings.Add(
                    FindingCodes.BadExpression,
                    scalar.Position,
                    "a '{$' has no '}'",
                    "write '{$in.argument}' or '{$step.field}'; for the text '{$', write '{$$'");
                return null;
            }

            if (references.Compile(scalar.Text[(at + 1)..end], scalar.Position) is not { } value)
            {
                return null;
            }

            pieces.Add(ExpressionCompiler.Text(text.ToString()));
            pieces.Add(value is MemberExpression { IsUndeclared: true } member ? WithoutQuotes(member) : value);
            text.Clear();
            from = end + 1;
        }

        pieces.Add(ExpressionCompiler.Text(text.Append(scalar.Text, from, scalar.Text.Length - from).ToString()));
        pieces.RemoveAll(static piece => piece is ConstantExpression { Constant: var constant } && constant == Csmr.Value.Of(""));
        return pieces is [ConstantExpression whole] ? whole : new TemplateExpression(pieces);
    }

    // If the member is a text, "account/{$order.value.customer}" must not get its quotes.
    private static FirstExpression WithoutQuotes(MemberExpression member) => new([member with { MemberType = ValueType.String }, member]);
}
