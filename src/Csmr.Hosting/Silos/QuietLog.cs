using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Silos;

/// <summary>The messages that the server leaves out by default.</summary>
internal static class QuietLog
{
    /// <summary>Its only message asks the operator to start the other nodes. A process with all nodes does that itself.</summary>
    public const string MissingNodes = "Csmr.Grains.Replicas.FormationMonitor";

    /// <summary>The lowest levels of the server's libraries.</summary>
    public static IReadOnlyList<(string Category, LogLevel Lowest)> Libraries { get; } =
    [
        ("Microsoft.AspNetCore", LogLevel.Warning),
        ("Microsoft.Hosting", LogLevel.Warning),
        ("Polly", LogLevel.Warning),

        // Orleans logs much about each silo that leaves. The server's own messages contain the important part.
        ("Orleans", LogLevel.Critical),

        // A failed start is reported once, in one line, at the end of the process.
        ("Microsoft.Extensions.Hosting", LogLevel.None),

        // If any logger could use this category, the web server would create an activity and two scopes for each request, which costs
        // 3 % of the throughput (docs/inside/performance.md). If calls are traced, it creates the activity anyway.
        ("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None),
    ];
}
