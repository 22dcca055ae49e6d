using System.Globalization;
using Csmr.Client;
using Csmr.Composition.Findings;
using Csmr.Grains.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Writes one line for each message: the time, the level if it is not information, and the message. An exception of a user's program
/// follows in indented lines.
/// </summary>
internal sealed class ConsoleLine() : ConsoleFormatter(FormatterName)
{
    /// <summary>The formatter's name for the console logger.</summary>
    public const string FormatterName = "csmr-line";

    /// <inheritdoc/>
    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var level = logEntry.LogLevel is LogLevel.Information ? "" : $"{logEntry.LogLevel.ToString().ToLowerInvariant()}: ";
        var origin = logEntry.Category.StartsWith("Csmr.", StringComparison.Ordinal) ? "" : $"{logEntry.Category}: ";
        var cause = logEntry.Exception is { } exception && origin.Length > 0 ? $" ({exception.GetType().Name}: {exception.Message})" : "";

        // Messages contain paths and names of callers, which must not control a terminal.
        var text = VisibleText.Escape($"{level}{origin}{logEntry.Formatter(logEntry.State, logEntry.Exception)}{cause}".ReplaceLineEndings(" "));
        textWriter.WriteLine($"{DateTime.UtcNow.ToString("HH:mm:ss", CultureInfo.InvariantCulture)} {text}");
        if (logEntry.Exception is { } whole && (IsOfProgram(logEntry.Category) || logEntry.EventId.Name == LogEvents.MachineFailed))
        {
            foreach (var line in whole.ToString().ReplaceLineEndings("\n").Split('\n'))
            {
                textWriter.WriteLine($"    {VisibleText.Escape(line)}");
            }
        }
    }

    private static bool IsOfProgram(string category) => category is HandlerHost.LogCategory or FailedServices.LogCategory
        || !(category.StartsWith("Csmr.", StringComparison.Ordinal)
            || QuietLog.Libraries.Any(library => category.StartsWith(library.Category, StringComparison.Ordinal)));
}
