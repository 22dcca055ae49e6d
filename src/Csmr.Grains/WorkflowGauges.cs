using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Csmr.Grains.Routing;

namespace Csmr.Grains;

/// <summary>The figures of the groups with workflows that this process leads. No label has a name, because clients choose names.</summary>
internal static class WorkflowGauges
{
    private static readonly Meter Meter = new(GrainMeter.Name);
    private static readonly ConcurrentDictionary<(string Silo, string Group), Look> Looks = new();

    static WorkflowGauges()
    {
        Meter.CreateObservableGauge("csmr.workflow.instances", MeasureInstances, "{instance}", "Instances of workflows");
        Gauge("csmr.workflow.ready_work", "{item}", "Steps of workflows that wait for a worker", static look => look.ReadyCount);
        Gauge("csmr.workflow.oldest_work_age", "s", "For how long the oldest step has waited for a worker", static look => look.Seconds);
        Gauge("csmr.workflow.stuck_work", "{item}", "Steps of workflows that workers take, and do not finish", static look => look.Stuck);
    }

    // WF8: a take does not reset the age of stuck work.
    public static void Note(string silo, string group, WorkflowCounts counts, long nowMs)
    {
        var since = counts.Ready.Select(static one => one.SinceMs).Concat(counts.Stuck?.Oldest.Select(static one => one.SinceMs) ?? []);
        var seconds = (nowMs - since.Append(nowMs).Min()) / 1000;
        Looks[(silo, group)] = new Look(counts.Statuses, counts.Ready.Sum(static one => one.Count), seconds, counts.Stuck?.Count ?? 0);
    }

    public static void Forget(string silo, string group) => Looks.TryRemove((silo, group), out _);

    private static IEnumerable<Measurement<long>> MeasureInstances() =>
        from look in Looks
        from status in look.Value.Statuses
        select new Measurement<long>(status.Value, [.. Tag(look.Key), new("status", status.Key)]);

    private static void Gauge(string name, string unit, string description, Func<Look, long> value) => Meter.CreateObservableGauge(
        name, () => Looks.Select(look => new Measurement<long>(value(look.Value), Tag(look.Key))), unit, description);

    private static KeyValuePair<string, object?>[] Tag((string Silo, string Group) key) => [new("silo", key.Silo), new("group", key.Group)];

    private sealed record Look(IReadOnlyDictionary<string, long> Statuses, long ReadyCount, long Seconds, long Stuck);
}
