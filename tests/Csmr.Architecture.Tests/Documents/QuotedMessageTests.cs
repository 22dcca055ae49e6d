using System.Text.RegularExpressions;
using Csmr.Harness;
using Csmr.TestKit.Checking;

namespace Csmr.Architecture.Tests.Documents;

/// <summary>Operators search for the words that they see: the messages that <c>docs/operate/failures.md</c> quotes are those of the product.</summary>
public sealed partial class QuotedMessageTests
{
    // Of Orleans, and of the system.
    private static readonly string[] Foreign = ["I have been told I am dead", "No space left on device"];

    [Fact]
    public void Messages_OfThePageAboutFailures_AreInTheSources()
    {
        // Literals that are joined are one text, and what is filled in stands for anything.
        var sources = string.Concat(ProjectFiles.Sources("src").Select(static file => File.ReadAllText(Repository.At(file))));
        var texts = Filled().Replace(Joined().Replace(sources, ""), "…");
        var quoted = File.ReadLines(Repository.At("docs", "operate", "failures.md"))
            .Where(static line => line.StartsWith("| ", StringComparison.Ordinal))
            .SelectMany(static line => Quoted().Matches(line.Split(" | ")[0]).Select(static match => match.Groups["text"].Value))
            .Except(Foreign)
            .ToArray();
        Assert.True(quoted.Length > 10, $"The page quotes {quoted.Length} messages.");
        Offenders.None(quoted.Where(text => !text.Split('…').Select(static part => part.Trim(' ', ',', '.')).All(part => texts.Contains(part, StringComparison.Ordinal))));
    }

    [GeneratedRegex("\"(?<text>[^\"]+)\"", RegexOptions.ExplicitCapture)]
    private static partial Regex Quoted();

    [GeneratedRegex("\"\\s*\\+\\s*\\$?\"")]
    private static partial Regex Joined();

    [GeneratedRegex(@"\{[^{}]*\}")]
    private static partial Regex Filled();
}
