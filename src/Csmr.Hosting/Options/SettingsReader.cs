using System.Globalization;
using System.Text.RegularExpressions;
using Csmr.Composition.Findings;
using Microsoft.Extensions.Configuration;

namespace Csmr.Hosting.Options;

/// <summary>
/// The texts of the settings. The first source that has one counts: the command line (<c>--silo-port</c>), the environment
/// (<c>CSMR_SILO_PORT</c>), the configuration (<c>Csmr:Server:SiloPort</c>). Error messages name the source of a value.
/// </summary>
internal sealed partial class SettingsReader
{
    private readonly Dictionary<string, string> _flags = new(StringComparer.Ordinal);
    private readonly Func<string, string?> _environment;
    private readonly ServerSection? _section;

    /// <summary>Reads the command line.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="environment">Reads an environment variable.</param>
    /// <param name="configuration">The root of the program's configuration; null for none.</param>
    /// <exception cref="StartException">A flag or a key is unknown, or a flag has no value or is given twice.</exception>
    public SettingsReader(IReadOnlyList<string> arguments, Func<string, string?> environment, IConfiguration? configuration)
    {
        _environment = environment;
        _section = configuration is null ? null : new ServerSection(configuration);
        for (var i = 0; i < arguments.Count; i++)
        {
            var parts = arguments[i].Split('=', 2);
            var flag = parts[0].StartsWith("--", StringComparison.Ordinal) ? parts[0][2..] : "";
            if (!ServerFlags.ByName.TryGetValue(flag, out var known))
            {
                var nearest = Suggestion.Nearest(parts[0].TrimStart('-'), ServerFlags.Names);
                throw Refusal($"unknown flag '{parts[0]}'{(nearest is null ? "" : $" (did you mean '--{nearest}'?)")}");
            }

            // If a value is missing, for example because a shell variable is not set, the next flag must not be used as the value.
            var isNext = parts.Length == 1 && i + 1 < arguments.Count && !arguments[i + 1].StartsWith("--", StringComparison.Ordinal);
            var value = (parts.Length == 2 ? parts[1] : isNext ? arguments[++i] : "").TrimEnd('\r', '\n');
            if (string.IsNullOrWhiteSpace(value) && (!known.Declared.MayBeEmpty || parts.Length == 1))
            {
                throw Refusal($"--{flag} needs a value");
            }

            if (!_flags.TryAdd(flag, value))
            {
                throw Refusal($"--{flag} is given twice");
            }
        }
    }

    /// <summary>Returns the environment variable for a flag.</summary>
    /// <param name="flag">The flag's name.</param>
    /// <returns>The variable's name.</returns>
    public static string GetVariable(string flag) => EnvironmentVariables.Prefix + flag.Replace('-', '_').ToUpperInvariant();

    /// <summary>Creates the exception for an invalid setting.</summary>
    /// <param name="message">The problem.</param>
    /// <returns>The exception.</returns>
    public static StartException Refusal(string message) => new(StartException.Usage, $"{message}; see --help");

    /// <summary>Whether any source has a setting.</summary>
    public bool Has(string flag) => FindVariable(flag) is not null || Get(flag) is not null;

    /// <summary>Returns the value of a flag.</summary>
    /// <param name="flag">The flag's name.</param>
    /// <returns>The value; null if none is given.</returns>
    /// <exception cref="StartException">The variable or the key is empty.</exception>
    public string? Get(string flag)
    {
        if (_flags.TryGetValue(flag, out var value))
        {
            return value;
        }

        var known = ServerFlags.ByName[flag];
        if (FindVariable(flag) is not { } text)
        {
            return _section?.Get(known);
        }

        text = EnvironmentVariables.RemoveQuotes(text);
        return text.Length > 0 || known.Declared.MayBeEmpty
            ? text
            : throw Refusal($"{GetVariable(flag)} in the environment is empty. Set a value or remove it");
    }

    /// <summary>Returns a variable that other programs use too; null if it is missing or empty.</summary>
    public string? GetForeign(string variable) => _environment(variable) is { Length: > 0 } value ? value : null;

    /// <summary>Returns a value that is a file or a directory.</summary>
    /// <param name="flag">The flag's name.</param>
    /// <returns>The path; null if none is given.</returns>
    /// <exception cref="StartException">The value begins with a placeholder that a shell should have replaced.</exception>
    public string? Path(string flag)
    {
        if (Get(flag) is not { } value || !Unexpanded().IsMatch(value) || System.IO.Path.Exists(value.Split('/')[0]))
        {
            return Get(flag);
        }

        throw Refusal($"{DescribeSource(flag)} '{value}': '{value.Split('/')[0]}' was not replaced with a directory, because shells do that neither after '=' nor in files of settings. Write the whole path");
    }

    /// <summary>Returns the name of a setting for messages.</summary>
    /// <param name="flag">The flag's name.</param>
    /// <returns>The variable or the key if the value comes from there; otherwise the flag.</returns>
    public string DescribeSource(string flag) =>
        _flags.ContainsKey(flag) || !Has(flag) ? $"--{flag}"
        : FindVariable(flag) is null ? ServerSection.GetPath(flag)
        : GetVariable(flag);

    /// <summary>Returns a value that is an integer.</summary>
    /// <param name="flag">The flag's name.</param>
    /// <param name="minimum">The smallest allowed number.</param>
    /// <param name="maximum">The largest allowed number.</param>
    /// <returns>The number; null if none is given.</returns>
    /// <exception cref="StartException">The value is no integer, or out of bounds.</exception>
    public int? Number(string flag, int minimum, int maximum)
    {
        if (Get(flag) is not { } value)
        {
            return null;
        }

        // Some tools write a million as 1e+06.
        return int.TryParse(value, NumberStyles.AllowExponent, CultureInfo.InvariantCulture, out var number) && number >= minimum && number <= maximum
            ? number
            : throw Refusal($"{DescribeSource(flag)} must be a number from {minimum} to {maximum}, not '{value}'");
    }

    /// <summary>Returns a value that is one of several choices.</summary>
    /// <param name="flag">The flag's name.</param>
    /// <returns>The value; null if none is given.</returns>
    /// <exception cref="StartException">The value is none of the choices.</exception>
    public object? Choice(string flag)
    {
        if (Get(flag) is not { } value)
        {
            return null;
        }

        var type = ServerFlags.ByName[flag].Type;
        var names = Enum.GetNames(type);
        return names.Contains(value, StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse(type, value, ignoreCase: true)
            : throw Refusal($"{DescribeSource(flag)} must be one of {string.Join(", ", names).ToLowerInvariant()}, not '{value}'");
    }

    private string? FindVariable(string flag)
    {
        var name = GetVariable(flag);
        return _environment(name) is { } text && !EnvironmentVariables.IsServiceLink(name, text) ? text : null;
    }

    [GeneratedRegex(@"^(~[A-Za-z0-9._-]*(/|$)|\$[A-Za-z_{(])", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Unexpanded();
}
