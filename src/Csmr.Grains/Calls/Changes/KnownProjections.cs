using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Csmr.Composition.Plans;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Calls.Changes;

/// <summary>
/// The projections that have reported to this gateway. The lag of one grows by this gateway's clock while it is silent, so a program that
/// has ended is noticed too. Thread-safe.
/// </summary>
internal sealed class KnownProjections(TimeProvider clock)
{
    private const int CountMax = 100;
    private const long WellLagMs = 15_000;
    private const long LagMsMax = 1L << 40;

    // Another gateway may get the later reports.
    private static readonly TimeSpan ReportLife = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Life = TimeSpan.FromDays(1);

    private static readonly Meter Meter = new(GrainMeter.Name);
    private static readonly ConditionalWeakTable<KnownProjections, object?> All = [];

    private readonly Dictionary<string, Heard> _heard = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();

    static KnownProjections()
    {
        Meter.CreateObservableGauge(
            "csmr.projection.lag", static () => Measure(static one => one.LagMs / 1000), "s", "The time since a table had all changes");
        Meter.CreateObservableGauge(
            "csmr.projection.failed_rows", static () => Measure(static one => one.FailedRows), "{row}", "Rows that cannot be written");
    }

    public void Note(ProjectionReport report)
    {
        All.TryAdd(this, null);
        lock (_lock)
        {
            DropSilent();
            var known = _heard.TryGetValue(report.Name, out var heard) ? Describe(heard) : null;
            var lagMs = Math.Clamp(report.LagMs ?? known?.LagMs ?? 0, 0, LagMsMax);

            // A program that cannot reach the database knows less than the one that writes.
            var isOutdated = known is { Problem: null, LagMs: < WellLagMs } && report.Problem is not null;
            if (!isOutdated && (known is not null || _heard.Count < CountMax))
            {
                _heard[report.Name] = new Heard(report, lagMs, clock.GetTimestamp());
            }
        }
    }

    public ProjectionStatus[] List()
    {
        lock (_lock)
        {
            DropSilent();
            return [.. _heard.Values.Select(Describe)];
        }
    }

    // A process may have several gateways.
    private static IEnumerable<Measurement<long>> Measure(Func<ProjectionStatus, long> value) =>
        ProjectionStatus.Join(All.SelectMany(static one => one.Key.List()))
            .Select(one => new Measurement<long>(value(one), new KeyValuePair<string, object?>("projection", one.Name)));

    private void DropSilent()
    {
        foreach (var (name, _) in _heard.Where(one => clock.GetElapsedTime(one.Value.At) > Life).ToArray())
        {
            _heard.Remove(name);
        }
    }

    private ProjectionStatus Describe(Heard heard)
    {
        var report = heard.Report;
        var age = clock.GetElapsedTime(heard.At);
        var lagMs = heard.LagMs + (long)age.TotalMilliseconds;
        return age > ReportLife
            ? new ProjectionStatus(report.Name, lagMs, FailedRows: 0, Problem: null, IsSilent: true)
            : new ProjectionStatus(report.Name, lagMs, report.FailedRows, report.Problem, IsSilent: false);
    }

    private sealed record Heard(ProjectionReport Report, long LagMs, long At);
}
