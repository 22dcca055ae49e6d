using Csmr.Machines;

namespace Csmr.Services.Queues;

/// <summary>All queues, and the last number that was assigned to a job or as a token.</summary>
/// <param name="lastNumber">The last number. It never decreases, so that no number is assigned twice.</param>
/// <param name="keepsMore">See <see cref="KeepsMore"/>.</param>
internal sealed class QueueState(long lastNumber = 0, bool keepsMore = false)
{
    // The lists of a queue without jobs.
    private const int QueueBytes = 3000;

    private OrderedMap<OrdinalKey, JobQueue> _queues = new();
    private OrderedMap<(long AtMs, OrdinalKey Queue), bool> _resultEnds = new();

    // Queues with this owner belong only to this state and are changed in place.
    private object _owner = new();

    /// <summary>Whether the state stores the length of leases and the number of deleted dead jobs (<see cref="Replay.QueuesCountDropped"/>).</summary>
    public bool KeepsMore { get; private set; } = keepsMore;

    public long LastNumber { get; private set; } = lastNumber;

    /// <summary>The number of non-empty queues.</summary>
    public int Count => _queues.Count;

    /// <summary>About the memory of all queues.</summary>
    public long Bytes { get; private set; }

    /// <summary>The non-empty queues, sorted by name.</summary>
    public IEnumerable<KeyValuePair<OrdinalKey, JobQueue>> Queues => _queues.All();

    /// <summary>The earliest <see cref="JobQueue.FirstEndMs"/> of all queues.</summary>
    public long FirstEndMs => _resultEnds.TryFirst(out var first, out _) ? first.AtMs : long.MaxValue;

    /// <summary>Returns the queues with results or counted takes whose time is over.</summary>
    public IEnumerable<string> FindExpiredResults(long nowMs) => _resultEnds.All().TakeWhile(pair => pair.Key.AtMs <= nowMs).Select(static pair => pair.Key.Queue.Text);

    /// <summary>Returns the non-empty queues from a name on.</summary>
    public IEnumerable<KeyValuePair<OrdinalKey, JobQueue>> QueuesFrom(string name) => _queues.From(name);

    /// <summary>Returns the non-empty queues whose names begin with a prefix and come after a name.</summary>
    public IEnumerable<KeyValuePair<OrdinalKey, JobQueue>> QueuesWith(string prefix, string after) =>
        _queues.From(string.CompareOrdinal(prefix, after) < 0 ? after : prefix)
            .SkipWhile(pair => string.Equals(pair.Key.Text, after, StringComparison.Ordinal))
            .TakeWhile(pair => pair.Key.Text.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Changes the machine's version.</summary>
    public void Raise(int version)
    {
        if (KeepsMore || version < Replay.QueuesCountDropped)
        {
            return;
        }

        KeepsMore = true;

        // The old snapshot format did not contain these numbers, so replicas may have different ones.
        foreach (var (name, _) in _queues.All().Where(static pair => pair.Value.Dropped > 0).ToArray())
        {
            Find(name.Text)!.Dropped = 0;
        }
    }

    public long NextNumber() => ++LastNumber;

    /// <summary>Raises the last number to a given one, unless it is already higher.</summary>
    public void RaiseNumber(long lastNumber) => LastNumber = Math.Max(LastNumber, lastNumber);

    /// <summary>Copies the state in constant time. A shared queue is copied before its first change, and its jobs one by one.</summary>
    public QueueState Copy()
    {
        _owner = new object();
        return new QueueState(LastNumber, KeepsMore) { _queues = _queues.Copy(), _resultEnds = _resultEnds.Copy(), Bytes = Bytes };
    }

    /// <summary>Returns a queue for reading it; null if it is empty.</summary>
    public JobQueue? Look(string name) => _queues.TryGet(name, out var queue) ? queue : null;

    /// <summary>Returns a queue for changing it; null if it is empty.</summary>
    public JobQueue? Find(string name)
    {
        if (!_queues.TryGet(name, out var queue))
        {
            return null;
        }

        if (!ReferenceEquals(queue.Owner, _owner))
        {
            queue = queue.Copy();
            Add(name, queue);
        }

        return queue;
    }

    public void Add(string name, JobQueue queue)
    {
        queue.Owner = _owner;
        Bytes -= _queues.Set(name, queue, out var former) ? former.NotedBytes : 0;
        queue.NotedBytes = Measure(name, queue);
        Bytes += queue.NotedBytes;
    }

    public void Remove(string name)
    {
        if (_queues.Remove(name, out var queue))
        {
            _resultEnds.Remove((queue.NotedEndMs, name));
            Bytes -= queue.NotedBytes;
        }
    }

    /// <summary>Ends a change of a queue: removes the queue if it is empty, and notes its <see cref="JobQueue.FirstEndMs"/>.</summary>
    public void EndChange(string name, JobQueue queue)
    {
        if (queue.IsEmpty)
        {
            Remove(name);
            return;
        }

        queue.Dropped = queue.HasNoJobs ? 0 : queue.Dropped;
        Bytes += Measure(name, queue) - queue.NotedBytes;
        queue.NotedBytes = Measure(name, queue);
        if (queue.NotedEndMs != queue.FirstEndMs)
        {
            _resultEnds.Remove((queue.NotedEndMs, name));
            queue.NotedEndMs = queue.FirstEndMs;
            if (queue.NotedEndMs < long.MaxValue)
            {
                _resultEnds.Set((queue.NotedEndMs, name), true);
            }
        }
    }

    /// <summary>Throws if the collections do not agree. Only tests call it (<see cref="IndexChecks"/>).</summary>
    public void CheckIndexes()
    {
        var ends = Queues.Select(static pair => (AtMs: pair.Value.FirstEndMs, pair.Key)).Where(static end => end.AtMs < long.MaxValue);
        Invariant.Require(_resultEnds.HasExactly(ends), "the first end of each queue is noted");
        Invariant.Require(Bytes == Queues.Sum(static pair => Measure(pair.Key.Text, pair.Value)), "the memory is counted");
        foreach (var (_, queue) in Queues)
        {
            var jobs = queue.Jobs.Concat(queue.Dead).Concat(queue.Results);
            Invariant.Require(!queue.IsEmpty, "no empty queue is stored");
            Invariant.Require(queue.NotedEndMs == queue.FirstEndMs, "a queue knows under which end it is noted");
            Invariant.Require(jobs.All(job => Math.Max(job.Number, job.Token) <= LastNumber), "the next number is new");
            queue.CheckIndexes();
        }
    }

    private static long Measure(string name, JobQueue queue) => QueueBytes + TextBytes.Of(name) + queue.Bytes;
}
