using System.Buffers;
using System.Text.RegularExpressions;
using Csmr.Composition.Findings;

namespace Csmr.Composition.Yaml;

/// <summary>Refuses invisible characters of copied text: control characters, and spaces that YAML does not treat as spaces.</summary>
/// <param name="file">The name of the file.</param>
/// <param name="text">Its text.</param>
internal sealed partial class HiddenCharacters(string file, string text)
{
    private const string Controls = @"[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x84\x86-\x9f]";
    private const string Spaces = @"[\xa0\xad\u1680\u180e\u2000-\u200b\u202f\u205f-\u2064\u3000\ufeff]";
    private const int TimeoutMs = 30_000;
    private const int MatchesMax = 100;

    // Ordinary characters in YAML 1.2, but line ends for the library, which implements YAML 1.1.
    private static readonly SearchValues<char> LineEnds = SearchValues.Create("\u0085\u2028\u2029");

    private readonly bool _hasAny = Any().IsMatch(text);

    /// <summary>Checks a simple value or a key.</summary>
    /// <param name="value">The value.</param>
    /// <param name="start">Its position in the text.</param>
    /// <param name="isPlain">Whether it has no quotes and is not a block text.</param>
    /// <param name="findings">Receives the error.</param>
    public void Check(string value, long start, bool isPlain, FindingList findings)
    {
        if (_hasAny && (isPlain ? InPlain() : Control()).Match(value) is { Success: true } match
            && text.IndexOf(match.Groups["hidden"].Value, (int)Math.Min(start, text.Length), StringComparison.Ordinal) is var at and >= 0)
        {
            Refuse(at, findings);
        }
    }

    /// <summary>Finds an unusual space between two parts of the text, near a line that the library cannot read.</summary>
    /// <param name="line">The line.</param>
    /// <returns>Its position, the problem and the remedy; null if there is none.</returns>
    public YamlError? FindSpace(int line) => !_hasAny ? null : BetweenParts().Matches(text)
        .Take(MatchesMax)
        .Select(match => Describe(match.Groups["hidden"].Index))
        .Where(flaw => Math.Abs(flaw.Position.Line - line) <= 1)
        .Select(static flaw => (YamlError?)flaw)
        .FirstOrDefault();

    /// <summary>Refuses the first line separator. Some web pages and chats use it in the place of a line end.</summary>
    /// <param name="findings">Receives the error.</param>
    public void CheckLineEnds(FindingList findings)
    {
        if (text.AsSpan().IndexOfAny(LineEnds) is var at and >= 0)
        {
            Refuse(at, findings);
        }
    }

    /// <summary>Replaces line separators by spaces.</summary>
    /// <param name="text">The text.</param>
    /// <returns>A text that the library reads with the meaning of YAML 1.2.</returns>
    public static string ReplaceLineSeparators(string text) =>
        text.AsSpan().ContainsAny(LineEnds) ? text.Replace('\u0085', ' ').Replace('\u2028', ' ').Replace('\u2029', ' ') : text;

    private void Refuse(int at, FindingList findings)
    {
        var flaw = Describe(at);
        findings.Add(FindingCodes.HiddenCharacter, flaw.Position, flaw.Message, flaw.Remedy);
    }

    private YamlError Describe(int at)
    {
        var character = text[at];
        var name = character switch
        {
            '\u00a0' => "no-break space",
            '\u200b' => "zero-width space",
            '\ufeff' => "byte-order mark",
            '\u0085' or '\u2028' or '\u2029' => "line separator",
            _ when char.IsControl(character) => "control character",
            _ when char.GetUnicodeCategory(character) == System.Globalization.UnicodeCategory.Format => "hidden mark",
            _ => "unusual space",
        };
        return new YamlError(
            YamlText.FindPosition(file, text, at),
            $"the text contains a {name} (U+{(int)character:X4}) here",
            LineEnds.Contains(character) ? "type an ordinary space, or end the line with Enter" : char.IsControl(character) ? "remove it" : "type an ordinary space, or remove it");
    }

    [GeneratedRegex($"{Controls}|{Spaces}", RegexOptions.CultureInvariant, TimeoutMs)]
    private static partial Regex Any();

    [GeneratedRegex($"(?<hidden>{Controls})", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, TimeoutMs)]
    private static partial Regex Control();

    // At the end of a value or after a colon, the author probably meant an ordinary space as a separator.
    [GeneratedRegex($"(?<hidden>{Controls})|(^|:)(?<hidden>{Spaces})|(?<hidden>{Spaces})$", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, TimeoutMs)]
    private static partial Regex InPlain();

    [GeneratedRegex($@"(?<hidden>{Controls})|(^[ \t]*|[:,\-] ?)(?<hidden>{Spaces})", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture | RegexOptions.Multiline, TimeoutMs)]
    private static partial Regex BetweenParts();
}
