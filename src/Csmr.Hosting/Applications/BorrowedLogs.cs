using Csmr.Composition.Findings;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Applications;

/// <summary>
/// Lets the server write into the log of an application. Its libraries get categories below <c>Csmr.Libraries</c>, because the
/// application may use Orleans, Polly or ASP.NET Core with other levels.
/// </summary>
internal sealed class BorrowedLogs(ILoggerFactory application) : ILoggerFactory
{
    private const string Libraries = "Csmr.Libraries";

    /// <summary>Adds the server's levels. The application's rules for the same categories come later, so they win.</summary>
    public static void AddDefaults(LoggerFilterOptions filters, LogLevel? level, bool hasAllNodes)
    {
        if (hasAllNodes)
        {
            Add(QuietLog.MissingNodes, LogLevel.None);
        }

        if (level is not null)
        {
            Add("Csmr", level.Value);
            return;
        }

        Add(Libraries, LogLevel.Warning);
        foreach (var (category, lowest) in QuietLog.Libraries)
        {
            Add($"{Libraries}.{category}", lowest);
        }

        void Add(string category, LogLevel lowest) => filters.Rules.Insert(0, new LoggerFilterRule(null, category, lowest, null));
    }

    public ILogger CreateLogger(string categoryName) => new Logger(application.CreateLogger(
        categoryName.StartsWith("Csmr.", StringComparison.Ordinal) ? categoryName : $"{Libraries}.{categoryName}"));

    public void AddProvider(ILoggerProvider provider) => application.AddProvider(provider);

    public void Dispose()
    {
        // The factory belongs to the application.
    }

    private sealed class Logger(ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
                inner.Log(logLevel, eventId, state, exception, (values, cause) => Show(formatter(values, cause)));

        // Messages contain paths and names of callers, which must not control a terminal.
        private static string Show(string message) => ApplicationSettings.NameKeys(VisibleText.Escape(message.ReplaceLineEndings(" ")));
    }
}
