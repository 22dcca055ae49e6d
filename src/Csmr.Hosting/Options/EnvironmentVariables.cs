using System.Text.RegularExpressions;
using Csmr.Composition.Findings;

namespace Csmr.Hosting.Options;

/// <summary>Checks the variables that begin with <c>CSMR_</c>. A misspelt setting is refused: without its <c>CSMR_ACCESS</c>, for example, a server would accept every caller.</summary>
internal static partial class EnvironmentVariables
{
    /// <summary>The prefix of all settings.</summary>
    public const string Prefix = "CSMR_";

    // Variables of the command csmr and of scripts, which may run beside the server.
    private static readonly string[] Others = ["CSMR_TOKEN", "CSMR_TOKEN_FILE", "CSMR_CA_FILE", "CSMR_SERVER_NAME", "CSMR_POSTGRES_BIN"];

    // The command csmr and other callers use these names for the address of the server. The server only warns about them, because CSMR_URLS may be meant.
    private static readonly string[] OfCallers = ["CSMR_URL", "CSMR_HOST"];

    // Misspelt forms of the prefix, with two letters exchanged.
    private static readonly string[] Exchanged = ["SCMR_", "CMSR_", "CSRM_"];

    private static IEnumerable<string> Protecting =>
        ServerFlags.All.Where(static flag => flag.Declared.Protects).Select(static flag => flag.Name);

    /// <summary>
    /// Whether Kubernetes (or Docker) created a variable for a service. For example, <c>CSMR_GATEWAY_PORT=tcp://10.0.0.1:80</c> belongs to the service <c>csmr-gateway</c>.
    /// </summary>
    /// <param name="name">The variable's name.</param>
    /// <param name="value">The variable's value.</param>
    /// <returns>Whether it did.</returns>
    public static bool IsServiceLink(string name, string value) =>
        LinkName().IsMatch(name) || (name.StartsWith(Prefix, StringComparison.Ordinal) && name.EndsWith("PORT", StringComparison.Ordinal) && LinkAddress().IsMatch(value));

    /// <summary>Removes quotes and white space around a value. Files for <c>docker run --env-file</c> keep them, and Windows line ends too.</summary>
    /// <param name="value">The value.</param>
    /// <returns>The value alone.</returns>
    public static string RemoveQuotes(string value)
    {
        var text = value.Trim();
        return text is ['"', .., '"'] or ['\'', .., '\''] ? text[1..^1].Trim() : text;
    }

    /// <summary>Finds variables that look like settings but are unknown.</summary>
    /// <param name="variables">The environment.</param>
    /// <param name="flags">The names of the flags.</param>
    /// <returns>Their names in order, each with the setting that was probably meant; null if there is none.</returns>
    public static IReadOnlyList<(string Name, string? Meant)> Unknown(IReadOnlyDictionary<string, string> variables, IReadOnlyCollection<string> flags)
    {
        var known = flags.ToDictionary(static flag => KeepLetters(flag), SettingsReader.GetVariable, StringComparer.Ordinal);
        return
        [
            .. variables
                .Where(variable => !known.ContainsValue(variable.Key) && !Others.Contains(variable.Key, StringComparer.Ordinal) && !IsServiceLink(variable.Key, variable.Value))
                .Select(variable => (Name: variable.Key, Meant: FindIntended(variable.Key, known)))
                .Where(static variable => variable.Meant is not null || variable.Name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
                .OrderBy(static variable => variable.Name, StringComparer.Ordinal),
        ];
    }

    private static string? FindIntended(string name, Dictionary<string, string> known)
    {
        if (OfCallers.Contains(name, StringComparer.Ordinal))
        {
            return null;
        }

        var letters = KeepLetters(name);
        var rest = letters.Length > Prefix.Length - 1 ? letters[(Prefix.Length - 1)..] : "";
        if (!name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
        {
            var isOurs = letters.StartsWith(Prefix[..^1], StringComparison.Ordinal) || Array.Exists(Exchanged, prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
            return isOurs ? known.GetValueOrDefault(rest) : null;
        }

        return known.GetValueOrDefault(rest)
            ?? (Suggestion.Nearest(rest, known.Keys) is { } nearest ? known[nearest] : null)
            ?? Protecting.Where(flag => name.StartsWith($"{SettingsReader.GetVariable(flag)}_", StringComparison.OrdinalIgnoreCase)).Select(SettingsReader.GetVariable).FirstOrDefault()
            ?? (name.EndsWith("_ACCESS", StringComparison.OrdinalIgnoreCase) ? SettingsReader.GetVariable("access") : null);
    }

    public static string KeepLetters(string name) => string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToUpperInvariant();

    [GeneratedRegex("^CSMR_([A-Z0-9_]+_)?(SERVICE_(HOST|PORT(_[A-Z0-9_]+)?)|PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)$", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex LinkName();

    [GeneratedRegex("^(tcp|udp|sctp)://", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex LinkAddress();
}
