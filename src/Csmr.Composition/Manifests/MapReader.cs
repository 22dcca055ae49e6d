using Csmr.Composition.Findings;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Manifests;

/// <summary>
/// Reads the entries of a map. Unknown keys are reported when the map is opened. A value of a wrong kind is reported when it is read, and
/// then counts as missing.
/// </summary>
public sealed class MapReader
{
    private readonly MapKeys _keys;
    private readonly FindingList _findings;
    private readonly Dictionary<string, YamlEntry> _entries = new(StringComparer.Ordinal);

    /// <summary>Opens a map.</summary>
    /// <param name="map">The map.</param>
    /// <param name="keys">The keys that it may have.</param>
    /// <param name="findings">Takes what is wrong.</param>
    public MapReader(YamlMap map, MapKeys keys, FindingList findings)
    {
        Position = map.Position;
        _keys = keys;
        _findings = findings;
        foreach (var entry in map.Entries.TakeWhile(_ => !findings.IsFull))
        {
            if (keys.Keys.Contains(entry.Key))
            {
                _entries.Add(entry.Key, entry);
            }
            else
            {
                IsBroken = true;
                findings.Add(
                    FindingCodes.UnknownKey,
                    entry.KeyPosition,
                    $"there is no key '{Suggestion.Shown(entry.Key)}' here",
                    entry.Key.StartsWith("//", StringComparison.Ordinal) || entry.Key.StartsWith("/*", StringComparison.Ordinal)
                        ? "start a comment with '#'"
                        : Suggestion.Among(entry.Key, "the keys are", keys.Keys));
            }
        }
    }

    public Position Position { get; }

    /// <summary>Whether there was an error in the map so far.</summary>
    public bool IsBroken { get; private set; }

    public bool Has(string key) => _entries.ContainsKey(Known(key));

    public YamlNode? Node(string key) => _entries.GetValueOrDefault(Known(key))?.Value;

    public Position GetPosition(string key) => _entries.TryGetValue(Known(key), out var entry) ? entry.KeyPosition : Position;

    public YamlMap? Map(string key, bool isRequired = false) => Of<YamlMap>(key, "a map", isRequired);

    public YamlList? List(string key, bool isRequired = false) => Of<YamlList>(key, "a list", isRequired);

    public Located<string>? Text(string key, bool isRequired = false)
    {
        var scalar = Of<YamlScalar>(key, "a text", isRequired);
        return scalar is null ? null : ReadText(scalar);
    }

    /// <summary>Reads any text. If it looks like a number, it must be quoted.</summary>
    public Located<string>? ReadText(YamlNode node)
    {
        if (node is YamlScalar { IsText: true } scalar)
        {
            return new Located<string>(scalar.Text, scalar.Position) { IsLiteral = scalar.IsLiteral };
        }

        var remedy = node is YamlScalar { IsNull: false } other ? $"write it in quotes: \"{Suggestion.Shown(other.Text)}\"" : FindRemedy(node);
        Wrong(FindingCodes.WrongKind, node.Position, $"this must be a text, but is {node.Kind}", remedy);
        return null;
    }

    public Located<string>? Name(string key, bool isRequired = false)
    {
        var text = Text(key, isRequired);
        return text is null ? null : CheckName(text);
    }

    /// <summary>Checks that a text is a valid name.</summary>
    public Located<string>? CheckName(Located<string> text)
    {
        if (Names.IsName(text.Value))
        {
            return text;
        }

        Wrong(FindingCodes.BadName, text.Position, $"'{Suggestion.Shown(text.Value)}' is not a valid name", Names.Rule);
        return null;
    }

    public Located<int>? Integer(string key, int minimum, int maximum)
    {
        var number = Long(key, minimum, maximum);
        return number is null ? null : new Located<int>((int)number.Value, number.Position);
    }

    public Located<long>? Long(string key, long minimum, long maximum)
    {
        var node = Node(key);
        if (node is null)
        {
            return null;
        }

        if (node is not YamlScalar { IsPlain: true } scalar || !scalar.IsNumber)
        {
            Wrong(FindingCodes.WrongKind, node.Position, $"'{key}' must be an integer, but this is {node.Kind}", FindRemedy(node));
            return null;
        }

        if (scalar.Integer is { } number && number >= minimum && number <= maximum)
        {
            return new Located<long>(number, scalar.Position);
        }

        var expected = maximum == long.MaxValue ? $"an integer of at least {minimum}" : $"an integer from {minimum} to {maximum}";
        Wrong(FindingCodes.OutOfBounds, scalar.Position, $"'{key}' is {Suggestion.Shown(scalar.Text)}, but must be {expected}");
        return null;
    }

    public bool? Bool(string key)
    {
        var node = Node(key);
        if (node is null or YamlScalar { Bool: not null })
        {
            return (node as YamlScalar)?.Bool;
        }

        Wrong(FindingCodes.WrongKind, node.Position, $"'{key}' must be true or false, but this is {node.Kind}", FindRemedy(node));
        return null;
    }

    /// <summary>Reads one of several words.</summary>
    public Located<T>? Choice<T>(string key, IReadOnlyDictionary<string, T> choices)
    {
        var text = Text(key);
        if (text is null)
        {
            return null;
        }

        if (choices.TryGetValue(text.Value, out var choice))
        {
            return new Located<T>(choice, text.Position);
        }

        Wrong(
            FindingCodes.WrongChoice,
            text.Position,
            $"'{key}' cannot be '{Suggestion.Shown(text.Value)}'",
            Suggestion.Among(text.Value, "it can be", choices.Keys));
        return null;
    }

    /// <summary>Reads a non-empty list of names.</summary>
    public IReadOnlyList<Located<string>>? NameList(string key) => TextList(key)?.Select(CheckName).OfType<Located<string>>().ToList();

    /// <summary>Reads a non-empty list of texts.</summary>
    public IReadOnlyList<Located<string>>? TextList(string key)
    {
        var list = List(key);
        if (list is { Items.Count: 0 })
        {
            Wrong(FindingCodes.NothingGiven, list.Position, $"'{key}' is empty", "list something or remove the key");
        }

        return list?.Items.Select(ReadText).OfType<Located<string>>().ToList();
    }

    /// <summary>Opens a map inside this one.</summary>
    public MapReader? Open(string key, MapKeys keys, bool isRequired = false)
    {
        var map = Map(key, isRequired);
        return map is null ? null : new MapReader(map, keys, _findings);
    }

    /// <summary>Opens each map of a list inside this one.</summary>
    public IReadOnlyList<MapReader>? OpenEach(string key, MapKeys keys)
    {
        var list = List(key);
        if (list is { Items.Count: 0 })
        {
            Wrong(FindingCodes.NothingGiven, list.Position, $"'{key}' is empty", "list something or remove the key");
        }

        return list?.Items.Select(item => Open(item, keys)).OfType<MapReader>().ToList();
    }

    /// <summary>Opens a node that must be a map.</summary>
    public MapReader? Open(YamlNode node, MapKeys keys)
    {
        if (node is YamlMap map)
        {
            return new MapReader(map, keys, _findings);
        }

        Wrong(FindingCodes.WrongKind, node.Position, $"this must be a map ({string.Join(", ", keys.Keys)}), but is {node.Kind}");
        return null;
    }

    /// <summary>Reports an error in this map.</summary>
    public void Wrong(FindingCode code, Position position, string message, string remedy = "")
    {
        IsBroken = true;
        _findings.Add(code, position, message, remedy);
    }

    private T? Of<T>(string key, string kind, bool isRequired)
        where T : YamlNode
    {
        var node = Node(key);
        if (node is null && isRequired)
        {
            Wrong(FindingCodes.MissingKey, Position, $"the key '{key}' is missing here", $"add '{key}: …'");
        }
        else if (node is not null and not T)
        {
            Wrong(FindingCodes.WrongKind, node.Position, $"'{key}' must be {kind}, but this is {node.Kind}", typeof(T) == typeof(YamlList) && node is YamlScalar { IsNull: false } ? $"write '{key}: […]'" : FindRemedy(node));
        }

        return node as T;
    }

    /// <summary>Returns the remedy for an empty value, or for a number or truth value in quotes.</summary>
    private static string FindRemedy(YamlNode node) => node switch
    {
        YamlScalar { IsNull: true } => "write a value, or remove the key",
        YamlScalar { IsPlain: false } quoted when new YamlScalar(quoted.Position, quoted.Text, true) is { Integer: not null } or { Bool: not null } => "write it without quotes",
        _ => "",
    };

    private string Known(string key) =>
        _keys.Keys.Contains(key)
            ? key
            : throw new ArgumentException($"The keys of '{_keys.Name}' do not have '{key}'.", nameof(key));
}

/// <summary>The rule for names of services, compositions, operations, steps and nodes.</summary>
internal static class Names
{
    public const string Rule = "a name has at most 64 characters: lower-case letters, digits and hyphens, with a letter first";

    private const int LengthMax = 64;

    public static bool IsName(string text) =>
        text.Length is > 0 and <= LengthMax && char.IsAsciiLetterLower(text[0]) && text.All(static character =>
            char.IsAsciiLetterLower(character) || char.IsAsciiDigit(character) || character == '-');

    /// <summary>Checks the name of an argument or field, which may contain capitals: <c>leaseSeconds</c>.</summary>
    public static bool IsArgumentName(string text) =>
        text.Length is > 0 and <= LengthMax && char.IsAsciiLetterLower(text[0]) && text.All(char.IsAsciiLetterOrDigit);
}
