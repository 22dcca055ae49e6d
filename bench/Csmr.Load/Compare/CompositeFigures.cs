using System.Globalization;

namespace Csmr.Load.Compare;

/// <summary>Adds the cost of atomic calls over several groups to the results.</summary>
internal static class CompositeFigures
{
    private const int Clients = 32;

    public static async Task MeasureAsync(ContestOptions options, Results results, Action<string> log, CancellationToken cancellation)
    {
        var rows = await CompositeCost.MeasureAsync(new CostOptions(options.Time, options.Pairs, Clients, Only: []), log, cancellation);
        var plain = rows[0];
        foreach (var (name, alone, many) in rows)
        {
            var text = string.Create(
                CultureInfo.InvariantCulture,
                $"one client: p50 {alone.P50Ms:F2} ms, {alone.P50Ms / plain.Alone.P50Ms:F2} times a plain put, {alone.Usage}; "
                + $"{Clients} clients: {many.PerSecond:N0} per second, {many.PerSecond / plain.Many.PerSecond:F2} times, {many.Usage}; "
                + $"{many.Entries:F2} log entries a call");
            results.Figures.Add(new FurtherFigure("composite", name, text, ""));
            log($"{name}: {text}");
        }
    }
}
