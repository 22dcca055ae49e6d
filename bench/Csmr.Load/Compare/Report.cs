using System.Globalization;
using System.Text;
using Csmr.Load.Compare.Research;

namespace Csmr.Load.Compare;

/// <summary>The results as a document.</summary>
/// <param name="results">The results.</param>
public sealed class Report(Results results)
{
    private readonly StringBuilder _text = new();

    /// <summary>Writes the document and the plots that it shows.</summary>
    /// <param name="results">The results.</param>
    /// <param name="folder">Where.</param>
    public static void Write(Results results, string folder)
    {
        ArgumentNullException.ThrowIfNull(results);
        Directory.CreateDirectory(folder);
        var plots = Plot.Of(results).ToList();
        foreach (var plot in plots)
        {
            File.WriteAllText(Path.Combine(folder, plot.File), plot.Svg());
        }

        foreach (var plot in RatioPlot.Of(results))
        {
            File.WriteAllText(Path.Combine(folder, plot.File), plot.Svg());
        }

        File.WriteAllText(Path.Combine(folder, "RESULTS.md"), new Report(results).Text(plots));
    }

    private string Text(IReadOnlyList<Plot> plots)
    {
        Line("""
            # Results

            Written by `bench/run`. [README.md](README.md) says how it measures, and what makes it fair. All servers and the load generator share one machine.

            | column | meaning |
            |---|---|
            | ratio | throughput of CSMR to that of the other system, in measurements taken one after the other: the median, then each pair |
            | CPU µs | processor time for one operation, of all servers of a system; in parentheses, of the load generator |
            | switches | thread switches for one operation, of all servers of a system; – if they were not counted |
            | disk | bytes that reached the disk for one operation, of all replicas |
            | **bold** | CSMR is worse: a ratio below 1, or a larger value in another column |

            """);
        foreach (var (name, text) in results.Conditions.OrderBy(static condition => condition.Key, StringComparer.Ordinal))
        {
            Line($"* {name}: {text}");
        }

        Line("");
        Line("## Targets");
        Line("");
        Line("| load | against | target | measured | |");
        Line("|---|---|---|---|---|");
        foreach (var target in Target.All)
        {
            Line(target.Row(results));
        }

        foreach (var target in FigureTarget.All)
        {
            Line(target.Row(results));
        }

        Line("");
        plots.ToList().ForEach(plot => Line($"![{plot.Title}]({plot.File})"));
        foreach (var section in results.Cells.GroupBy(static cell => (cell.Section, cell.Load)))
        {
            Section(section.Key.Section, section.Key.Load, [.. section]);
        }

        if (results.Figures.Count > 0)
        {
            Line("\n## Further figures\n\n| | CSMR | other |\n|---|---|---|");
            results.Figures.ForEach(figure => Line($"| {figure.Section}: {figure.What} | {figure.Ours} | {figure.Theirs} |"));
        }

        return _text.ToString();
    }

    private void Section(string section, string load, IReadOnlyList<Cell> cells)
    {
        Line($"\n## {section}: {load}\n");
        if (Loads.All.FirstOrDefault(known => known.Name == load) is { } known)
        {
            Line($"One operation is {known.What}.\n");
        }

        Line("| clients | | operations/s | ratio (pairs) | p50 ms | p99 ms | CPU µs | switches | disk bytes / operation | memory MiB |");
        Line("|--:|---|--:|---|--:|--:|--:|--:|--:|--:|");
        foreach (var cell in cells)
        {
            cell.Sides.ForEach(side => Row(cell, side));
        }
    }

    private void Row(Cell cell, SideResult side)
    {
        var first = cell.Sides[0];
        var isFirst = side == first;
        var ratios = isFirst ? [] : cell.Ratios(side);
        var others = cell.Sides.Where(other => other != first && !other.IsLimit).ToList();
        Line(string.Create(
            CultureInfo.InvariantCulture,
            $"| {(isFirst ? cell.Clients : "")} | {side.Name} | {side.Median(static sample => sample.PerSecond):N0} "
            + $"| {Ratios(ratios, side.IsLimit)} | {Latency(static sample => sample.P50Ms)} | {Latency(static sample => sample.P99Ms)} "
            + $"| {Cost(static usage => usage.CpuMicrosecondsPerCall)} ({Usage.Format(side.GeneratorUsage.CpuMicrosecondsPerCall)}) "
            + $"| {Cost(static usage => usage.SwitchesPerCall)} "
            + $"| {side.DiskBytesPerOperation:N0} | {side.Median(static sample => sample.MemoryMib):N0} |"));

        bool IsWorse(Func<SideResult, double?> figure) => isFirst && others.Exists(other => figure(side) > figure(other));

        string Latency(Func<Sample, double> figure) => Mark(side.Median(figure), IsWorse(one => one.Median(figure)));

        string Cost(Func<Usage, double?> figure) => Mark(Usage.Format(figure(side.Usage)), IsWorse(one => figure(one.Usage)));
    }

    private static string Mark(double number, bool isBold) => Mark(number.ToString("F2", CultureInfo.InvariantCulture), isBold);

    private static string Mark(string text, bool isBold) => isBold ? $"**{text}**" : text;

    private static string Ratios(IReadOnlyList<double> ratios, bool isLimit)
    {
        if (ratios.Count == 0)
        {
            return "";
        }

        var median = Statistics.Median(ratios);
        var each = string.Join(", ", ratios.Select(static ratio => ratio.ToString("F2", CultureInfo.InvariantCulture)));
        return $"{Mark(median, median < 1 && !isLimit)} ({each})";
    }

    private void Line(string line) => _text.AppendLine(line);
}
