using System.Diagnostics.Metrics;
using Csmr.Client;

namespace Csmr.Grains;

/// <summary>
/// Counters and measurements; <c>docs/operate/metrics.md</c> explains each. Orleans' own error logs about unreachable silos are muted, and these counters take their place.
/// </summary>
public static class GrainMeter
{
    /// <summary>The name of the meter.</summary>
    public const string Name = "Csmr";

    // The bounds of the buckets of durations: a call takes parts of a millisecond, and seconds without a leader.
    private static readonly double[] Seconds = [0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30];

    private static readonly Meter Meter = new(Name);
    private static readonly string[] Outcomes = [.. Enum.GetValues<CallStatus>().Select(static status => status.ToString())];

    private static readonly Histogram<double> OperationDuration = Meter.CreateHistogram(
        "csmr.operation.duration", "s", "Time from a call's arrival at the gateway to its answer", advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = Seconds });

    private static readonly Histogram<double> BatchDuration = Meter.CreateHistogram(
        "csmr.group.batch.duration", "s", "Time from a batch's arrival at the leader to its answers: agreement and execution", advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = Seconds });

    private static readonly StandingCounter NotServed =
        new(Meter, "csmr.operation.not_served", "{call}", "Calls that ended as Unavailable, OutcomeUnknown or Fault", "operation", "outcome");

    // The other statuses say something about the caller.
    private static readonly CallStatus[] Failures = [CallStatus.Unavailable, CallStatus.OutcomeUnknown, CallStatus.Fault];

    internal static StandingCounter PeerMessages { get; } =
        new(Meter, "csmr.peer.messages", "{message}", "Messages that this process has sent to other servers, and their answers");

    /// <summary>Messages between replicas that were dropped because the receiver's silo was not there.</summary>
    internal static StandingCounter MessagesDropped { get; } =
        new(Meter, "csmr.peer.messages_dropped", "{message}", "Messages between replicas that were dropped because the receiver was not there");

    /// <summary>Messages from other replicas that could not be read.</summary>
    internal static StandingCounter MessagesMalformed { get; } =
        new(Meter, "csmr.peer.messages_malformed", "{message}", "Messages between replicas that could not be read");

    /// <summary>Tries of a batch at a group's leader that failed.</summary>
    internal static StandingCounter TriesFailed { get; } =
        new(Meter, "csmr.group.tries_failed", "{try}", "Batches that got no answer from their leader, and are sent again");

    /// <summary>Leaderships that a replica of this process has begun.</summary>
    internal static StandingCounter LeaderChanges { get; } =
        new(Meter, "csmr.group.leader_changes", "{change}", "Times that a replica of this process became the leader", "group");

    /// <summary>Entries that leaders have read from the journal for replicas that lag.</summary>
    internal static StandingCounter EntriesFromJournal { get; } =
        new(Meter, "csmr.journal.read_entries", "{entry}", "Log entries that leaders have read from the journal for replicas that lag");

    /// <summary>Rounds of a <see cref="BackgroundLoop"/> that have thrown.</summary>
    internal static StandingCounter LoopFailures { get; } =
        new(Meter, "csmr.loop.failures", "{round}", "Rounds of a background loop that have failed", "loop");

    /// <summary>Callers may use an operation: its series begins at 0.</summary>
    internal static void ExpectCalls(string operation) => Array.ForEach(Failures, failure => NotServed.Expect(operation, Outcomes[(int)failure]));

    internal static void NoteCall(string operation, CallStatus status, TimeSpan duration)
    {
        var hasFailed = Array.IndexOf(Failures, status) >= 0;
        if (hasFailed)
        {
            NotServed.Add(operation, Outcomes[(int)status]);
        }

        CallHistory.OfProcess.Note(hasFailed, duration);
        if (OperationDuration.Enabled)
        {
            OperationDuration.Record(duration.TotalSeconds, new("operation", operation), new("outcome", Outcomes[(int)status]));
        }
    }

    /// <summary>A batch is answered by the leader.</summary>
    internal static void NoteBatch(string group, TimeSpan duration) =>
        BatchDuration.Record(duration.TotalSeconds, new KeyValuePair<string, object?>("group", group));
}
