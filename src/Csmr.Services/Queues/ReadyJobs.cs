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
