using System.Text.RegularExpressions;
using Csmr.Harness;

namespace Csmr.TestKit.Documents;

/// <summary>A text of a page, with its place.</summary>
/// <param name="Place">The page and the line, such as <c>README.md:12</c>.</param>
/// <param name="Text">The text.</param>
public sealed record DocumentText(string Place, string Text);

/// <summary>A fenced block of code.</summary>
/// <param name="Place">The page and the line of its first fence.</param>
/// <param name="Language">The language that the fence names; empty for none.</param>
/// <param name="Text">The code.</param>
/// <param name="Fragment">Why the code cannot stand alone, as the comment <c>&lt;!-- fragment: … --&gt;</c> above it says; null without one.</param>
public sealed record DocumentBlock(string Place, string Language, string Text, string? Fragment);

/// <summary>A Markdown page of the repository.</summary>
public sealed partial class DocumentPage
{
    private readonly List<DocumentBlock> _blocks = [];
    private readonly string _prose;

    private DocumentPage(string name, string[] lines)
    {
        Name = name;
        _prose = string.Join('\n', ReadBlocks(lines));
        Spans = [.. Span().Matches(_prose).Select(span => new DocumentText(PlaceOf(span), LineEnd().Replace(span.Groups["code"].Value, " ")))];

        // A link's text may be code, but code has no links.
        var text = Span().Replace(_prose, static span => CodeSign().Replace(span.Value, "x"));
        Links = [.. Link().Matches(text).Select(link => new DocumentText(PlaceOf(link), link.Groups["target"].Value))];
        Anchors = FindAnchors();
    }

    /// <summary>All pages.</summary>
    public static IReadOnlyList<DocumentPage> All { get; } =
        [.. Repository.Files().Where(static file => file.EndsWith(".md", StringComparison.Ordinal)).Select(static file => new DocumentPage(file, File.ReadAllLines(Repository.At(file))))];

    /// <summary>The page's path from the root of the repository.</summary>
    public string Name { get; }

    /// <summary>The fenced blocks.</summary>
    public IReadOnlyList<DocumentBlock> Blocks => _blocks;

    /// <summary>The code within sentences and tables.</summary>
    public IReadOnlyList<DocumentText> Spans { get; }

    /// <summary>The targets of the links.</summary>
    public IReadOnlyList<DocumentText> Links { get; }

    /// <summary>The names that a link to a part of this page may have.</summary>
    public IReadOnlySet<string> Anchors { get; }

    /// <summary>All code of the page, in sentences and in blocks.</summary>
    public IEnumerable<DocumentText> Code => [.. Spans, .. Blocks.Select(static block => new DocumentText(block.Place, block.Text))];

    // The lines outside of blocks; a line within one is empty there.
    private IEnumerable<string> ReadBlocks(string[] lines)
    {
        var above = "";
        for (var i = 0; i < lines.Length; i++)
        {
            var fence = Fence().Match(lines[i]);
            if (!fence.Success)
            {
                above = lines[i].Trim().Length > 0 ? lines[i] : above;
                yield return lines[i];
                continue;
            }

            var first = i;
            var code = new List<string>();
            for (i++; i < lines.Length && lines[i].Trim() != fence.Groups["fence"].Value; i++)
            {
                code.Add(lines[i]);
                yield return "";
            }

            var reason = Reason().Match(above);
            _blocks.Add(new DocumentBlock(
                $"{Name}:{first + 1}", fence.Groups["language"].Value, string.Join('\n', code), reason.Success ? reason.Groups["reason"].Value : null));
            above = "";
            yield return "";
            yield return "";
        }
    }

    // As GitHub makes them: small letters, digits and hyphens for blanks; a number behind the second of a name.
    private HashSet<string> FindAnchors()
    {
        var anchors = new HashSet<string>(StringComparer.Ordinal);
        foreach (Match heading in Heading().Matches(_prose))
        {
            var words = LinkTarget().Replace(heading.Groups["words"].Value, "]").Trim().ToLowerInvariant();
            var name = string.Concat(words.Where(static sign => char.IsLetterOrDigit(sign) || sign is ' ' or '-' or '_')).Replace(' ', '-');
            for (var number = 0; !anchors.Add(number == 0 ? name : $"{name}-{number}"); number++)
            {
                // The next number may be free.
            }
        }

        anchors.UnionWith(Named().Matches(_prose).Select(static named => named.Groups["name"].Value));
        return anchors;
    }

    private string PlaceOf(Match match) => $"{Name}:{_prose.AsSpan(0, match.Index).Count('\n') + 1}";

    [GeneratedRegex(@"^\s*(?<fence>`{3,}|~{3,})\s*(?<language>[\w#+-]*)[^`]*$", RegexOptions.ExplicitCapture)]
    private static partial Regex Fence();

    [GeneratedRegex(@"^\s*<!--\s*fragment:\s*(?<reason>\S.*?)\s*-->\s*$", RegexOptions.ExplicitCapture)]
    private static partial Regex Reason();

    [GeneratedRegex(@"(?<!`)(?<sign>`+)(?!`)(?<code>((?!\n\s*\n)[\s\S])+?)(?<!`)\k<sign>(?!`)", RegexOptions.ExplicitCapture)]
    private static partial Regex Span();

    [GeneratedRegex(@"[^`\n]")]
    private static partial Regex CodeSign();

    [GeneratedRegex(@"\s*\n\s*")]
    private static partial Regex LineEnd();

    [GeneratedRegex("""(\]\(|^\[[^\]]+\]:\s+|\b(href|src)=")(?<target>[^)"\s]+)""", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Link();

    [GeneratedRegex(@"^#{1,6}\s+(?<words>.+)$", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"\]\([^)]*\)")]
    private static partial Regex LinkTarget();

    [GeneratedRegex("""<a (id|name)="(?<name>[^"]+)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Named();
}
