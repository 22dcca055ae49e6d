using Csmr.Machines;

namespace Csmr.Services.Queues;

/// <summary>Checks the relations between the rows of a queue.</summary>
internal sealed class QueueCheck(JobQueue queue, QueueState state)
{
    /// <summary>Throws if the rows do not agree, and returns their number. Only tests call it (<see cref="IndexChecks"/>).</summary>
    public int CheckRows()
    {
        Job[] jobs = [.. queue.Jobs, .. queue.Dead];
        long[] numbers = [.. jobs.Select(static job => job.Number), .. queue.Results.Select(static done => done.Number)];
        Invariant.Require(numbers.Distinct().Count() == numbers.Length, "a job is alive, dead or done, and only one of these");
        Invariant.Require(
            numbers.Concat(jobs.Select(static job => job.Token)).All(one => one <= state.LastNumber),
            "the next number is new");
        Invariant.Require(
            jobs.All(job => queue.GetContent(job).Id is not { } id || queue.FindById(id) == job),
            "each id names its one job");
        Invariant.Require(jobs.All(job => job.Death <= queue.Head.LastDeath), "the next dead job comes last");
        var resultEndMs = queue.Results.Select(static done => done.UntilMs).Append(long.MaxValue).Min();
        Invariant.Require(queue.Head.ResultEndMs == resultEndMs, "the head has the first end of a result");

        var turns = queue.Jobs.Where(static job => job.OrderKey is not null).GroupBy(static job => job.OrderKey!).ToList();
        foreach (var ordered in turns)
        {
            var oldest = ordered.First();
            var taken = ordered.Count(static job => job.Token > 0);
            var turn = new OrderTurn(oldest.Number, taken > 0, oldest.UntilMs == 0, oldest.Priority);
            Invariant.Require(taken <= 1 && queue.FindTurn(ordered.Key) == turn, "an order key has the turn of its jobs");
        }

        return queue.Head.Purged != QueueParts.None
            ? state.CountRows(QueueKeys.Of(queue.Name))
            : numbers.Length + jobs.Length + turns.Count + (queue.Head == QueueHead.None ? 0 : 1);
    }
}
