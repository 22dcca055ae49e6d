using Csmr.Machines;
using Csmr.Services.Queues;

namespace Csmr.Services.OlderForms;

/// <summary>A job with its content, or a result, as older snapshots, items and images have them.</summary>
/// <param name="IsDone">Whether it is a <see cref="JobResult"/>.</param>
internal sealed record OlderJob(Job Job, JobContent Content, bool IsDone = false)
{
    private static readonly Value TraceMark = Value.OfJson("{}"u8.ToArray());

    public static OlderJob Of(JobQueue queue, Job job) => new(job, queue.GetContent(job));

    public static OlderJob Of(JobResult done) => new(done.Job, done.Content, IsDone: true);

    /// <summary>Reads the bytes from <see cref="WriteContent"/>.</summary>
    public static OlderJob ReadContent(ref WireReader reader, long number, int version)
    {
        var hasMore = version >= Replay.QueuesCountDropped;
        var body = reader.Bytes().ToArray();
        var next = reader.Value();
        string? trace = null;
        if (version >= Replay.KeepsTraces && next == TraceMark)
        {
            trace = reader.String();
            next = reader.Value();
        }

        var job = new Job(number) { SinceMs = hasMore && next.Kind == ValueKind.Long ? Math.Max(next.AsLong(), 0) : 0 };
        next = job.SinceMs > 0 ? reader.Value() : next;
        if (!hasMore || next.Kind != ValueKind.Bool)
        {
            return new OlderJob(job, new JobContent(SnapshotFormat.ToText(next), trace, body));
        }

        job = job with
        {
            Priority = reader.VarInt(),
            OrderKey = SnapshotFormat.TextOrNull(ref reader),
            Reason = SnapshotFormat.TextOrNull(ref reader),
        };
        return new OlderJob(job, new JobContent(SnapshotFormat.TextOrNull(ref reader), trace, body), IsDone: next.AsBool());
    }

    /// <summary>
    /// Writes the body and the id. Further members stand before the id: the trace follows a JSON value, the time is a number, and the
    /// others begin with a truth value. No id is one of these.
    /// </summary>
    public void WriteContent(WireWriter writer)
    {
        writer.Bytes(Content.Body);
        if (Content.Trace is not null)
        {
            writer.Value(TraceMark);
            writer.String(Content.Trace);
        }

        if (Job.SinceMs > 0)
        {
            writer.Value(Value.Of(Job.SinceMs));
        }

        if (IsDone || Job is not { Priority: 0, OrderKey: null, Reason: null })
        {
            writer.Value(Value.Of(IsDone));
            writer.VarInt(Job.Priority);
            writer.Value(Value.Of(Job.OrderKey));
            writer.Value(Value.Of(Job.Reason));
        }

        writer.Value(Value.Of(Content.Id));
    }

    /// <summary>Reads the bytes from <see cref="WriteAttempt"/>.</summary>
    public OlderJob ReadAttempt(ref WireReader reader, bool withLease) => this with
    {
        Job = Job with
        {
            Attempts = SnapshotFormat.NotNegative(ref reader),
            Token = SnapshotFormat.NotNegative(ref reader),
            UntilMs = SnapshotFormat.NotNegative(ref reader),
            LeaseSeconds = withLease ? SnapshotFormat.NotNegative(ref reader) : 0,
        },
    };

    public void WriteAttempt(WireWriter writer, bool withLease)
    {
        writer.VarUInt((ulong)Job.Attempts);
        writer.VarUInt((ulong)Job.Token);
        writer.VarUInt((ulong)Job.UntilMs);
        if (withLease)
        {
            writer.VarUInt((ulong)Job.LeaseSeconds);
        }
    }

    public void AddTo(JobQueue queue)
    {
        if (IsDone)
        {
            queue.AddResult(new JobResult(Job, Content));
        }
        else
        {
            queue.Add(Job, Content);
        }
    }
}
