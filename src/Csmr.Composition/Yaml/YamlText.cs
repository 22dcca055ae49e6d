using System.Text;
using System.Text.RegularExpressions;
using Csmr.Composition.Findings;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Csmr.Composition.Yaml;

/// <summary>
/// Reads YAML strictly: a single document of limited size and depth, without anchors, aliases, tags and repeated keys. All errors
/// are findings with their positions, never exceptions.
/// </summary>
public sealed partial class YamlText
{
    /// <summary>The maximum size of a file in bytes.</summary>
    public const int BytesMax = 1 << 20;

    /// <summary>The maximum nesting.</summary>
    public const int DepthMax = 32;

    private readonly string _file;
    private readonly FindingList _findings;
    private readonly HiddenCharacters _hidden;

    // Empty if the text contains no tabs at the start of a line.
    private readonly string[] _lines;
    private readonly Scanner _scanner;
    private readonly Parser _parser;

    // True after the maximum nesting is exceeded. Reading then stops, because the library needs more than linear time for deeply nested texts.
    private bool _isGivenUp;

    private YamlText(string file, string text, FindingList findings)
    {
        _file = file;
        _findings = findings;
        _hidden = new HiddenCharacters(file, text);
        _lines = LeadingTab().IsMatch(text) ? text.Split('\n') : [];
        _scanner = new Scanner(new StringReader(text), skipComments: true);
        _parser = new Parser(_scanner);
    }

    /// <summary>Reads a text.</summary>
    /// <param name="file">The name of its file, for findings.</param>
    /// <param name="text">The text.</param>
    /// <param name="findings">Receives the findings.</param>
    /// <returns>The root node; null if there is an error.</returns>
    public static YamlNode? Read(string file, string text, FindingList findings)
    {
        var start = new Position(file, 1, 1);
        if (text.Length > BytesMax || Encoding.UTF8.GetByteCount(text) > BytesMax)
        {
            findings.Add(FindingCodes.TooLarge, start, "the file is larger than 1 MiB", "split it and include the parts");
            return null;
        }

        // The decoder of the file has replaced invalid UTF-8 by this character. It must not become a part of a value, such as a partition's border.
        if (text.IndexOf('\uFFFD', StringComparison.Ordinal) is var lost and >= 0)
        {
            findings.Add(FindingCodes.NotUtf8, FindPosition(file, text, lost), "a character here is not UTF-8, or was lost before (U+FFFD)", "save the file as UTF-8");
            return null;
        }

        // Only UTF-16 texts have a zero among the first two characters.
        if (text is ['\0', _, ..] or [_, '\0', ..])
        {
            findings.Add(FindingCodes.NotUtf8, start, "the file is in UTF-16 without a byte order mark", "save the file as UTF-8");
            return null;
        }

        // The text is first read as it is. If the library refuses it, it is read again without the characters that only the library refuses.
        var first = LeadingTab().IsMatch(text) ? BlankLines.Cleaned(text) : text;
        var reading = new YamlText(file, first, findings);
        if (!reading.TryRead(start, out var root, out var flaw))
        {
            var clean = HiddenCharacters.ReplaceLineSeparators(BlankLines.Cleaned(text));
            if (clean == first || !new YamlText(file, clean, findings).TryRead(start, out root, out _))
            {
                new YamlErrorReporter(file, text).Report(reading._hidden.FindSpace(flaw.Position.Line) ?? flaw, findings);
            }
        }

        if (root is not null)
        {
            reading._hidden.CheckLineEnds(findings);
        }

        return root;
    }

    /// <summary>Reads a file. If it is too large, only its beginning is read.</summary>
    /// <param name="reader">The file.</param>
    /// <returns>The text for <see cref="Read"/>, which checks the size.</returns>
    public static string ReadAll(TextReader reader)
    {
        var text = new StringBuilder();
        var buffer = new char[1 << 14];
        for (var read = reader.ReadBlock(buffer); read > 0 && text.Length <= BytesMax; read = reader.ReadBlock(buffer))
        {
            text.Append(buffer, 0, read);
        }

        return text.ToString();
    }

    /// <summary>Reads the whole text; false if it is not YAML.</summary>
    private bool TryRead(Position start, out YamlNode? root, out YamlError flaw)
    {
        (root, flaw) = (null, default);
        try
        {
            root = Documents(start);
            return true;
        }
        catch (YamlException cause)
        {
            flaw = new YamlError(ToPosition(_file, cause.Start), OneLine(cause));
        }
        catch (Exception cause) when (cause is not (OutOfMemoryException or InsufficientExecutionStackException))
        {
            // An unexpected exception of the library also means that the text is not valid.
            flaw = new YamlError(ToPosition(_file, _scanner.CurrentPosition), "the rest cannot be read", "check for an open bracket or quote");
        }

        return false;
    }

    /// <summary>Reads the only non-empty document.</summary>
    private YamlNode? Documents(Position start)
    {
        _parser.Consume<StreamStart>();
        if (_parser.Accept<StreamEnd>(out _))
        {
            const string Remedy = "a manifest starts with 'apiVersion: csmr/v3', an access file with 'apiVersion: csmr/v1'";
            _findings.Add(FindingCodes.Empty, start, "the file is empty", Remedy);
            return null;
        }

        YamlNode? root = null;
        while (_parser.TryConsume<DocumentStart>(out var document))
        {
            var isEmpty = _parser.Accept<Scalar>(out var scalar) && scalar is { Value: "", Style: ScalarStyle.Plain, Anchor.IsEmpty: true, Tag.IsEmpty: true };
            if (root is not (null or YamlScalar { IsNull: true }) && !isEmpty)
            {
                _findings.Add(
                    FindingCodes.SeveralDocuments, ToPosition(_file, document.Start), "a second document starts here", "put each manifest into its own file");
                return null;
            }

            var node = Node(1);
            if (_isGivenUp)
            {
                return null;
            }

            root = isEmpty ? root ?? node : node;
            _parser.Consume<DocumentEnd>();
        }

        _parser.Consume<StreamEnd>();
        return root;
    }

    /// <summary>Reads a node; null if it is not allowed. It is then reported, and its content is skipped.</summary>
    private YamlNode? Node(int depth)
    {
        if (_parser.Accept<AnchorAlias>(out var alias))
        {
            _findings.Add(
                FindingCodes.Indirection, ToPosition(_file, alias.Start), $"aliases are not allowed: *{Suggestion.Shown(alias.Value.Value)}", "repeat the value; if a text starts with '*', put it in quotes");
            _parser.MoveNext();
            return null;
        }

        var start = (NodeEvent)_parser.Current!;
        var position = ToPosition(_file, start.Start);
        if (!start.Anchor.IsEmpty || (!start.Tag.IsEmpty && !start.Tag.IsNonSpecific))
        {
            var (subject, remedy) = start.Anchor.IsEmpty
                ? ("tags are", "remove the tag; if a text starts with '!', put it in quotes")
                : ("anchors are", "repeat the value; if a text starts with '&', put it in quotes");
            _findings.Add(FindingCodes.Indirection, position, $"{subject} not allowed", remedy);
        }

        if (start is not Scalar && depth > DepthMax)
        {
            _findings.Add(FindingCodes.TooDeep, position, $"the text is nested deeper than {DepthMax} levels", "use fewer levels");
            _isGivenUp = true;
            return null;
        }

        return start switch
        {
            Scalar scalar => Single(scalar, position),
            SequenceStart => List(depth, position),
            _ => Map(depth, position),
        };
    }

    private YamlScalar Single(Scalar scalar, Position position)
    {
        _parser.MoveNext();
        var isPlain = scalar.Style == ScalarStyle.Plain;
        _hidden.Check(scalar.Value, scalar.Start.Index, isPlain, _findings);
        return new YamlScalar(position, scalar.Value, isPlain) { IsLiteral = scalar.Style == ScalarStyle.SingleQuoted };
    }

    private YamlList List(int depth, Position position)
    {
        var isBlock = _parser.Consume<SequenceStart>().Style == SequenceStyle.Block;
        var items = new List<YamlNode>();
        while (!_isGivenUp && !_parser.TryConsume<SequenceEnd>(out _))
        {
            if (isBlock)
            {
                CheckIndentation(ToPosition(_file, _parser.Current!.Start));
            }

            if (Node(depth + 1) is { } item)
            {
                items.Add(item);
            }
        }

        return new YamlList(position, items);
    }

    private YamlMap Map(int depth, Position position)
    {
        var isBlock = _parser.Consume<MappingStart>().Style == MappingStyle.Block;
        var entries = new List<YamlEntry>();
        var places = new Dictionary<string, Position>(StringComparer.Ordinal);
        while (!_isGivenUp && !_parser.TryConsume<MappingEnd>(out _))
        {
            var keyPosition = ToPosition(_file, _parser.Current!.Start);
            if (isBlock)
            {
                CheckIndentation(keyPosition);
            }

            var key = Node(depth + 1);
            var value = _isGivenUp ? null : Node(depth + 1);
            if (key is not null and not YamlScalar)
            {
                _findings.Add(FindingCodes.WrongKind, keyPosition, $"a key must be a text, but this is {key.Kind}");
            }
            else if (key is YamlScalar scalar && !places.TryAdd(scalar.Text, keyPosition))
            {
                var first = places[scalar.Text];
                _findings.Add(
                    FindingCodes.DuplicateKey,
                    keyPosition,
                    $"key '{Suggestion.Shown(scalar.Text)}' is given twice, first in line {first.Line}",
                    "remove one");
            }
            else if (key is YamlScalar kept && value is not null)
            {
                entries.Add(new YamlEntry(kept.Text, keyPosition, value));
            }
        }

        return new YamlMap(position, entries);
    }

    private static Position ToPosition(string file, Mark mark) => new(file, (int)Math.Max(1, mark.Line), (int)Math.Max(1, mark.Column));

    /// <summary>Returns the position of a character other than a line end.</summary>
    internal static Position FindPosition(string file, string text, int at) => new(file, text.AsSpan(0, at).Count('\n') + 1, at - text.LastIndexOf('\n', at));

    /// <summary>Reports a tab that indents a key or an item, because the width of a tab is undefined.</summary>
    private void CheckIndentation(Position position)
    {
        var line = position.Line <= _lines.Length ? _lines[position.Line - 1] : "";
        if (TabBefore().Match(line, 0, Math.Min(position.Column - 1, line.Length)) is { Success: true } tab)
        {
            _findings.Add(FindingCodes.Tab, position with { Column = tab.Groups["tab"].Index + 1 }, "a tab indents this line", "use spaces");
        }
    }

    /// <summary>Returns the library's message without its own positions.</summary>
    private static string OneLine(YamlException flaw)
    {
        var message = (flaw.InnerException ?? flaw).Message.ReplaceLineEndings(" ").TrimEnd('.');
        var end = message.IndexOf("): ", StringComparison.Ordinal);
        return message.StartsWith('(') && end > 0 ? message[(end + 3)..] : message;
    }

    [GeneratedRegex(@"^ *\t", RegexOptions.CultureInvariant | RegexOptions.Multiline, 30_000)]
    internal static partial Regex LeadingTab();

    // Only white space and the dashes of items may be between the tab and the indented text.
    [GeneratedRegex(@"^ *(?<tab>\t)[- \t]*$", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 30_000)]
    private static partial Regex TabBefore();
}
