using Csmr.Machines.RowMachines;
using Csmr.Services.Queues;

namespace Csmr.Services.OlderForms;

/// <summary>
/// The older image of an update of a queue: the queue's name, its number of deleted dead jobs, and the changed jobs, the dead ones last.
/// A dead job has the number of those that died before it. The content of a job that is still in the queue is left out, unless it was
/// dead. If the queue had limits, they come last.
/// </summary>
internal static class QueueImage
{
    private enum Standing : byte
    {
        Absent = 0,
        Alive = 1,
        Dead = 2,
    }

    /// <summary>Compares a queue before and after an update.</summary>
    /// <param name="places">The places of the rows that the update has set.</param>
    public static byte[] Write(JobQueue before, JobQueue after, IEnumerable<SortKeyReader> places)
    {
        var changed = places.Select(FindNumber).OfType<long>().ToHashSet();
        var writer = new WireWriter();
        writer.String(before.Name);
        writer.VarUInt((ulong)before.Dropped);
        writer.VarUInt((uint)changed.Count);
        foreach (var (number, former, deadBefore) in ListFormers(before, changed))
        {
            writer.VarUInt((ulong)number);
            writer.Byte((byte)(former is null ? Standing.Absent : deadBefore is null ? Standing.Alive : Standing.Dead));
            if (deadBefore is not null)
            {
                writer.VarUInt((uint)deadBefore.Value);
            }

            if (former is not null)
            {
                Write(former, isWhole: former.Job.Reason is not null || after.Find(number)?.SinceMs != former.Job.SinceMs, writer);
            }
        }

        before.Limits?.Write(writer);
        return writer.ToArray();
    }

    /// <summary>Rolls the update back.</summary>
    /// <param name="reader">The reader, after the name.</param>
    /// <param name="queue">The queue after the update.</param>
    public static void PutBack(ref WireReader reader, JobQueue queue)
    {
        queue.Dropped = reader.Number();
        var formers = new FormerJob[reader.Count(2)];
        for (var i = 0; i < formers.Length; i++)
        {
            var number = reader.Number();
            var standing = (Standing)reader.Byte();
            int? deadBefore = standing == Standing.Dead ? (int)reader.Number() : null;
            formers[i] = new FormerJob(number, standing == Standing.Absent ? null : ReadJob(ref reader, number, queue), deadBefore);
        }

        queue.Limits = reader.Remaining > 0 ? QueueLimits.Read(ref reader, Levels.Newest) : null;
        reader.End();
        Array.ForEach(formers, former => Remove(former.Number, queue));
        foreach (var (_, former, _) in formers.Where(static former => former.DeadBefore is null))
        {
            former?.AddTo(queue);
        }

        PutBackDead(Array.FindAll(formers, static former => former.DeadBefore is not null), queue);
        queue.EndChange();
    }

    private static long? FindNumber(SortKeyReader place) =>
        (QueueRow)place.Byte() is QueueRow.Head or QueueRow.Turn ? null : place.Number();

    private static IEnumerable<FormerJob> ListFormers(JobQueue before, HashSet<long> changed)
    {
        foreach (var number in changed.Where(number => before.FindDead(number) is null).Order())
        {
            var former = before.Find(number) is { } job ? OlderJob.Of(before, job)
                : before.FindResult(number) is { } done ? OlderJob.Of(done)
                : null;
            yield return new FormerJob(number, former, DeadBefore: null);
        }

        if (!changed.Any(number => before.FindDead(number) is not null))
        {
            yield break;
        }

        foreach (var (deadBefore, job) in before.Dead.Index().Where(dead => changed.Contains(dead.Item.Number)))
        {
            yield return new FormerJob(job.Number, OlderJob.Of(before, job), deadBefore);
        }
    }

    private static void Write(OlderJob job, bool isWhole, WireWriter writer)
    {
        writer.Bool(isWhole);
        if (isWhole)
        {
            job.WriteContent(writer);
        }

        job.WriteAttempt(writer, withLease: true);
    }

    private static OlderJob ReadJob(ref WireReader reader, long number, JobQueue queue)
    {
        if (reader.Bool())
        {
            return OlderJob.ReadContent(ref reader, number, Levels.Newest).ReadAttempt(ref reader, withLease: true);
        }

        var present = queue.Find(number) ?? throw new InvalidOperationException($"job {number} is not in the queue any more");
        return OlderJob.Of(queue, present with { Death = 0, Reason = null }).ReadAttempt(ref reader, withLease: true);
    }

    private static void Remove(long number, JobQueue queue)
    {
        if (queue.Find(number) is { } job)
        {
            queue.Remove(job);
        }
        else
        {
            queue.DropResult(number);
        }
    }

    private static void PutBackDead(FormerJob[] formers, JobQueue queue)
    {
        if (formers.Length == 0)
        {
            return;
        }

        var dead = queue.Dead.ToList();
        foreach (var (_, former, deadBefore) in formers)
        {
            queue.Add(former!.Job with { Death = 1 }, former.Content);
            dead.Insert(deadBefore!.Value, former.Job);
        }

        queue.ReplaceDead(dead);
    }

    /// <summary>A job before an update.</summary>
    /// <param name="Job">Null if it was not in the queue.</param>
    /// <param name="DeadBefore">The number of stored jobs that died before it; null if it was not dead.</param>
    private readonly record struct FormerJob(long Number, OlderJob? Job, int? DeadBefore);
}
