using System.Text.RegularExpressions;

namespace Csmr.Composition.Compiling.Checks;

/// <summary>Translates operators that people write as in a programming language: <c>-$in.cents</c>, <c>$in.count + 1</c>, <c>!$put.ok</c>.</summary>
internal static partial class OperatorAdvice
{
    private const string Operand = @"(\$[a-z][A-Za-z0-9-]*(\.[A-Za-z][A-Za-z0-9]*)*|[0-9]+)";
    private const int LengthMax = 200;

    /// <summary>Says how to write a text as an expression; null if it does not look like one operator with its operands.</summary>
    public static string? Find(string text)
    {
        if (text.Length > LengthMax || !text.Contains('$', StringComparison.Ordinal) || Operation().Match(text) is not { Success: true } match)
        {
            return null;
        }

        var (left, right) = (match.Groups["left"].Value, match.Groups["right"].Value);
        var expression = (left.Length > 0, match.Groups["sign"].Value) switch
        {
            (false, "-") => $"$negative: {right}",
            (false, "!" or "not") => $"$not: {right}",
            (true, "+") => $"$plus: [{left}, {right}]",
            (true, "-") => $"$minus: [{left}, {right}]",
            (true, "*") => $"$times: [{left}, {right}]",
            (true, "==") => $"$equals: [{left}, {right}]",
            (true, "<") => $"$less: [{left}, {right}]",
            (true, "<=") => $"$atMost: [{left}, {right}]",
            (true, ">") => $"$more: [{left}, {right}]",
            (true, ">=") => $"$atLeast: [{left}, {right}]",
            _ => null,
        };
        return expression is null ? null : $"to compute the value, write {{{expression}}}";
    }

    [GeneratedRegex(
        $"^(?<left>{Operand})? *(?<sign>[-+*!]|not|==|[<>]=?) *(?<right>{Operand})$",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        30_000)]
    private static partial Regex Operation();
}
