using System.Buffers;
using Csmr.Machines;
using Csmr.Services.Queues;

namespace Csmr.Services.OlderForms;

/// <summary>
/// The older snapshot of all queues: format, last number, number of queues, then for each queue, sorted by name: its jobs, sorted by
/// number, and its dead jobs, in the order of their deaths. Format 2 also contains the number of deleted dead jobs after the queue's
/// name, and the length of each job's lease.
/// The results of completed jobs follow the dead jobs, in the same list. Format 3 is written if a queue has limits or settings.
/// It has them after the number of deleted dead jobs.
/// </summary>
/// <remarks>
/// A machine refuses the members of later versions, as their release does. But version 7 reads those of version 8: release 1.1.0
/// did so, and its logs may have keys that were moved during an upgrade. A refusal is kept as an answer, so its text must stay too.
/// </remarks>
internal sealed class QueueCodec(QueueState state, QueueSettings defaults)
{
    private const byte Format = 1;
    private const byte FormatOfMore = 2;
    private const byte FormatOfLimits = 3;

    // The first byte of an item is a combination of these flags.
    private const byte DeadFlag = 1;
    private const byte DroppedFlag = 2;

    // The first byte of an item with the limits of a queue.
    private const byte LimitsItem = 4;

    private bool KeepsMore => state.Level >= Replay.QueuesCountDropped;

    public void Write(IBufferWriter<byte> output)
    {
        var writer = new WireWriter();
        var queues = state.ListNames().Select(Open);
        var hasLimits = queues.Any(static queue => queue.Limits is not null);
        writer.Byte(hasLimits ? FormatOfLimits : KeepsMore ? FormatOfMore : Format);
        writer.VarUInt((ulong)state.LastNumber);
        writer.VarUInt((ulong)state.ListNames().Count());
        foreach (var queue in queues)
        {
            writer.String(queue.Name);
            if (KeepsMore)
            {
                writer.VarUInt((ulong)queue.Dropped);
            }

            if (hasLimits)
            {
                writer.Bool(queue.Limits is not null);
                queue.Limits?.Write(writer);
            }

            Write(queue.Count, ListAlive(queue), writer, output);
            Write(queue.DeadCount + queue.ResultCount, ListEnded(queue), writer, output);
        }

        writer.MoveTo(output);
    }

    /// <summary>Reads a snapshot into an empty state.</summary>
    /// <exception cref="WireFormatException">The bytes are not a snapshot.</exception>
    public void Read(ref WireReader reader)
    {
        var hasMore = KeepsMore && reader.Peek() is FormatOfMore or FormatOfLimits;
        var format = hasMore ? reader.Peek()!.Value : Format;
        var ofJobs = hasMore ? state.Level : MachineDefinition.FirstVersion;
        SnapshotFormat.Require(ref reader, format);
        state.RaiseNumber(SnapshotFormat.NotNegative(ref reader));
        string? previous = null;
        for (var left = reader.Count(3); left > 0; left--)
        {
            var queue = Open(reader.String());
            SnapshotFormat.Require(previous is null || string.CompareOrdinal(previous, queue.Name) < 0, "the queues are not in order");
            queue.Dropped = hasMore ? SnapshotFormat.NotNegative(ref reader) : 0;
            queue.Limits = format == FormatOfLimits && reader.Bool() ? QueueLimits.Read(ref reader, state.Level) : null;
            ReadJobs(ref reader, queue, isEnded: false, ofJobs);
            ReadJobs(ref reader, queue, isEnded: true, ofJobs);
            SnapshotFormat.Require(!queue.IsEmpty, "a queue is empty");
            queue.EndChange();
            previous = queue.Name;
        }

        reader.End();
    }

    /// <summary>
    /// Lists the last number, then each job under its queue's name, for a range of names. The dead jobs come last. The first job of a queue
    /// brings the number of deleted dead jobs.
    /// </summary>
    public IEnumerable<StateItem> ListItems(string from, string? to)
    {
        yield return new StateItem(null, StateItems.Counter(Format, state.LastNumber));
        var writer = new WireWriter();
        foreach (var queue in state.ListNames(from).TakeWhile(name => StateItems.IsBefore(name, to)).Select(Open))
        {
            if (queue.Limits is { } limits)
            {
                writer.Clear();
                writer.Byte(LimitsItem);
                limits.Write(writer);
                yield return new StateItem(queue.Name, writer.ToArray());
            }

            var dropped = KeepsMore ? queue.Dropped : 0;
            foreach (var job in ListAlive(queue).Concat(ListEnded(queue)))
            {
                writer.Clear();
                writer.Byte((byte)((job.IsDone || job.Job.Death > 0 ? DeadFlag : 0) | (dropped > 0 ? DroppedFlag : 0)));
                if (dropped > 0)
                {
                    writer.VarUInt((ulong)dropped);
                    dropped = 0;
                }

                Write(job, writer);
                yield return new StateItem(queue.Name, writer.ToArray());
            }
        }
    }

    public void Take(StateItem item)
    {
        if (item.Key is null)
        {
            state.RaiseNumber(StateItems.ReadCounter(Format, item.Body));
            return;
        }

        var queue = Open(item.Key);
        var reader = new WireReader(item.Body);
        if (KeepsMore && reader.Peek() is LimitsItem)
        {
            reader.Byte();
            var limits = QueueLimits.Read(ref reader, state.Level);
            reader.End();
            SnapshotFormat.Require(queue.Limits is null, "a queue has limits twice");
            queue.Limits = limits;
        }
        else
        {
            var isFirst = KeepsMore && reader.Peek() is DroppedFlag or (DroppedFlag | DeadFlag);
            var isEnded = isFirst ? (reader.Byte() & DeadFlag) != 0 : reader.Bool();
            queue.Dropped += isFirst ? SnapshotFormat.Positive(ref reader) : 0;
            ReadJob(ref reader, queue, isEnded, previous: isEnded ? 0 : queue.NewestNumber, state.Level);
        }

        queue.EndChange();
        reader.End();
    }

    private static IEnumerable<OlderJob> ListAlive(JobQueue queue) => queue.Jobs.Select(job => OlderJob.Of(queue, job));

    private static IEnumerable<OlderJob> ListEnded(JobQueue queue) =>
        queue.Dead.Select(job => OlderJob.Of(queue, job)).Concat(queue.Results.Select(OlderJob.Of));

    private JobQueue Open(string name) => new(state, name, defaults);

    private void Write(long count, IEnumerable<OlderJob> jobs, WireWriter writer, IBufferWriter<byte> output)
    {
        writer.VarUInt((ulong)count);
        foreach (var job in jobs)
        {
            Write(job, writer);
            SnapshotFormat.FlushPiece(writer, output);
        }
    }

    private void Write(OlderJob job, WireWriter writer)
    {
        writer.VarUInt((ulong)job.Job.Number);
        job.WriteContent(writer);
        job.WriteAttempt(writer, withLease: KeepsMore);
    }

    private void ReadJobs(ref WireReader reader, JobQueue queue, bool isEnded, int ofJobs)
    {
        var previous = 0L;
        for (var left = reader.Count(6); left > 0; left--)
        {
            previous = ReadJob(ref reader, queue, isEnded, previous, ofJobs);
        }
    }

    // The form of the job is that of the version ofJobs. The machine may have a later one.
    private long ReadJob(ref WireReader reader, JobQueue queue, bool isEnded, long previous, int ofJobs)
    {
        var number = SnapshotFormat.Positive(ref reader);
        SnapshotFormat.Require(number <= state.LastNumber && (isEnded || number > previous), "the numbers of jobs are not in order");
        var read = OlderJob.ReadContent(ref reader, number, ofJobs).ReadAttempt(ref reader, ofJobs >= Replay.QueuesCountDropped);
        var isDead = isEnded && !read.IsDone;
        var job = state.Check(read.Job with { Death = isDead ? 1 : 0 }, isDead);
        SnapshotFormat.Require(read.Content.Id is not { } id || queue.FindById(id) is null, "two jobs have one id");
        if (read.IsDone)
        {
            var isNew = queue.Find(number) is null && queue.FindResult(number) is null;
            SnapshotFormat.Require(isEnded && isNew, "a job is completed, and is there again");
            queue.MakeRoomForResult();
        }
        else
        {
            SnapshotFormat.Require(!isDead || queue.FindDead(number) is null, "a dead job is there twice");
            SnapshotFormat.Require(queue.Find(number) is null, "a job is dead and alive");
        }

        (read with { Job = job }).AddTo(queue);
        if (isDead)
        {
            queue.DropDead();
        }

        return number;
    }
}
