using System.Text.RegularExpressions;

namespace Csmr.TestKit.Documents;

/// <summary>A command in a block of the language <c>console</c>, with the answer that the page shows.</summary>
public sealed partial record ShownCall(string Command, string Answer)
{
    private static readonly TimeSpan MatchLimit = TimeSpan.FromMinutes(1);

    /// <summary>Reads the calls of a block.</summary>
    public static ShownCall[] ReadAll(string block) =>
        [.. Call().Matches(block).Select(static call => new ShownCall(call.Groups["command"].Value, call.Groups["answer"].Value))];

    /// <summary>In the page's text, <c>…</c> stands for anything. White space, times and slots do not count.</summary>
    public bool Fits(string answer)
    {
        // A page shows only the headers that matter.
        var shown = Command.StartsWith("curl -i", StringComparison.Ordinal) ? $"…{Answer}" : Answer;
        var pattern = string.Join(".*", Plain(shown).Split('…').Select(Regex.Escape));
        return Regex.IsMatch(Plain(answer), $"^{pattern}$", RegexOptions.None, MatchLimit);
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Command}\nshown: {Answer.Trim()}";

    private static string Plain(string text) => Varying().Replace(string.Concat(text.Where(static sign => !char.IsWhiteSpace(sign))), "0");

    // A command goes on in the next line while a quote is open.
    [GeneratedRegex(@"^\$ (?<command>('[^']*'|[^'\n])+)(?<answer>(\n(?!\$ ).*)*)", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Call();

    [GeneratedRegex("""\b\d{13}\b|(?<="slot":)\d+|\d{4}-\d\d-\d\dT[\d:.]+(?=\+00:00)""")]
    private static partial Regex Varying();
}
