using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Csmr.Grains.Routing;
using Csmr.Machines;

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
    private static readonly ConcurrentDictionary<(string Silo, string Group), long> FailingCalls = new();
    private static readonly ConcurrentDictionary<(string Silo, string Group), MigrationStatus?> Migrations = new();

    static ServiceGauges()
    {
        Gauge("csmr.queue.jobs", "{job}", "Jobs that are ready, delayed or taken", Measured.Jobs, static all => all.Count);
        Gauge("csmr.queue.dead_jobs", "{job}", "Dead jobs", Measured.Jobs, static all => all.Failed);
        Gauge("csmr.queue.oldest_job_age", "s", "For how long the oldest job has been due", Measured.Jobs, GetSeconds);
        Gauge("csmr.schedule.lateness", "s", "For how long the oldest run has been due", Measured.Schedules, GetSeconds);
        Gauge("csmr.schedule.problems", "{schedule}", "Schedules without a next time", Measured.Schedules, static all => all.Failed);
        Gauge("csmr.outbox.messages", "{message}", "Messages of entities and workflows that wait", Measured.Messages, static all => all.Count);
        Gauge("csmr.outbox.dead_messages", "{message}", "Dead messages", Measured.Messages, static all => all.Failed);
        Gauge("csmr.outbox.oldest_message_age", "s", "For how long the oldest message has waited", Measured.Messages, GetSeconds);
        Meter.CreateObservableGauge(
            "csmr.entity.failing_later_calls",
            static () => FailingCalls.Select(static one => ToMeasurement(one.Value, one.Key)),
            "{call}",
            "Later calls of entities that have failed, and wait for a retry");
        Meter.CreateObservableGauge(
            "csmr.entity.unmigrated",
            static () => Migrations.Select(static one => ToMeasurement(one.Value?.Left ?? 0, one.Key)),
            "{entity}",
            "Entities that have not passed the last migration of their class");
        Meter.CreateObservableGauge(
            "csmr.entity.failed_migrations",
            static () => Migrations.Select(static one => ToMeasurement(one.Value?.Failed ?? 0, one.Key)),
            "{entity}",
            "Entities for which a migration has failed");

        static long GetSeconds(QueueFigures all) => all.WaitMs / 1000;
    }

    /// <summary>Notes the figures of all queues of a group.</summary>
    public static void Note(string silo, string group, Measured kind, IEnumerable<QueueFigures> queues) =>
        Totals[(silo, group)] = (kind, queues.Aggregate(default(QueueFigures), static (all, one) =>
            new(all.Count + one.Count, all.Failed + one.Failed, Math.Max(all.WaitMs, one.WaitMs))));

    public static void NoteFailingCalls(string silo, string group, long count) => FailingCalls[(silo, group)] = count;

    public static void NoteMigration(string silo, string group, MigrationStatus? migration) => Migrations[(silo, group)] = migration;

    public static void Forget(string silo, string group)
    {
        Migrations.TryRemove((silo, group), out _);
        Totals.TryRemove((silo, group), out _);
        FailingCalls.TryRemove((silo, group), out _);
    }

    private static Measurement<long> ToMeasurement(long value, (string Silo, string Group) of) =>
        new(value, new("silo", of.Silo), new KeyValuePair<string, object?>("group", of.Group));

    private static void Gauge(string name, string unit, string description, Measured kind, Func<QueueFigures, long> value) =>
        Meter.CreateObservableGauge(
            name,
            () => Totals.Where(total => total.Value.Kind == kind).Select(total => ToMeasurement(value(total.Value.All), total.Key)),
            unit,
            description);
}
