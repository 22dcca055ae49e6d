using Csmr.Composition.Findings;

namespace Csmr.Cli;

/// <summary>The output of a command. Control characters in keys, summaries and servers' answers are made visible, so that they cannot control the terminal (<see cref="VisibleText"/>).</summary>
/// <param name="Output">The standard output.</param>
/// <param name="Error">The standard error output.</param>
/// <param name="IsTerminal">Whether the output is a terminal.</param>
internal sealed record Screen(TextWriter Output, TextWriter Error, bool IsTerminal)
{
    /// <summary>Opens the standard input.</summary>
    public required Func<Stream> OpenInput { get; init; }

    /// <summary>Whether a person reads the output and types the input.</summary>
    public bool CanAsk { get; init; }

    /// <summary>Writes a line of the result.</summary>
    /// <param name="line">The line.</param>
    public void Print(string line) => Output.Write($"{VisibleText.Escape(line)}\n");

    /// <summary>Writes a stored text. A file or another program gets it unchanged. A terminal shows its lines and tabs, but no other control characters.</summary>
    /// <param name="text">The text.</param>
    public void PrintStored(string text) => Output.Write($"{(IsTerminal ? EscapeLines(text) : text)}\n");

    /// <summary>Writes a line about an error or the progress.</summary>
    /// <param name="line">The line.</param>
    public void Tell(string line) => Error.Write($"{VisibleText.Escape(line)}\n");

    /// <summary>Reports why a command cannot be executed.</summary>
    /// <param name="message">The message.</param>
    /// <returns>The exit code for an invalid command.</returns>
    public int Refuse(string message)
    {
        Tell($"csmr: {message}");
        return ExitCode.Usage;
    }

    private static string EscapeLines(string text) => string.Join('\n', text.Replace("\r\n", "\n", StringComparison.Ordinal).Split('\n')
        .Select(static line => string.Join('\t', line.Split('\t').Select(VisibleText.Escape))));
}
