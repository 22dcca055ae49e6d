using Csmr.Machines;

namespace Csmr.Services.Queues;

/// <summary>Finds the figures of a queue for the metrics and the status. No answer depends on them.</summary>
internal sealed class QueueGauge(JobQueue queue)
{
    /// <summary>Measures the queue as <see cref="JobQueue.Settle"/> would leave it at a time.</summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="lastToken">The token of its latest attempt, as far as the replica knows it.</param>
    public QueueFigures Measure(long nowMs, long lastToken)
    {
        var (alive, dead) = queue.CountAllAt(nowMs);
        return new QueueFigures(alive, dead, nowMs - (queue.FindOldestTime(nowMs) ?? nowMs))
        {
            Name = queue.Name,
            Unattended = CountUnattended(nowMs),
            Progress = Math.Max(lastToken, queue.Jobs.FirstOrDefault()?.Number ?? 0),
            IsPaused = queue.Limits?.TakenMax == 0,
        };
    }

    private long CountUnattended(long nowMs)
    {
        if (queue.TakenCount > queue.ListEnded(QueueList.Leases, nowMs).LongCount())
        {
            return 0;
        }

        var ended = queue.ListEnded(QueueList.Leases, nowMs).Concat(queue.ListEnded(QueueList.Delays, nowMs)).Take(JobQueue.EndedAtOnce);
        return queue.FindOffered() > 0 || ended.Any(OffersJob) ? queue.ReadyCount + ended.Count(Lives) : 0;

        bool Lives(Job job) => !queue.IsDying(job, nowMs);

        bool OffersJob(Job job) =>
            job.OrderKey is { } key
                ? queue.ListOrdered(key, queue.FindTurn(key)!.Oldest).FirstOrDefault(Lives)?.UntilMs <= nowMs
                : Lives(job);
    }
}
