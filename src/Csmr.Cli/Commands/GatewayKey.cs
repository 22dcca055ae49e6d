using System.Net.Http.Headers;
using Csmr.Composition.Findings;

namespace Csmr.Cli.Commands;

/// <summary>The caller's API key or token. It comes from the environment, because other users can see a process' arguments.</summary>
internal static class GatewayKey
{
    /// <summary>The variable with the API key or token.</summary>
    public const string Variable = "CSMR_TOKEN";

    /// <summary>The variable with the name of a file that has the key, such as a mounted secret.</summary>
    public const string FileVariable = "CSMR_TOKEN_FILE";

    private const string Scheme = "Bearer";

    /// <summary>Creates the header from the variables. A key in <see cref="Variable"/> comes first.</summary>
    /// <param name="environment">Reads an environment variable.</param>
    /// <param name="problem">The error message; null if the variables are valid.</param>
    /// <returns>The header; null if there is no key.</returns>
    public static AuthenticationHeaderValue? Find(Func<string, string?> environment, out string? problem)
    {
        var key = Read(environment(Variable), out problem);
        if (key is not null || problem is not null || RemoveQuotes(environment(FileVariable) ?? "") is not { Length: > 0 } file)
        {
            return key;
        }

        try
        {
            key = Read(File.ReadAllText(file), out problem);
            problem = problem?.Replace(Variable, $"the file in {FileVariable}", StringComparison.Ordinal);
            return key;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            problem = $"{FileVariable} cannot be used: {cause.Message}";
            return null;
        }
    }

    /// <summary>Creates the header that identifies the caller.</summary>
    /// <param name="value">The variable's value: the key alone, or copied from a header or a file, with quotes and line ends.</param>
    /// <param name="problem">The error message; null if the value is valid.</param>
    /// <returns>The header; null if there is no key.</returns>
    public static AuthenticationHeaderValue? Read(string? value, out string? problem)
    {
        problem = null;
        var key = RemoveQuotes(value ?? "");
        if (key.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) && key.Length > Scheme.Length && char.IsWhiteSpace(key[Scheme.Length]))
        {
            key = RemoveQuotes(key[Scheme.Length..]);
        }

        if (key.Length == 0)
        {
            return null;
        }

        var wrong = key.AsSpan().IndexOfAnyExceptInRange('!', '~');
        if (wrong < 0)
        {
            return new AuthenticationHeaderValue(Scheme, key);
        }

        problem = $"{Variable} must contain only an API key or a token, but its character {wrong + 1} is '{VisibleText.EscapeName(key[wrong].ToString())}'";
        return null;
    }

    /// <summary>Removes the quotes and white space around the value of a variable.</summary>
    /// <param name="text">The value.</param>
    /// <returns>The value alone.</returns>
    public static string RemoveQuotes(string text)
    {
        var key = text.Trim().Trim('\ufeff', '\u200b').Trim();
        return key is ['"', .., '"'] or ['\'', .., '\''] ? key[1..^1].Trim() : key;
    }
}
