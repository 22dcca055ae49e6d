using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Administration.Backups;

/// <summary>The metrics of a silo that makes backups. Other silos have no such series.</summary>
internal sealed class BackupGauges(string silo, TimeProvider clock)
{
    private static readonly ConcurrentDictionary<BackupGauges, bool> Shown = new();
    private static readonly Meter Meter = CreateMeter();

    private volatile Look _look = new(null, null);
    private long _failures;

    /// <summary>The seconds since the first due time that has no good backup; 0 if each has one.</summary>
    public long OverdueSeconds => _look.OwedFrom is { } from ? Math.Max(0, (long)(clock.GetUtcNow() - from).TotalSeconds) : 0;

    public long Failures => Interlocked.Read(ref _failures);

    /// <summary>Begins the series. Until the folder was read, a backup counts as due.</summary>
    public void Show()
    {
        GC.KeepAlive(Meter);
        NoteNewest(newest: null, owedFrom: null);
        Shown[this] = true;
    }

    public void Forget() => Shown.TryRemove(this, out _);

    /// <summary>The cluster is new, and owes no backup.</summary>
    public void NoteNewCluster() => _look = new Look(null, null);

    /// <summary>Notes the newest good backup and the due time after it. Without one, a backup is due from the first such note.</summary>
    public void NoteNewest(StoredBackup? newest, DateTimeOffset? owedFrom) =>
        _look = new Look(newest, owedFrom ?? (_look.Newest is null ? _look.OwedFrom : null) ?? clock.GetUtcNow());

    public void NoteFailure() => Interlocked.Increment(ref _failures);

    private static Meter CreateMeter()
    {
        var meter = new Meter(GrainMeter.Name);
        meter.CreateObservableGauge(
            "csmr.backup.last_success",
            () => Measure(static gauges => gauges._look.Newest?.VerifiedAt.ToUnixTimeSeconds() ?? 0),
            "s",
            "When the newest good backup was complete, in seconds since 1970-01-01 UTC; 0 if none is known");
        meter.CreateObservableGauge(
            "csmr.backup.size", () => Measure(static gauges => gauges._look.Newest?.Bytes ?? 0), "By", "Size of the newest good backup");
        meter.CreateObservableGauge(
            "csmr.backup.overdue",
            () => Measure(static gauges => gauges.OverdueSeconds),
            "s",
            "Time since the first due time without a good backup; 0 if all have one, or if the cluster has no data yet");
        meter.CreateObservableCounter(
            "csmr.backup.failures",
            () => Measure(static gauges => gauges.Failures),
            "{try}",
            "Failed tries to list, make or delete backups");
        return meter;
    }

    private static IEnumerable<Measurement<long>> Measure(Func<BackupGauges, long> value) =>
        Shown.Keys.Select(gauges => gauges.Tag(value(gauges)));

    private Measurement<long> Tag(long value) => new(value, new KeyValuePair<string, object?>("silo", silo));

    private sealed record Look(StoredBackup? Newest, DateTimeOffset? OwedFrom);
}
