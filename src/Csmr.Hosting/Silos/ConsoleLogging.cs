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
            // Its only message asks the operator to start the other nodes.
            logging.AddFilter("Csmr.Grains.Replicas.FormationMonitor", LogLevel.None);
        }

        if (level is null)
        {
            logging.AddFilter("Csmr", LogLevel.Information);

            // Orleans logs much about each silo that leaves. The server's own messages contain the important part.
            logging.AddFilter("Orleans", LogLevel.Critical);

            // A failed start is reported once, in one line, at the end of the process.
            logging.AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);

            // If any logger could use this category, the web server would create an activity and two scopes for each request, which costs 3 % of the throughput
            // (docs/inside/performance.md). If calls are traced, it creates the activity anyway.
            logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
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
