using System.Text;
using System.Text.RegularExpressions;
using Csmr.TestKit.Documents;

namespace Csmr.Architecture.Tests.Documents;

/// <summary>A command that a page shows.</summary>
/// <param name="Place">The page and the line.</param>
/// <param name="Words">The program and its arguments. Quotes are gone, and so are the brackets around optional arguments.</param>
internal sealed partial record ShownCommand(string Place, IReadOnlyList<string> Words)
{
    private static readonly string[] ShellLanguages = ["", "bash", "console", "sh", "shell"];

    /// <summary>The commands of a page, in sentences and in blocks.</summary>
    public static IEnumerable<ShownCommand> Of(DocumentPage page) =>
    [
        .. page.Spans.SelectMany(static span => Read(span.Place, span.Text)),
        .. page.Blocks.Where(static block => ShellLanguages.Contains(block.Language)).SelectMany(static block => Read(block.Place, TypedIn(block.Text))),
    ];

    // Where a block shows answers too, each command begins with a dollar sign.
    private static string TypedIn(string text)
    {
        var typed = Prompted().Matches(text);
        return typed.Count == 0 ? text : string.Join('\n', typed.Select(static command => command.Groups["command"].Value));
    }

    private static IEnumerable<ShownCommand> Read(string place, string text)
    {
        var words = new List<string>();
        foreach (Match part in Part().Matches(text))
        {
            if (part.Groups["end"].Success)
            {
                if (words.Count > 0)
                {
                    yield return new ShownCommand(place, words);
                }

                words = [];
            }
            else if (part.Groups["word"].Success)
            {
                words.Add(Quoted().Replace(part.Value, static quoted => quoted.Value[1..^1]));
            }
        }

        if (words.Count > 0)
        {
            yield return new ShownCommand(place, words);
        }
    }

    [GeneratedRegex(@"^ *\$ (?<command>.*(?<=\\)(\n.*(?<=\\))*\n.*|.*)$", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Prompted();

    // Blanks, a line that goes on, and a comment are no part of a command.
    [GeneratedRegex("""\\\n|(?<=^|\s)\#.*|(?<end>[\n|;&()])|(?<word>('[^']*'|"(\\.|[^"\\])*"|[^\s|;&()\[\]'"\\]|\\.|['"])+)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Part();

    [GeneratedRegex("""'[^']*'|"(\\.|[^"\\])*" """, RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Quoted();
}
