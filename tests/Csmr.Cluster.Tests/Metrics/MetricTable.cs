using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Csmr.Grains;
using Csmr.Storage;

namespace Csmr.Cluster.Tests.Metrics;

/// <summary>Makes the table of <c>docs/operate/metrics.md</c> from what a server serves.</summary>
internal static partial class MetricTable
{
    /// <summary>Returns a row for each of our metrics in an answer of <c>/metrics</c>.</summary>
    public static IEnumerable<string> ListRows(string served)
    {
        var names = FindNames();
        return Help().Matches(served).Select(static help => (Metric: help.Groups["metric"].Value, Text: help.Groups["text"].Value))
            .Distinct()
            .Select(help => $"| `{names[help.Text]}` | `{help.Metric}` | {ListLabels(served, help.Metric)} | {help.Text} |")
            .Order(StringComparer.Ordinal);
    }

    /// <summary>The names of the instruments of this process, by their descriptions.</summary>
    private static ConcurrentDictionary<string, string> FindNames()
    {
        var names = new ConcurrentDictionary<string, string>(StringComparer.Ordinal);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name is GrainMeter.Name or JournalMeters.MeterName)
            {
                names[instrument.Description ?? ""] = instrument.Name;
            }
        };
        listener.Start();
        return names;
    }

    private static string ListLabels(string served, string metric) => string.Join(", ", served.Split('\n')
        .Where(line => line.Split('{')[0] is var name && (name == metric || name == $"{metric}_count"))
        .SelectMany(static line => Label().Matches(line)).Select(static label => label.Groups["name"].Value)
        .Where(static name => !name.StartsWith("otel_", StringComparison.Ordinal))
        .Distinct().Order(StringComparer.Ordinal).Select(static name => $"`{name}`"));

    [GeneratedRegex(@"^# HELP (?<metric>csmr_\w+) (?<text>.+)$", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Help();

    [GeneratedRegex("""[{,](?<name>\w+)=""", RegexOptions.ExplicitCapture)]
    private static partial Regex Label();
}
