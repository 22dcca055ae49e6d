namespace Csmr.Services.Queues;

/// <summary>A job before an update.</summary>
/// <param name="Number">Its number.</param>
/// <param name="Job">The job; null if it was not in the queue.</param>
/// <param name="DeadBefore">The number of stored jobs that died before it; null if it was not dead.</param>
internal readonly record struct FormerJob(long Number, Job? Job, int? DeadBefore);

/// <summary>
/// Encodes the data for rolling back an update of a queue: the queue's name, its number of deleted dead jobs, and the changed jobs, the dead ones last. For a job that is still in the
/// queue, the content is omitted unless it was dead, because many leases and delays can end at once. If the queue had limits, they come
/// last.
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
    /// <param name="name">The queue's name.</param>
    /// <param name="before">The queue before; null if it was empty.</param>
    /// <param name="after">The queue after the update, with the numbers of the changed jobs.</param>
    /// <returns>The bytes.</returns>
    public static byte[] Write(string name, JobQueue? before, JobQueue after)
    {
        var writer = new WireWriter();
        writer.String(name);
        writer.VarUInt((ulong)(before?.Dropped ?? 0));
        writer.VarUInt((uint)after.Changed!.Count);
        foreach (var (number, job, deadBefore) in Formers(before, after.Changed))
        {
            writer.VarUInt((ulong)number);
            writer.Byte((byte)(job is null ? Standing.Absent : deadBefore is null ? Standing.Alive : Standing.Dead));
            if (deadBefore is not null)
            {
                writer.VarUInt((uint)deadBefore.Value);
            }

            if (job is not null)
            {
                Write(job, isWhole: job.Reason is not null || after.Find(number)?.SinceMs != job.SinceMs, writer);
            }
        }

        before?.Limits?.Write(writer);
        return writer.ToArray();
    }

    /// <summary>Rolls the update back.</summary>
    /// <param name="reader">The reader, after the name.</param>
    /// <param name="queue">The queue after the update.</param>
    public static void PutBack(ref WireReader reader, JobQueue queue)
    {
        var dropped = reader.Number();
        var formers = new FormerJob[reader.Count(2)];
        for (var i = 0; i < formers.Length; i++)
        {
            var (number, standing) = (reader.Number(), (Standing)reader.Byte());
            int? deadBefore = standing == Standing.Dead ? (int)reader.Number() : null;
            formers[i] = new FormerJob(number, standing == Standing.Absent ? null : ReadJob(ref reader, number, queue), deadBefore);
        }

        queue.Limits = reader.Remaining > 0 ? QueueLimits.Read(ref reader, Levels.Newest) : null;
        reader.End();
        queue.PutBack(formers);
        queue.Dropped = dropped;
    }

    private static IEnumerable<FormerJob> Formers(JobQueue? before, HashSet<long> changed)
    {
        foreach (var number in changed.Where(number => before?.FindDead(number) is null).Order())
        {
            yield return new FormerJob(number, before?.Find(number) ?? before?.FindResult(number), null);
        }

        if (before is null || !changed.Any(number => before.FindDead(number) is not null))
        {
            yield break;
        }

        foreach (var (deadBefore, job) in before.Dead.Index().Where(dead => changed.Contains(dead.Item.Number)))
        {
            yield return new FormerJob(job.Number, job, deadBefore);
        }
    }

    private static void Write(Job job, bool isWhole, WireWriter writer)
    {
        writer.Bool(isWhole);
        if (isWhole)
        {
            QueueCodec.WriteContent(job, writer);
        }

        writer.VarUInt((ulong)job.Attempts);
        writer.VarUInt((ulong)job.Token);
        writer.VarUInt((ulong)job.UntilMs);
        writer.VarUInt((ulong)job.LeaseSeconds);
    }

    private static Job ReadJob(ref WireReader reader, long number, JobQueue queue)
    {
        var job = reader.Bool()
            ? QueueCodec.ReadContent(ref reader, number, Levels.Newest)
            : (queue.Find(number) ?? throw new InvalidOperationException($"job {number} is not in the queue any more")) with { Reason = null };
        return job with { Attempts = reader.Number(), Token = reader.Number(), UntilMs = reader.Number(), LeaseSeconds = reader.Number() };
    }
}
