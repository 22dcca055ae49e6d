using System.Globalization;
using System.Text.RegularExpressions;
using Csmr.Composition.Findings;

namespace Csmr.Hosting.Options;

/// <summary>
/// The values of the settings: from the command line, or else from the environment (<c>--silo-port</c> from <c>CSMR_SILO_PORT</c>). Error messages name the source of a value.
/// </summary>
internal sealed partial class SettingsReader
{
    // Kubernetes gives an empty text for a label that a host does not have.
    private const string MayBeEmpty = "zone";

    private readonly Dictionary<string, string> _flags = new(StringComparer.Ordinal);
    private readonly Func<string, string?> _environment;

    /// <summary>Reads the command line.</summary>
    /// <param name="arguments">The command line.</param>
    /// <param name="environment">Reads an environment variable.</param>
    /// <param name="known">The names of the flags, without the leading hyphens.</param>
    /// <exception cref="StartException">A flag is unknown, has no value, or is given twice.</exception>
    public SettingsReader(IReadOnlyList<string> arguments, Func<string, string?> environment, IReadOnlyCollection<string> known)
    {
        _environment = environment;
        for (var i = 0; i < arguments.Count; i++)
        {
            var parts = arguments[i].Split('=', 2);
            var flag = parts[0].StartsWith("--", StringComparison.Ordinal) ? parts[0][2..] : "";
            if (!known.Contains(flag))
            {
                var nearest = Suggestion.Nearest(parts[0].TrimStart('-'), known);
                throw Refusal($"unknown flag '{parts[0]}'{(nearest is null ? "" : $" (did you mean '--{nearest}'?)")}");
            }

            // If a value is missing, for example because a shell variable is not set, the next flag must not be used as the value.
            var isNext = parts.Length == 1 && i + 1 < arguments.Count && !arguments[i + 1].StartsWith("--", StringComparison.Ordinal);
            var value = (parts.Length == 2 ? parts[1] : isNext ? arguments[++i] : "").TrimEnd('\r', '\n');
            if (string.IsNullOrWhiteSpace(value) && (flag != MayBeEmpty || parts.Length == 1))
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

    /// <summary>Returns the value of a flag.</summary>
    /// <param name="flag">The flag's name.</param>
    /// <returns>The value; null if none is given.</returns>
    /// <exception cref="StartException">The environment variable is empty.</exception>
    public string? Get(string flag)
    {
        if (_flags.TryGetValue(flag, out var value))
        {
            return value;
        }

        var name = GetVariable(flag);
        if (_environment(name) is not { } text || EnvironmentVariables.IsServiceLink(name, text))
        {
            return null;
        }

        text = EnvironmentVariables.RemoveQuotes(text);
        return text.Length > 0 || flag == MayBeEmpty
            ? text
            : throw Refusal($"{name} in the environment is empty. Set a value or remove it");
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
    /// <returns>The variable if the value comes from the environment; otherwise the flag.</returns>
    public string DescribeSource(string flag) => !_flags.ContainsKey(flag) && Get(flag) is not null ? GetVariable(flag) : $"--{flag}";

    /// <summary>Returns a value that is an integer.</summary>
    /// <param name="flag">The flag's name.</param>
    /// <param name="minimum">The smallest allowed number.</param>
    /// <param name="maximum">The largest allowed number.</param>
    /// <param name="otherwise">The default.</param>
    /// <returns>The number.</returns>
    /// <exception cref="StartException">The value is no integer, or out of bounds.</exception>
    public int Number(string flag, int minimum, int maximum, int otherwise)
    {
        if (Get(flag) is not { } value)
        {
            return otherwise;
        }

        // Some tools write a million as 1e+06.
        return int.TryParse(value, NumberStyles.AllowExponent, CultureInfo.InvariantCulture, out var number) && number >= minimum && number <= maximum
            ? number
            : throw Refusal($"{DescribeSource(flag)} must be a number from {minimum} to {maximum}, not '{value}'");
    }

    /// <summary>Returns a value that is one of several choices.</summary>
    /// <typeparam name="T">The type of the choices.</typeparam>
    /// <param name="flag">The flag's name.</param>
    /// <returns>The value; the type's first one if none is given.</returns>
    /// <exception cref="StartException">The value is none of the choices.</exception>
    public T Choice<T>(string flag)
        where T : struct, Enum
    {
        if (Get(flag) is not { } value)
        {
            return default;
        }

        var isName = Array.Exists(Enum.GetNames<T>(), name => string.Equals(name, value, StringComparison.OrdinalIgnoreCase));
        return isName
            ? Enum.Parse<T>(value, ignoreCase: true)
            : throw Refusal($"{DescribeSource(flag)} must be one of {string.Join(", ", Enum.GetNames<T>()).ToLowerInvariant()}, not '{value}'");
    }

    [GeneratedRegex(@"^(~[A-Za-z0-9._-]*(/|$)|\$[A-Za-z_{(])", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Unexpanded();
}
