using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling.Checks;

/// <summary>Refuses values under <c>in</c> that no step uses. A step without <c>with</c> would otherwise run without an argument whose name is misspelt.</summary>
internal static class UnusedValues
{
    private const string Seconds = "seconds";

    // Shorter names are similar by chance.
    private const int LettersMin = 3;

    private static readonly string[] Units = ["", "s", "sec", "secs", "insec", "inseconds", "ms", "millis", "milliseconds", "min", "minutes", "hours", "days", "time", "duration"];
    private static readonly string[] Additions = ["id", "name", "value", "val"];

    /// <summary>Checks the values of a transaction.</summary>
    /// <param name="values">The values, after all steps are compiled.</param>
    /// <param name="steps">The steps, with the operations that they call.</param>
    /// <param name="findings">Receives the first error.</param>
    /// <returns>Whether there is no error.</returns>
    public static bool Check(GivenValues values, IEnumerable<(StepNode Node, OperationPlan Callee)> steps, FindingList findings)
    {
        if (values.Unused.FirstOrDefault() is not { } name)
        {
            return true;
        }

        var given = values.Parameters.Select(static value => value.Name).ToHashSet(StringComparer.Ordinal);
        (StepNode Node, string Argument)[] lacked =
        [
            .. steps.SelectMany(static step => step.Callee.Parameters.Select(parameter => (step.Node, Argument: parameter.Name)))
                .Where(lack => lack.Node.With is { } with ? with.Entries.All(entry => entry.Key != lack.Argument) : !given.Contains(lack.Argument))
                .DistinctBy(static lack => lack.Argument),
        ];
        var (node, argument) = Array.Find(lacked, lack => LooksLike(name, lack.Argument));
        var shown = Suggestion.Shown(name);
        var hint = name == argument ? "write it into the step." : $"did you mean '{argument}'?";
        var remedy = node is null ? $"remove it, or refer to it as '$in.{shown}'"
            : node.With is null ? $"did you mean '{argument}'? Step '{node.Id.Value}' would run without it"
            : $"{hint} Step '{node.Id.Value}' takes only the arguments under its 'with'";
        findings.Add(FindingCodes.UnusedValue, new Position($"in.{shown}", 1, 1), $"no step uses the value '{shown}'", remedy);
        return false;
    }

    /// <summary>Whether a name is an argument's in another spelling, shortened, with a small addition, or with another unit of time.</summary>
    private static bool LooksLike(string name, string argument)
    {
        var (given, wanted) = (ToLetters(name), ToLetters(argument));
        if (given == wanted || (given.Length > LettersMin && Suggestion.Nearest(given, [wanted]) is not null))
        {
            return true;
        }

        if (wanted.EndsWith(Seconds, StringComparison.Ordinal) && Units.Any(unit => given == wanted[..^Seconds.Length] + unit))
        {
            return true;
        }

        // The first of several words has a meaning of its own: order is no orderKey.
        var firstWord = argument.TakeWhile(char.IsAsciiLetterLower).Count();
        return Additions.Where(addition => given.EndsWith(addition, StringComparison.Ordinal)).Select(addition => given[..^addition.Length]).Append(given)
            .Any(start => start.Length >= LettersMin && wanted.StartsWith(start, StringComparison.Ordinal) && (firstWord == argument.Length || start.Length > firstWord));
    }

    private static string ToLetters(string name) => string.Concat(name.Where(char.IsLetterOrDigit).Select(char.ToLowerInvariant));
}
