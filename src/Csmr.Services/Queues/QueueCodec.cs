using System.Buffers;
using Csmr.Machines;

namespace Csmr.Services.Queues;

/// <summary>
/// The snapshot of all queues: format, last number, number of queues, then for each queue, sorted by name: its jobs, sorted by
/// number, and its dead jobs, in the order of their deaths. Format 2 also contains the number of deleted dead jobs after the queue's name, and the length of each job's lease.
/// The results of completed jobs follow the dead jobs, in the same list. Format 3 is written if a queue has limits or settings.
/// It has them after the number of deleted dead jobs.
/// </summary>
/// <remarks>
/// A machine refuses the members of later versions, as their release does. But version 7 reads those of version 8: release 1.1.0
/// did so, and its logs may have keys that were moved during an upgrade.
/// </remarks>
internal static class QueueCodec
{
    private const byte Format = 1;
    private const byte FormatOfMore = 2;
    private const byte FormatOfLimits = 3;

    // The first byte of an item is a combination of these flags.
    private const byte DeadFlag = 1;
    private const byte DroppedFlag = 2;

    // The first byte of an item with the limits of a queue.
    private const byte LimitsItem = 4;

    private static readonly Value TraceMark = Value.OfJson("{}"u8.ToArray());

    public static void Write(QueueState state, IBufferWriter<byte> output)
    {
        var writer = new WireWriter();
        var hasLimits = state.Queues.Any(static pair => pair.Value.Limits is not null);
        writer.Byte(hasLimits ? FormatOfLimits : state.KeepsMore ? FormatOfMore : Format);
        writer.VarUInt((ulong)state.LastNumber);
        writer.VarUInt((ulong)state.Count);
        foreach (var (name, queue) in state.Queues)
        {
            writer.String(name.Text);
            if (state.KeepsMore)
            {
                writer.VarUInt((ulong)queue.Dropped);
            }

            if (hasLimits)
            {
                writer.Bool(queue.Limits is not null);
                queue.Limits?.Write(writer);
            }

            Write(queue.Count, queue.Jobs, state.KeepsMore, writer, output);
            Write(queue.DeadCount + queue.ResultCount, queue.Dead.Concat(queue.Results), state.KeepsMore, writer, output);
        }

        writer.MoveTo(output);
    }

    /// <summary>Reads a snapshot.</summary>
    /// <param name="reader">Has the bytes from <see cref="Write(QueueState, IBufferWriter{byte})"/>.</param>
    /// <param name="newQueue">Creates an empty queue.</param>
    /// <param name="version">The machine's version.</param>
    /// <exception cref="WireFormatException">The bytes are not a snapshot.</exception>
    public static QueueState Read(ref WireReader reader, Func<JobQueue> newQueue, int version)
    {
        var keepsMore = version >= Replay.QueuesCountDropped;
        var hasMore = keepsMore && reader.Peek() is FormatOfMore or FormatOfLimits;
        var format = hasMore ? reader.Peek()!.Value : Format;
        var ofJobs = hasMore ? version : MachineDefinition.FirstVersion;
        SnapshotFormat.Require(ref reader, format);
        var state = new QueueState(SnapshotFormat.NotNegative(ref reader), keepsMore);
        string? previous = null;
        for (var left = reader.Count(3); left > 0; left--)
        {
            var name = reader.String();
            SnapshotFormat.Require(previous is null || string.CompareOrdinal(previous, name) < 0, "the queues are not in order");
            var queue = newQueue();
            queue.Dropped = hasMore ? SnapshotFormat.NotNegative(ref reader) : 0;
            queue.Limits = format == FormatOfLimits && reader.Bool() ? QueueLimits.Read(ref reader, version) : null;
            Read(ref reader, state.LastNumber, queue, isDead: false, ofJobs, version);
            Read(ref reader, state.LastNumber, queue, isDead: true, ofJobs, version);
            SnapshotFormat.Require(!queue.IsEmpty, "a queue is empty");
            state.Add(name, queue);
            state.EndChange(name, queue);
            previous = name;
        }

        reader.End();
        return state;
    }

    /// <summary>
    /// Returns the items: the last number, then each job under its queue's name, for a range of names. The dead jobs come last. The first item of a queue contains the number of deleted dead jobs.
    /// </summary>
    public static IEnumerable<StateItem> Items(QueueState state, string from = "", string? to = null)
    {
        yield return new StateItem(null, StateItems.Counter(Format, state.LastNumber));
        var writer = new WireWriter();
        foreach (var (name, queue) in state.QueuesFrom(from).TakeWhile(pair => StateItems.IsBefore(pair.Key.Text, to)))
        {
            if (queue.Limits is { } limits)
            {
                writer.Clear();
                writer.Byte(LimitsItem);
                limits.Write(writer);
                yield return new StateItem(name.Text, writer.ToArray());
            }

            var dropped = state.KeepsMore ? queue.Dropped : 0;
            foreach (var (job, isDead) in queue.Jobs.Select(static job => (job, false)).Concat(queue.Dead.Concat(queue.Results).Select(static job => (job, true))))
            {
                writer.Clear();
                writer.Byte((byte)((isDead ? DeadFlag : 0) | (dropped > 0 ? DroppedFlag : 0)));
                if (dropped > 0)
                {
                    writer.VarUInt((ulong)dropped);
                    dropped = 0;
                }

                Write(job, state.KeepsMore, writer);
                yield return new StateItem(name.Text, writer.ToArray());
            }
        }
    }

    public static void Take(StateItem item, QueueState state, Func<JobQueue> newQueue, int version)
    {
        if (item.Key is null)
        {
            state.RaiseNumber(StateItems.ReadCounter(Format, item.Body));
            return;
        }

        if (state.Find(item.Key) is not { } queue)
        {
            state.Add(item.Key, queue = newQueue());
        }

        if (state.KeepsMore && item.Body.Span is [LimitsItem, ..])
        {
            var limits = new WireReader(item.Body[1..]);
            var read = QueueLimits.Read(ref limits, version);
            limits.End();
            SnapshotFormat.Require(queue.Limits is null, "a queue has limits twice");
            queue.Limits = read;
            state.EndChange(item.Key, queue);
            return;
        }

        var isFirst = state.KeepsMore && item.Body.Span is [>= DroppedFlag and <= (DroppedFlag | DeadFlag), ..];
        var reader = new WireReader(isFirst ? item.Body[1..] : item.Body);
        queue.Dropped += isFirst ? SnapshotFormat.Positive(ref reader) : 0;
        var isDead = isFirst ? (item.Body.Span[0] & DeadFlag) != 0 : reader.Bool();
        ReadJob(ref reader, state.LastNumber, queue, isDead, queue.Newest?.Number ?? 0, version, version);
        state.EndChange(item.Key, queue);
        reader.End();
    }

    /// <summary>
    /// Writes a job's body and id. Further members stand before the id: the trace follows a JSON value, the time is a number, and the
    /// others begin with a truth value. No id is one of these.
    /// </summary>
    public static void WriteContent(Job job, WireWriter writer)
    {
        writer.Bytes(job.Body);
        if (job.Trace is not null)
        {
            writer.Value(TraceMark);
            writer.String(job.Trace);
        }

        if (job.SinceMs > 0)
        {
            writer.Value(Value.Of(job.SinceMs));
        }

        if (job is not { IsDone: false, Priority: 0, OrderKey: null, Reason: null })
        {
            writer.Value(Value.Of(job.IsDone));
            writer.VarInt(job.Priority);
            writer.Value(Value.Of(job.OrderKey));
            writer.Value(Value.Of(job.Reason));
        }

        writer.Value(Value.Of(job.Id));
    }

    /// <summary>Reads the bytes from <see cref="WriteContent"/>.</summary>
    public static Job ReadContent(ref WireReader reader, long number, int version)
    {
        var hasMore = version >= Replay.QueuesCountDropped;
        var (body, next) = (reader.Bytes().ToArray(), reader.Value());
        string? trace = null;
        if (version >= Replay.KeepsTraces && next == TraceMark)
        {
            trace = reader.String();
            next = reader.Value();
        }

        var sinceMs = hasMore && next.Kind == ValueKind.Long ? Math.Max(next.AsLong(), 0) : 0;
        next = sinceMs > 0 ? reader.Value() : next;
        var job = hasMore && next.Kind == ValueKind.Bool
            ? new Job(number, body, null) { IsDone = next.AsBool(), Priority = reader.VarInt(), OrderKey = ToText(reader.Value()), Reason = ToText(reader.Value()), Id = ToText(reader.Value()) }
            : new Job(number, body, ToText(next));
        return sinceMs > 0 || trace is not null ? job with { SinceMs = sinceMs, Trace = trace } : job;
    }

    private static string? ToText(Value text)
    {
        SnapshotFormat.Require(text.Kind is ValueKind.Null or ValueKind.String, "the id of a job is no text");
        return text.IsNull ? null : text.AsString();
    }

    private static void Write(int count, IEnumerable<Job> jobs, bool withMore, WireWriter writer, IBufferWriter<byte> output)
    {
        writer.VarUInt((ulong)count);
        foreach (var job in jobs)
        {
            Write(job, withMore, writer);
            SnapshotFormat.FlushPiece(writer, output);
        }
    }

    private static void Write(Job job, bool withMore, WireWriter writer)
    {
        writer.VarUInt((ulong)job.Number);
        WriteContent(job, writer);
        writer.VarUInt((ulong)job.Attempts);
        writer.VarUInt((ulong)job.Token);
        writer.VarUInt((ulong)job.UntilMs);
        if (withMore)
        {
            writer.VarUInt((ulong)job.LeaseSeconds);
        }
    }

    private static void Read(ref WireReader reader, long lastNumber, JobQueue queue, bool isDead, int ofJobs, int version)
    {
        var previous = 0L;
        for (var left = reader.Count(6); left > 0; left--)
        {
            previous = ReadJob(ref reader, lastNumber, queue, isDead, previous, ofJobs, version);
        }
    }

    // The form of the job is that of the version ofJobs. The machine may have a later one.
    private static long ReadJob(ref WireReader reader, long lastNumber, JobQueue queue, bool isDead, long previous, int ofJobs, int version)
    {
        var number = SnapshotFormat.Positive(ref reader);
        SnapshotFormat.Require(number <= lastNumber && (isDead || number > previous), "the numbers of jobs are not in order");
        var job = ReadContent(ref reader, number, ofJobs) with
        {
            Attempts = SnapshotFormat.NotNegative(ref reader),
            Token = SnapshotFormat.NotNegative(ref reader),
            UntilMs = SnapshotFormat.NotNegative(ref reader),
            LeaseSeconds = ofJobs >= Replay.QueuesCountDropped ? SnapshotFormat.NotNegative(ref reader) : 0,
        };
        SnapshotFormat.Require(job.Token <= lastNumber && (job.Token == 0 || job.UntilMs > 0), "a job is held without an end");
        SnapshotFormat.Require(job.LeaseSeconds == 0 || job.Token > 0, "a job that nobody has is leased");
        SnapshotFormat.Require(!isDead || job.IsDone || (job.Token == 0 && job.UntilMs == 0), "a dead job is held");
        SnapshotFormat.Require(job.Id is null || queue.FindById(job.Id) is null, "two jobs have one id");
        if (job.IsDone)
        {
            SnapshotFormat.Require(isDead && queue.Find(number) is null && queue.FindResult(number) is null, "a job is completed, and is there again");
            queue.MakeRoomForResult(version);
            queue.AddResult(job);
        }
        else if (isDead)
        {
            SnapshotFormat.Require(queue.FindDead(number) is null, "a dead job is there twice");
            queue.AddDead(job);
            queue.DropDead(version);
        }
        else
        {
            queue.Add(job);
        }

        return number;
    }
}
