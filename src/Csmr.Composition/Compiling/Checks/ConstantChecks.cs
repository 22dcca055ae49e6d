using System.Globalization;
using System.Text.RegularExpressions;
using Csmr.Composition.Findings;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Compiling.Checks;

/// <summary>Refuses constants whose value differs from the probable intention.</summary>
internal static partial class ConstantChecks
{
    /// <summary>Refuses a number whose notation is lost, and of a text that other YAML parsers read as a number or a truth value.</summary>
    /// <param name="scalar">The constant.</param>
    /// <param name="findings">Receives the error.</param>
    /// <param name="isText">Whether a text would also be allowed.</param>
    public static void CheckNotation(YamlScalar scalar, FindingList findings, bool isText = true)
    {
        var shown = Suggestion.Shown(scalar.Text);
        if (scalar.Integer is { } number)
        {
            var kept = number.ToString(CultureInfo.InvariantCulture);
            if (kept != scalar.Text)
            {
                findings.Add(FindingCodes.LooksOtherwise, scalar.Position, $"'{shown}' is the number {kept} here", isText ? $"write it in quotes to keep it as it is, else write {kept}" : $"write {kept}");
            }
        }
        else if (scalar is { IsPlain: true, IsText: true } && OtherNumber().IsMatch(scalar.Text))
        {
            findings.Add(FindingCodes.LooksOtherwise, scalar.Position, $"'{shown}' is a text here, not a number", "write digits alone for a number, or the text in quotes");
        }
        else if (scalar is { IsPlain: true, IsText: true } && OtherBool().Match(scalar.Text) is { Success: true } flag)
        {
            findings.Add(
                FindingCodes.LooksOtherwise, scalar.Position, $"'{shown}' is a text here, not a bool", $"write {(flag.Groups["yes"].Success ? "true" : "false")}, or the text in quotes");
        }
    }

    /// <summary>Refuses a text that names an argument or a step, but lacks the syntax of a reference.</summary>
    /// <param name="scalar">The constant or template.</param>
    /// <param name="scope">The known names.</param>
    /// <param name="findings">Receives the error.</param>
    public static void CheckReferences(YamlScalar scalar, StepScope scope, FindingList findings)
    {
        if (scalar.IsLiteral)
        {
            return;
        }

        foreach (Match match in Reference().Matches(scalar.Text))
        {
            var (name, member) = (match.Groups["name"].Value, match.Groups["member"].Value);
            if (match.Groups["sure"].Success ? scope.Names.Contains(name) && (name != "in" || member.Length > 0) : IsKnown(name, member, scope))
            {
                var path = member.Length > 0 ? $"{name}.{member}" : name;
                var literal = scope.Given is null ? " (for this text, use single quotes)" : " (give this text under 'in')";
                findings.Add(
                    FindingCodes.LooksLikeReference,
                    scalar.Position,
                    $"'{Suggestion.Shown(match.Value.Trim())}' looks like a reference, but has not its syntax{literal}",
                    OperatorAdvice.Find(scalar.Text) ?? $"to get the value, write '{(match.Length == scalar.Text.Length && match.Value == path ? $"${path}" : $"{{${path}}}")}'");
                return;
            }
        }
    }

    private static bool IsKnown(string name, string member, StepScope scope) =>
        name == "in" ? scope.Parameters.Any(parameter => parameter.Name == member)
        : scope.TryFind(name, out var answer) && answer?.Fields.Any(field => field.Name == member || member == Json.OutcomeJson.ResultName) == true;

    // Other notations of numbers, from YAML 1.1 and from people: 1_000, 0x1F, 0o17, 1,000, .inf.
    [GeneratedRegex(
        @"^[-+]?(0[xX][0-9a-fA-F_]+|0[oO][0-7_]+|0[bB][01_]+|[0-9]+(_[0-9]+)+(\.[0-9_]*)?|[0-9]{1,3}(,[0-9]{3})+(\.[0-9]+)?|\.(inf|Inf|INF|nan|NaN|NAN))$",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        30_000)]
    private static partial Regex OtherNumber();

    [GeneratedRegex("^((?<yes>yes|Yes|YES|on|On|ON)|no|No|NO|off|Off|OFF)$", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 30_000)]
    private static partial Regex OtherBool();

    // 'hello $in.key', '{ $in.key }', '{{$in.key}}'; '${in.key}', '{in.key}'; 'in.key' alone.
    [GeneratedRegex(
        @"((?<=[^{$])(?<sure>\$) ?|(?<=\{)(?<sure>\{\$))(?<name>[a-z][a-z0-9-]*)(\.(?<member>[A-Za-z][A-Za-z0-9]*))?|\$?\{\{? *(?<name>[a-z][a-z0-9-]*)\.(?<member>[A-Za-z][A-Za-z0-9]*) *\}|^(?<name>[a-z][a-z0-9-]*)\.(?<member>[A-Za-z][A-Za-z0-9]*)$",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        30_000)]
    private static partial Regex Reference();
}
