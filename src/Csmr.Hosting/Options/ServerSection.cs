using Csmr.Composition.Findings;
using Microsoft.Extensions.Configuration;

namespace Csmr.Hosting.Options;

/// <summary>The section <c>Csmr:Server</c> of a program's configuration. It returns each value as the text of its flag.</summary>
internal sealed class ServerSection
{
    public const string Name = "Csmr:Server";

    private readonly IConfiguration _root;

    // By the names of their flags.
    private readonly Dictionary<string, IConfigurationSection> _entries = new(StringComparer.Ordinal);

    /// <summary>Checks the keys.</summary>
    /// <exception cref="StartException">A key is unknown. With a misspelt <c>Access</c>, the server would accept every caller.</exception>
    public ServerSection(IConfiguration root)
    {
        _root = root;
        var section = root.GetSection(Name);
        if (!string.IsNullOrEmpty(section.Value))
        {
            throw SettingsReader.Refusal($"{Name} in the configuration must be a section with keys, such as {Name}:Data");
        }

        foreach (var entry in section.GetChildren())
        {
            var flag = ServerFlags.All.FirstOrDefault(flag => flag.Key.Equals(entry.Key, StringComparison.OrdinalIgnoreCase));
            _entries.Add(flag?.Name ?? throw RefuseUnknown(entry.Key), entry);
        }
    }

    /// <summary>Returns the whole key of a flag.</summary>
    public static string GetPath(string flag) => $"{Name}:{ServerFlags.ByName[flag].Key}";

    /// <summary>Whether the configuration has read a variable such as <c>Csmr__Server__Data</c> into the section.</summary>
    public static bool HasVariable(IConfiguration? root, string variable)
    {
        var path = variable.Replace("__", ":", StringComparison.Ordinal);
        return path.StartsWith($"{Name}:", StringComparison.OrdinalIgnoreCase) && root?[path] is not null;
    }

    /// <summary>Returns the value of a flag; null if the key is missing or null.</summary>
    /// <exception cref="StartException">The value is empty, or of a wrong kind.</exception>
    public string? Get(ServerFlag flag)
    {
        if (!_entries.TryGetValue(flag.Name, out var entry))
        {
            return null;
        }

        if (HasItems(entry))
        {
            return Join(entry, flag);
        }

        return entry.Value is null ? null : Translate(EnvironmentVariables.RemoveQuotes(entry.Value), flag);
    }

    private static string? Translate(string text, ServerFlag flag) => text switch
    {
        // An empty array looks the same. It is refused if the default is more than an empty list: no hosts would mean all hosts.
        "" when flag.Declared is { Separator: not null, Default: null } => null,
        "" when !flag.Declared.MayBeEmpty => throw Refuse(flag, "in the configuration is empty. Set a value or remove it"),
        _ when flag.Type == typeof(Toggle) => bool.TryParse(text, out var isOn) ? (isOn ? "on" : "off") : text,

        // These are true and false of JSON. "Audit": false must not name a file.
        "True" or "False" => throw Refuse(flag, $"takes {flag.Declared.Value}, not {text.ToLowerInvariant()}. Set a value or remove it"),
        _ => text,
    };

    private static string Join(IConfigurationSection entry, ServerFlag flag)
    {
        var separator = flag.Declared.Separator ?? throw Refuse(flag, "takes one value, not a list or a section");
        return string.Join(separator, entry.GetChildren().Select(item =>
            item.Key.All(char.IsAsciiDigit) && EnvironmentVariables.RemoveQuotes(item.Value ?? "") is { Length: > 0 } text
                ? Translate(text, flag)
                : throw Refuse(flag, $"takes a text, or a list of texts that are not empty. Correct '{Suggestion.Shown(item.Key)}'")));
    }

    // A file may have a list, and a variable a text for the same key. The configuration keeps both, but the later source counts.
    private bool HasItems(IConfigurationSection entry)
    {
        foreach (var source in (_root as IConfigurationRoot)?.Providers.Reverse() ?? [])
        {
            if (source.TryGet(entry.Path, out _))
            {
                return false;
            }

            if (source.GetChildKeys([], entry.Path).Any())
            {
                return true;
            }
        }

        return entry.Value is null && entry.GetChildren().Any();
    }

    private static StartException Refuse(ServerFlag flag, string problem) => SettingsReader.Refusal($"{GetPath(flag.Name)} {problem}");

    private static StartException RefuseUnknown(string key)
    {
        var known = ServerFlags.All.Select(static flag => flag.Key).ToArray();
        var letters = EnvironmentVariables.KeepLetters(key);
        var nearest = Suggestion.Nearest(letters, known)
            ?? known.Where(start => letters.StartsWith(start, StringComparison.OrdinalIgnoreCase)).MaxBy(static start => start.Length);
        var hint = nearest is null ? "" : $" Did you mean {nearest}?";
        return SettingsReader.Refusal($"{Name}:{Suggestion.Shown(key)} in the configuration is no setting.{hint} Rename it or remove it");
    }
}
