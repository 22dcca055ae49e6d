using System.Diagnostics;
using System.Globalization;
using Csmr.Composition.Findings;
using Spectre.Console;

namespace Csmr.Cli.Rows;

/// <summary>Shows the progress as a bar in a terminal. A log gets a line every ten seconds.</summary>
internal sealed class ProgressBar(Screen screen, IAnsiConsole? terminal = null, ProgressTask? bar = null)
{
    private readonly Stopwatch _sinceShown = Stopwatch.StartNew();
    private readonly TimeSpan _pause = TimeSpan.FromSeconds(bar is null ? 10 : 0.1);

    /// <summary>Shows the bar until the work has ended.</summary>
    public static Task<T> RunAsync<T>(Screen screen, Func<ProgressBar, Task<T>> work)
    {
        if (!screen.CanAsk)
        {
            return work(new ProgressBar(screen));
        }

        var terminal = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(screen.Error) });
        return terminal.Progress().AutoClear(true).Columns(new ProgressBarColumn(), new TaskDescriptionColumn())
            .StartAsync(shown => work(new ProgressBar(screen, terminal, shown.AddTask("0 rows", maxValue: 1))));
    }

    /// <summary>Takes the number of rows, and the part of the work that is done if that is known.</summary>
    public void Show(long rows, double? part, string unit = "rows")
    {
        if (_sinceShown.Elapsed < _pause)
        {
            return;
        }

        _sinceShown.Restart();
        var line = string.Create(CultureInfo.InvariantCulture, $"{part:P0} {rows:N0} {unit}").TrimStart();
        if (bar is null)
        {
            screen.Tell(line);
        }
        else
        {
            bar.IsIndeterminate(part is null).Value(part ?? 0).Description(line);
        }
    }

    /// <summary>Writes a line above the bar.</summary>
    public void Tell(string line)
    {
        if (terminal is null)
        {
            screen.Tell(line);
        }
        else
        {
            terminal.Write(new Text($"{VisibleText.Escape(line)}\n"));
        }
    }
}
