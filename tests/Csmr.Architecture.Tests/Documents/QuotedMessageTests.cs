using System.Text;
using System.Text.RegularExpressions;
using Csmr.Harness;
using Csmr.TestKit.Checking;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Csmr.Architecture.Tests.Documents;

/// <summary>Operators search for the words that they see: the messages that <c>docs/operate/failures.md</c> quotes are those of the product.</summary>
public sealed partial class QuotedMessageTests
{
    // Of Orleans, and of the system.
    private static readonly string[] Foreign = ["I have been told I am dead", "No space left on device"];

    [Fact]
    public void Messages_OfThePageAboutFailures_AreInTheSources()
    {
        var texts = string.Concat(ProjectFiles.Sources("src").Select(static file => ReadTexts(File.ReadAllText(Repository.At(file)))));
        var quoted = File.ReadLines(Repository.At("docs", "operate", "failures.md"))
            .Where(static line => line.StartsWith("| ", StringComparison.Ordinal))
            .SelectMany(static line => Quoted().Matches(line.Split(" | ")[0]).Select(static match => match.Groups["text"].Value))
            .Except(Foreign)
            .ToArray();
        Assert.True(quoted.Length > 10, $"The page quotes {quoted.Length} messages.");
        Offenders.None(quoted.Where(text => !text.Split('…').Select(static part => part.Trim(' ', ',', '.')).All(part => texts.Contains(part, StringComparison.Ordinal))));
    }

    [Fact]
    public void Texts_OfASource_AreItsLiteralsAlone() => Assert.Equal(
        "the disk of … is full\n… has ended\n",
        ReadTexts("""
            /// <summary>"a text in a description"</summary>
            var one = $"the disk of {name} " + "is full"; // "a text in a comment"
            var two = "{Name} has ended";
            """));

    /// <summary>The literals of a source, a line for each. Literals that are joined are one text, and what is filled in stands for anything.</summary>
    private static string ReadTexts(string source)
    {
        var texts = new StringBuilder();
        foreach (var token in CSharpSyntaxTree.ParseText(source).GetRoot().DescendantTokens())
        {
            var kind = token.Kind();
            texts.Append(token.Parent is InterpolationSyntax && kind is SyntaxKind.OpenBraceToken ? "…" : "");
            texts.Append(token.Value is string text && token.Parent is LiteralExpressionSyntax or InterpolatedStringTextSyntax ? text : "");
            var endsText = kind is SyntaxKind.StringLiteralToken or SyntaxKind.InterpolatedStringEndToken;
            texts.Append(endsText && !token.GetNextToken().IsKind(SyntaxKind.PlusToken) ? "\n" : "");
        }

        return Filled().Replace(texts.ToString(), "…");
    }

    [GeneratedRegex("\"(?<text>[^\"]+)\"", RegexOptions.ExplicitCapture)]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Filled();
}
