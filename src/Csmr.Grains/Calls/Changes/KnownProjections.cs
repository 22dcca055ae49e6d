using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Csmr.Composition.Plans;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Calls.Changes;

/// <summary>
/// The projections that have reported to this gateway. The lag of one grows by this gateway's clock while it is silent, so a program that
/// has ended is noticed too. A server with a disk remembers the lags over a restart. After a day of silence it keeps only the name, because
/// the table may still have values that an erasure must name. Thread-safe.
/// </summary>
internal sealed class KnownProjections
{
    private const int CountMax = 100;
    private const long WellLagMs = 15_000;
    private const long ReportDelayMs = 1_000;
    private const long LagMsMax = 1L << 40;

    // Another gateway may get the later reports.
    private static readonly TimeSpan ReportLife = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Life = TimeSpan.FromDays(1);
    private static readonly TimeSpan StorePause = TimeSpan.FromSeconds(4);

    private static readonly Meter Meter = new(GrainMeter.Name);
    private static readonly ConditionalWeakTable<KnownProjections, object?> All = [];

    private readonly Dictionary<string, Heard> _heard = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private readonly TimeProvider _clock;
    private readonly ProjectionsFile? _file;
    private long? _storedAt;

    static KnownProjections()
    {
        Meter.CreateObservableGauge(
            "csmr.projection.lag", static () => Measure(static one => one.LagMs / 1000), "s", "The time since a table had all changes");
        Meter.CreateObservableGauge(
            "csmr.projection.failed_rows", static () => Measure(static one => one.FailedRows), "{row}", "Rows that cannot be written");
        Meter.CreateObservableGauge(
            "csmr.projection.stopped", static () => Measure(static one => one.Problem is null ? 0 : 1), unit: null, "1 if it cannot go on");
    }

    public KnownProjections(TimeProvider clock, string? path = null)
    {
        _clock = clock;
        _file = path is null ? null : new ProjectionsFile(path);
        foreach (var stored in _file?.Read().Take(CountMax) ?? [])
        {
            var report = new ProjectionReport(stored.Name, LagMs: null, FailedRows: 0, Problem: null);
            var lagMs = Math.Clamp(stored.HeardAtMs - stored.CurrentAtMs, 0, LagMsMax);
            var ageAtStart = TimeSpan.FromMilliseconds(Math.Clamp(NowMs - stored.HeardAtMs, 0, LagMsMax));
            _heard[stored.Name] = new Heard(report, lagMs, stored.IsLagAtLeast, clock.GetTimestamp(), ageAtStart);
            All.TryAdd(this, null);
        }
    }

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    public void Note(ProjectionReport report)
    {
        All.TryAdd(this, null);
        lock (_lock)
        {
            var known = _heard.TryGetValue(report.Name, out var heard) && IsAlive(heard) ? Describe(heard) : null;
            if (known is null ? !TryMakeRoom(report.Name) : IsOutdated(report, known))
            {
                return;
            }

            var lagMs = Math.Clamp(report.LagMs ?? known?.LagMs ?? 0, 0, LagMsMax);
            var isLagAtLeast = report.LagMs is null && known?.IsLagAtLeast != false;
            _heard[report.Name] = new Heard(report, lagMs, isLagAtLeast, _clock.GetTimestamp(), AgeAtStart: null);
            if (known is null || _storedAt is not { } last || _clock.GetElapsedTime(last) > StorePause)
            {
                _storedAt = _clock.GetTimestamp();
                _file?.Write(_heard.Values.Select(ToStored));
            }
        }
    }

    public ProjectionStatus[] List()
    {
        lock (_lock)
        {
            return [.. _heard.Values.Where(IsAlive).Select(Describe)];
        }
    }

    /// <summary>Keeps the name of a projection that reports to another gateway.</summary>
    public void KeepName(string name)
    {
        lock (_lock)
        {
            if (!_heard.ContainsKey(name) && TryMakeRoom(name))
            {
                var report = new ProjectionReport(name, LagMs: null, FailedRows: 0, Problem: null);
                _heard[name] = new Heard(report, LagMs: 0, IsLagAtLeast: true, _clock.GetTimestamp(), AgeAtStart: 2 * Life);
                _file?.Write(_heard.Values.Select(ToStored));
            }
        }
    }

    /// <summary>Lists the projections of which it has only the name.</summary>
    public string[] ListNames()
    {
        lock (_lock)
        {
            return [.. _heard.Where(one => !IsAlive(one.Value)).Select(static one => one.Key)];
        }
    }

    // A process may have several gateways.
    private static IEnumerable<Measurement<long>> Measure(Func<ProjectionStatus, long> value) =>
        ProjectionStatus.Join(All.SelectMany(static one => one.Key.List()))
            .Select(one => new Measurement<long>(value(one), new KeyValuePair<string, object?>("projection", one.Name)));

    // A waiting program that cannot reach the database knows less than the one that writes.
    private static bool IsOutdated(ProjectionReport report, ProjectionStatus known) =>
        report.Problem is not null
        && known is { Problem: null, IsSilent: false, IsLagAtLeast: false, LagMs: < WellLagMs }
        && (report.LagMs is null || report.LagMs > known.LagMs + ReportDelayMs);

    private TimeSpan GetAge(Heard heard) => _clock.GetElapsedTime(heard.At) + (heard.AgeAtStart ?? TimeSpan.Zero);

    private bool IsAlive(Heard heard) => GetAge(heard) <= Life;

    private bool TryMakeRoom(string name)
    {
        if (_heard.Count < CountMax || _heard.ContainsKey(name))
        {
            return true;
        }

        var oldest = _heard.MaxBy(one => GetAge(one.Value));
        return !IsAlive(oldest.Value) && _heard.Remove(oldest.Key);
    }

    private ProjectionStatus Describe(Heard heard)
    {
        var report = heard.Report;
        var age = GetAge(heard);
        var lagMs = heard.LagMs + (long)age.TotalMilliseconds;
        var status = age > ReportLife || heard.AgeAtStart is not null
            ? new ProjectionStatus(report.Name, lagMs, FailedRows: 0, Problem: null, IsSilent: true)
            : new ProjectionStatus(report.Name, lagMs, report.FailedRows, report.Problem, IsSilent: false);
        return status with { IsLagAtLeast = heard.IsLagAtLeast };
    }

    private StoredProjection ToStored(Heard heard)
    {
        var heardAtMs = NowMs - (long)GetAge(heard).TotalMilliseconds;
        return new StoredProjection(heard.Report.Name, Math.Max(0, heardAtMs - heard.LagMs), heard.IsLagAtLeast, heardAtMs);
    }

    /// <summary><c>AgeAtStart</c> is null unless the report is from before the start of this server.</summary>
    private sealed record Heard(ProjectionReport Report, long LagMs, bool IsLagAtLeast, long At, TimeSpan? AgeAtStart);
}
