using Csmr.Machines;

namespace Csmr.Services.Queues;

/// <summary>Knows which job a worker gets next. Of the jobs with one order key, only the oldest is offered, and none while one of them is taken (Q1).</summary>
internal sealed class ReadyJobs
{
    private OrderedMap<(long Rank, long Number), bool> _offered = new();
    private OrderedMap<(OrdinalKey OrderKey, long Number), Job> _ordered = new();
    private OrderedMap<OrdinalKey, bool> _taken = new();

    /// <summary>The number of the next job; null if none is offered.</summary>
    public long? First => _offered.TryFirst(out var first, out _) ? first.Number : null;

    /// <summary>Copies the index in constant time.</summary>
    public ReadyJobs Copy() => new() { _offered = _offered.Copy(), _ordered = _ordered.Copy(), _taken = _taken.Copy() };

    /// <summary>Notes a job that is ready, delayed or taken.</summary>
    public void Add(Job job)
    {
        if (job.OrderKey is not { } key)
        {
            Offer(job);
            return;
        }

        Withdraw(FindOldest(key));
        _ordered.Set((key, job.Number), job);
        if (job.Token > 0)
        {
            _taken.Set(key, true);
        }

        Offer(FindOldest(key));
    }

    /// <summary>Forgets a job, as it was noted.</summary>
    public void Remove(Job job)
    {
        Withdraw(job);
        if (job.OrderKey is not { } key)
        {
            return;
        }

        _ordered.Remove((key, job.Number));
        if (job.Token > 0)
        {
            _taken.Remove(key);
        }

        Offer(FindOldest(key));
    }

    /// <summary>Lists the jobs with an order key, the oldest first.</summary>
    public IEnumerable<Job> ListOrdered(string key) =>
        _ordered.From((key, 0)).Select(static pair => pair.Value).TakeWhile(job => job.OrderKey == key);

    /// <summary>Throws if the collections do not agree with the jobs of the queue, which are sorted by number.</summary>
    public void CheckIndexes(Job[] jobs)
    {
        var ordered = Array.FindAll(jobs, static job => job.OrderKey is not null);
        var takenKeys = ordered.Where(static job => job.Token > 0).Select(static job => (OrdinalKey)job.OrderKey!);
        var byKey = ordered.Select(static job => (((OrdinalKey)job.OrderKey!, job.Number), job));
        Invariant.Require(_ordered.HasExactly(byKey), "the jobs with an order key are sorted by it");
        Invariant.Require(_taken.HasExactly(takenKeys), "an order key is taken while one of its jobs is, and never by two");

        var firsts = ordered.DistinctBy(static job => job.OrderKey).Where(job => !_taken.Contains(job.OrderKey!));
        var offered = jobs.Where(static job => job.OrderKey is null).Concat(firsts).Where(static job => job.UntilMs == 0);
        var ranks = offered.Select(static job => (~job.Priority, job.Number));
        Invariant.Require(_offered.HasExactly(ranks), "a ready job is offered unless its order key holds it back");
    }

    private Job? FindOldest(string key) => _ordered.From((key, 0)).FirstOrDefault().Value is { } job && job.OrderKey == key ? job : null;

    // A dead job that is put back is older than the one that a worker has.
    private void Offer(Job? job)
    {
        if (job is { UntilMs: 0 } && (job.OrderKey is null || !_taken.Contains(job.OrderKey)))
        {
            _offered.Set((~job.Priority, job.Number), true);
        }
    }

    private void Withdraw(Job? job)
    {
        if (job is { UntilMs: 0 })
        {
            _offered.Remove((~job.Priority, job.Number));
        }
    }
}
