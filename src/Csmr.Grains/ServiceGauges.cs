using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Csmr.Machines;
using Csmr.Replication.Messages;

namespace Csmr.Grains;

/// <summary>What the figures of a group count.</summary>
internal enum Measured
{
    Jobs,
    Schedules,
    Messages,
    Workflows,
}

/// <summary>
/// The figures of the queues, schedules and outboxes whose groups this process leads. They have no label for a queue, because clients
/// can make any number of queues.
/// </summary>
internal static class ServiceGauges
{
    private static readonly Meter Meter = new(GrainMeter.Name);
    private static readonly ConcurrentDictionary<(string Silo, string Group), (Measured Kind, QueueFigures All)> Totals = new();
    private static readonly ConcurrentDictionary<(string Silo, string Group), (Measured Kind, ServiceBacklog[] All)> Backlogs = new();

    static ServiceGauges()
    {
        Gauge("csmr.queue.jobs", "{job}", "Jobs that are ready, delayed or taken", Measured.Jobs, static all => all.Count);
        Gauge("csmr.queue.dead_jobs", "{job}", "Dead jobs", Measured.Jobs, static all => all.Failed);
        Gauge("csmr.queue.oldest_job_age", "s", "For how long the oldest job has been due", Measured.Jobs, GetSeconds);
        Gauge("csmr.schedule.lateness", "s", "For how long the oldest run has been due", Measured.Schedules, GetSeconds);
        Gauge("csmr.schedule.problems", "{schedule}", "Schedules without a next time", Measured.Schedules, static all => all.Failed);
        OutboxGauge("csmr.outbox.messages", "{message}", "Messages of entities and workflows that wait", static all => all.Count);
        OutboxGauge("csmr.outbox.dead_messages", "{message}", "Dead messages", static all => all.Failed);
        OutboxGauge("csmr.outbox.oldest_message_age", "s", "For how long the oldest message has waited", GetSeconds);
        EntityGauge("csmr.entity.failing_later_calls", "{call}", "Later calls of entities that have failed, and wait for a retry",
            static one => one.FailingCalls);
        EntityGauge("csmr.entity.unmigrated", "{entity}", "Entities that have not passed the last migration of their class",
            static one => one.Unmigrated);
        EntityGauge("csmr.entity.failed_migrations", "{entity}", "Entities for which a migration has failed",
            static one => one.FailedMigrations);

        static long GetSeconds(QueueFigures all) => all.WaitMs / 1000;
    }

    /// <summary>Notes the figures of all queues of a group.</summary>
    public static void Note(string silo, string group, Measured kind, QueueFigures total) => Totals[(silo, group)] = (kind, total);

    /// <summary>Notes the figures of the services of a group with entities or workflows.</summary>
    public static void Note(string silo, string group, Measured kind, ServiceBacklog[] services) =>
        Backlogs[(silo, group)] = (kind, services);

    public static void Forget(string silo, string group)
    {
        Totals.TryRemove((silo, group), out _);
        Backlogs.TryRemove((silo, group), out _);
    }

    private static void OutboxGauge(string name, string unit, string description, Func<QueueFigures, long> value) =>
        Meter.CreateObservableGauge(name, () => MeasureServices(one => value(one.Messages), withWorkflows: true), unit, description);

    private static void EntityGauge(string name, string unit, string description, Func<ServiceBacklog, long> value) =>
        Meter.CreateObservableGauge(name, () => MeasureServices(value, withWorkflows: false), unit, description);

    private static IEnumerable<Measurement<long>> MeasureServices(Func<ServiceBacklog, long> value, bool withWorkflows) =>
        from noted in Backlogs
        where withWorkflows || noted.Value.Kind != Measured.Workflows
        from one in noted.Value.All
        select new Measurement<long>(value(one), new("silo", noted.Key.Silo), new("group", noted.Key.Group), new("service", one.Service));

    private static Measurement<long> ToMeasurement(long value, (string Silo, string Group) of) =>
        new(value, new("silo", of.Silo), new KeyValuePair<string, object?>("group", of.Group));

    private static void Gauge(string name, string unit, string description, Measured kind, Func<QueueFigures, long> value) =>
        Meter.CreateObservableGauge(
            name,
            () => Totals.Where(total => total.Value.Kind == kind).Select(total => ToMeasurement(value(total.Value.All), total.Key)),
            unit,
            description);
}
