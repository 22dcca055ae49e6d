using Csmr.Machines;

namespace Csmr.Services.Queues;

/// <content>The relations between the collections.</content>
internal sealed partial class JobQueue
{
    /// <summary>Throws if the collections do not agree. Only tests call it (<see cref="IndexChecks"/>).</summary>
    public void CheckIndexes()
    {
        var numbers = Jobs.Concat(Dead).Concat(Results).Select(static job => job.Number).ToList();
        Invariant.Require(numbers.Distinct().Count() == numbers.Count, "a job is alive, dead or done, and only one of these");
        var withId = Jobs.Concat(Dead).Where(static job => job.Id is not null);
        Invariant.Require(_byId.HasExactly(withId.Select(static job => ((OrdinalKey)job.Id!, job.Number))), "each id names its one job");
        Invariant.Require(Settings == OwnSettings.Over(defaults), "the queue's own settings go before the defaults");
        Invariant.Require(Bytes == Jobs.Concat(Dead).Concat(Results).Sum(static job => (long)job.Bytes), "the memory is counted");
        CheckAlive();
        CheckDead();
        CheckResults();
    }

    private void CheckAlive()
    {
        var timed = Jobs.Where(static job => job.UntilMs != 0).Select(static job => (job.UntilMs, job.Number));
        var aging = Jobs.Where(static job => job.SinceMs > 0).Select(static job => (job.SinceMs, job.Number));
        Invariant.Require(_jobs.All().All(static pair => pair.Key == pair.Value.Number), "a job is stored under its number");
        Invariant.Require(Jobs.All(static job => job is { IsDone: false } and not { Token: > 0, UntilMs: 0 }), "a lease has an end");
        Invariant.Require(_timed.HasExactly(timed), "the taken and the delayed jobs are timed");
        Invariant.Require(TakenCount == Jobs.Count(static job => job.Token > 0), "the taken jobs are counted");
        Invariant.Require(_byAge.HasExactly(aging), "the jobs with an age are sorted by it");
        _ready.CheckIndexes([.. Jobs]);
    }

    private void CheckDead()
    {
        Invariant.Require(_deaths.HasExactly(_dead.All().Select(static pair => (pair.Value.Number, pair.Key))), "a dead job has a place");
        Invariant.Require(_dead.All().All(pair => pair.Key <= _lastDeath), "the next dead job comes last");
        Invariant.Require(Dead.All(static job => job is { Token: 0, UntilMs: 0, IsDone: false }), "a dead job has no lease or delay");
    }

    private void CheckResults()
    {
        Invariant.Require(_results.All().All(static pair => pair.Value.IsDone && pair.Key == pair.Value.Number), "a result has its number");
        Invariant.Require(_resultEnds.HasExactly(Results.Select(static job => (job.UntilMs, job.Number))), "each result has an end");
    }
}
