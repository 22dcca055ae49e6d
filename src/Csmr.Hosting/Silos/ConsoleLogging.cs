using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Csmr.Hosting.Silos;

/// <summary>Sets up the process's log on the console, with one line for each message.</summary>
internal static class ConsoleLogging
{
    /// <summary>Returns the name of the formatter.</summary>
    /// <param name="isJson">Whether each line is a JSON object.</param>
    /// <returns>The name.</returns>
    public static string GetFormatter(bool isJson) => isJson ? ConsoleFormatterNames.Json : ConsoleLine.FormatterName;

    /// <summary>Sets up logging.</summary>
    /// <param name="logging">The builder.</param>
    /// <param name="level">The lowest level for all messages; null for warnings and the server's own life-cycle messages.</param>
    /// <param name="isJson">Whether each line is a JSON object, with group, silo and trace as members.</param>
    /// <param name="hasAllNodes">Whether this process starts all nodes itself.</param>
    public static void Configure(ILoggingBuilder logging, LogLevel? level, bool isJson = false, bool hasAllNodes = false)
    {
        logging.ClearProviders();
        logging.SetMinimumLevel(level ?? LogLevel.Warning);
        if (hasAllNodes)
        {
            logging.AddFilter(QuietLog.MissingNodes, LogLevel.None);
        }

        if (level is null)
        {
            logging.AddFilter("Csmr", LogLevel.Information);
            foreach (var (category, lowest) in QuietLog.Libraries)
            {
                logging.AddFilter(category, lowest);
            }
        }

        if (isJson)
        {
            logging.Configure(static tracking => tracking.ActivityTrackingOptions = ActivityTrackingOptions.TraceId | ActivityTrackingOptions.SpanId);
            logging.AddJsonConsole(static json => (json.IncludeScopes, json.UseUtcTimestamp, json.TimestampFormat) = (true, true, "yyyy-MM-ddTHH:mm:ss.fffZ"));
            return;
        }

        logging.AddConsole(static console => console.FormatterName = ConsoleLine.FormatterName);
        logging.AddConsoleFormatter<ConsoleLine, ConsoleFormatterOptions>();
    }
}
