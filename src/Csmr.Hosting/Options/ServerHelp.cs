using System.Text;

namespace Csmr.Hosting.Options;

/// <summary>Writes the text of <c>--help</c>.</summary>
internal static class ServerHelp
{
    private const int Width = 100;
    private const string Indent = "        ";

    /// <summary>Returns the text.</summary>
    public static string Format() => string.Join('\n', (IEnumerable<string>)
    [
        "Usage: csmr-server [flags]",
        .. ServerFlags.Topics.SelectMany(static topic => topic.Flags.SelectMany(Describe).Prepend($"\n{topic.Title}:")),
        "",
        "  --version",
        $"{Indent}Prints the version.",
        "",
        "Every flag can also be set in the environment: --silo-port as CSMR_SILO_PORT, and so on.",
        "Your own program also reads its configuration: --silo-port as Csmr:Server:SiloPort.",
        "For a port, 0 means a free one. For a limit, 0 means none.",
    ]);

    private static IEnumerable<string> Describe(ServerFlag flag)
    {
        var page = flag.Declared.Page is null ? "" : $" See {flag.Declared.Page}";
        return Wrap($"{flag.Meaning}. Default: {flag.Default}.{page}".Replace("`", "", StringComparison.Ordinal))
            .Prepend($"  --{flag.Name} {flag.Declared.Value}");
    }

    private static IEnumerable<string> Wrap(string text)
    {
        var line = new StringBuilder();
        foreach (var word in text.Split(' '))
        {
            if (line.Length > 0 && Indent.Length + line.Length + word.Length >= Width)
            {
                yield return Indent + line;
                line.Clear();
            }

            line.Append(line.Length > 0 ? " " : "").Append(word);
        }

        yield return Indent + line;
    }
}
