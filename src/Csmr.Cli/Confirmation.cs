using System.CommandLine;
using Csmr.Composition.Findings;

namespace Csmr.Cli;

/// <summary>The question before a command destroys something. Only a person at a terminal is asked, so scripts without one need no option.</summary>
/// <param name="screen">Shows the question, and has the answer.</param>
internal sealed class Confirmation(Screen screen)
{
    /// <summary>The option that answers the question in advance.</summary>
    public Option<bool> Yes { get; } = new("--yes", "-y") { Description = "Do not ask. The command asks only at a terminal." };

    /// <summary>Whether the command has to ask.</summary>
    /// <param name="result">The parsed command.</param>
    /// <returns>Whether it has.</returns>
    public bool IsNeeded(ParseResult result) => screen.CanAsk && !result.GetValue(Yes);

    /// <summary>Runs an action, unless the user declines.</summary>
    /// <param name="result">The parsed command.</param>
    /// <param name="loss">Says what is lost, and in which cluster.</param>
    /// <param name="run">The action.</param>
    /// <param name="cancellation">Ends the question with no.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(ParseResult result, string loss, Func<Task<int>> run, CancellationToken cancellation)
    {
        if (!IsNeeded(result))
        {
            return await run();
        }

        await screen.Error.WriteAsync($"{VisibleText.Escape(loss)}\nGo on? [y/N] ", CancellationToken.None);
        await screen.Error.FlushAsync(CancellationToken.None);
        if ((await ReadLineAsync(cancellation))?.Trim().ToLowerInvariant() is "y" or "yes")
        {
            return await run();
        }

        screen.Tell($"csmr: nothing was changed. {Yes.Name} skips the question.");
        return ExitCode.Bad;
    }

    private async Task<string?> ReadLineAsync(CancellationToken cancellation)
    {
        try
        {
            // A read of the terminal cannot be cancelled.
            return await Task.Run(ReadLine, cancellation).WaitAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private string? ReadLine()
    {
        using var input = new StreamReader(screen.OpenInput());
        return input.ReadLine();
    }
}
