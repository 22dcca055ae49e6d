using System.Text;

namespace Csmr.Services.Queues;

/// <summary>
/// Reads and changes the rows of one queue during one call. Each update first processes the ended leases and delays
/// (<see cref="Settle"/>), so that only operations on this queue change its state. It ends with <see cref="EndChange"/>.
/// </summary>
internal sealed partial class JobQueue
{
    /// <summary>Q2: from <see cref="Levels.StoresWork"/> on, one call ends at most so many leases and delays, or results.</summary>
    public const int EndedAtOnce = 10_000;

    /// <summary>The reason for a job that dies when its lease ends.</summary>
    public const string LeaseEnded = "The lease of the last attempt ended.";

    // In the image of a rollback, a job takes about so many bytes, and its order key twice. A long key counts as several jobs.
    private const int ImageBytesOfJob = 48;

    private readonly QueueState _state;
    private readonly QueueSettings _defaults;
    private QueueKeys _keys;
    private QueueHead _storedHead;
    private QueueHead _head;

    /// <summary>Reads the head of a queue, which may be empty.</summary>
    /// <param name="defaults">The settings of its service.</param>
    public JobQueue(QueueState state, string name, QueueSettings defaults)
    {
        _state = state;
        _keys = QueueKeys.Of(name);
        _defaults = defaults;
        _head = _storedHead = state.TryRead(_keys.Rows(QueueRow.Head), out var reader) ? QueueHead.Read(ref reader) : QueueHead.None;
        _keys = _keys.OnSides(_head.Flipped);
        Name = name;
    }

    public string Name { get; }

    public QueueHead Head => _head;

    /// <summary>The jobs that are not dead, sorted by number.</summary>
    public IEnumerable<Job> Jobs => JobsAfter(0);

    /// <summary>The highest number of a job that is not dead; 0 if there is none.</summary>
    public long NewestNumber => _state.FindLastNumber(_keys, QueueRow.Alive);

    /// <summary>The dead jobs, in the order of their deaths.</summary>
    public IEnumerable<Job> Dead => ListNumbers(QueueList.Deaths).Select(number => FindDead(number)!);

    /// <summary>The number of jobs that are not dead.</summary>
    public long Count => GetCount(QueueCount.Alive);

    public long DeadCount => GetCount(QueueCount.Dead);

    public long ReadyCount => Count - TakenCount - DelayedCount;

    public long TakenCount => GetCount(QueueCount.Taken);

    public long DelayedCount => GetCount(QueueCount.Delayed);

    /// <inheritdoc cref="QueueHead.Dropped"/>
    public long Dropped
    {
        get => _head.Dropped;
        set => _head = _head with { Dropped = value };
    }

    /// <inheritdoc cref="QueueHead.Limits"/>
    public QueueLimits? Limits
    {
        get => _head.Limits;
        set => _head = ReferenceEquals(value, _head.Limits) ? _head : _head with { Limits = value };
    }

    public QueueSettings OwnSettings => Limits?.Settings ?? QueueSettings.None;

    /// <summary>The settings that hold for this queue.</summary>
    public QueueSettings Settings => Limits is null ? _defaults : OwnSettings.Over(_defaults);

    public bool IsEmpty => Limits is null && HasNoJobs;

    private bool HasNoJobs => Count == 0 && DeadCount == 0 && ResultCount == 0;

    private int EndedMax => _state.Level >= Levels.StoresWork ? EndedAtOnce : int.MaxValue;

    /// <summary>Lists the jobs after a number that are not dead, sorted by number.</summary>
    public IEnumerable<Job> JobsAfter(long number) => ListJobs(QueueRow.Alive, number);

    /// <summary>Lists the dead jobs after a number, sorted by number. So a list can go on after a job that was discarded.</summary>
    public IEnumerable<Job> DeadAfter(long number) => ListJobs(QueueRow.Dead, number);

    /// <summary>Finds a job by its number, dead or not.</summary>
    public Job? Find(long number) => FindAlive(number) ?? FindDead(number);

    /// <summary>Finds a job by the caller's id, dead or not.</summary>
    public Job? FindById(string id) => _state.Index.GetSum(_keys.Id(id)) is > 0 and var number ? Find(number) : null;

    /// <summary>Finds a job that is taken with a token, and whose lease has not ended.</summary>
    public Job? Held(long number, long token, long nowMs) =>
        FindAlive(number) is { Token: > 0 } job && job.Token == token && job.UntilMs > nowMs ? job : null;

    public Job? FindDead(long number) => FindJob(QueueRow.Dead, number);

    public JobContent GetContent(Job job) => _state.TryRead(_keys.Row(QueueRow.Content, job.Number), out var reader)
        ? JobContent.Read(ref reader)
        : throw new InvalidOperationException($"job {job.Number} has no content");

    /// <summary>Returns the first ready job; null if there is none, or if the limits allow none.</summary>
    public Job? FirstReady(long nowMs) =>
        Limits?.Allow(TakenCount, nowMs) != false && FindOffered() is > 0 and var number ? GetAlive(number) : null;

    /// <summary>Counts the living and the dead jobs, as <see cref="Settle"/> would leave them at a time.</summary>
    /// <param name="isWhole">Whether <see cref="EndAllLeases"/> follows.</param>
    public (long Alive, long Dead) CountAllAt(long nowMs, bool isWhole = false)
    {
        var dying = FindEnded(QueueList.Leases, nowMs) is null
            ? 0
            : ListEnded(QueueList.Leases, nowMs).Take(isWhole ? int.MaxValue : EndedMax).Count(job => IsDying(job, nowMs));
        var dead = DeadCount + dying;
        return (Count - dying, _state.Level >= Levels.KeepsFailedWork ? dead : Math.Min(Settings.DeadMax, dead));
    }

    /// <summary>Finds since when the oldest job that is not dead has been due; null if none is.</summary>
    public long? FindOldestTime(long nowMs) =>
        ListEnded(QueueList.Ages, nowMs).Where((job, passed) => passed >= EndedMax || !IsDying(job, nowMs)).FirstOrDefault()?.SinceMs;

    /// <summary>Processes ended leases, then ended delays, the earliest first. If they are too many, the leader goes on.</summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="reason">The reason for jobs that die.</param>
    public void Settle(long nowMs, string? reason)
    {
        // The steps of an atomic call have one time, and share the room for their images.
        if (nowMs <= _head.BehindAtMs)
        {
            return;
        }

        var left = (long)EndedMax * ImageBytesOfJob;
        Job? ended;
        while ((ended = FindEnded(QueueList.Leases, nowMs) ?? FindEnded(QueueList.Delays, nowMs)) is not null && left > 0)
        {
            left -= ImageBytesOfJob + (2 * Encoding.UTF8.GetByteCount(ended.OrderKey ?? ""));
            if (ended.Token > 0)
            {
                GiveBack(ended, untilMs: 0, reason);
            }
            else
            {
                Place(ended, untilMs: 0);
            }
        }

        if (ended is not null || _head.BehindAtMs > 0)
        {
            _head = _head with { BehindAtMs = ended is null ? 0 : nowMs };
        }
    }

    /// <summary>Processes the ended leases that <see cref="Settle"/> has left. An operation on all jobs needs that.</summary>
    public void EndAllLeases(long nowMs)
    {
        while (FindEnded(QueueList.Leases, nowMs) is { } ended)
        {
            GiveBack(ended, untilMs: 0, LeaseEnded);
        }
    }

    /// <summary>Adds a job. If it has a <see cref="Job.Death"/>, it becomes the last of the dead ones.</summary>
    public void Add(Job job, JobContent content)
    {
        // A purged job may still have the id.
        if (_head.Purged != QueueParts.None && content.Id is { } id && _state.Index.GetSum(_keys.Id(id)) is > 0 and var purged)
        {
            _state.Write(_keys.Row(QueueRow.Content, purged), null);
        }

        _state.Write(_keys.Row(QueueRow.Content, job.Number), content.Pack());
        if (job.Death > 0)
        {
            AddDead(job);
        }
        else
        {
            Store(job, isRemoved: false, wasTaken: false);
        }
    }

    /// <summary>Starts or extends the lease of a job.</summary>
    /// <returns>The changed job.</returns>
    public Job Lease(Job job, long token, long untilMs, long leaseSeconds) => Place(job, untilMs, token, leaseSeconds);

    /// <summary>Ends a failed attempt. The job becomes ready, at once or after a delay. After the last attempt, it is dead.</summary>
    /// <returns>Whether the job is dead.</returns>
    public bool GiveBack(Job job, long untilMs, string? reason)
    {
        if (job.Attempts < Settings.AttemptsMax)
        {
            Place(job, untilMs);
            return false;
        }

        Store(job, isRemoved: true, wasTaken: true);
        AddDead(job with { Token = 0, UntilMs = 0, LeaseSeconds = 0, Reason = reason });
        return true;
    }

    /// <summary>Returns a job that was not attempted. It becomes ready, at once or after a delay, and the attempt does not count.</summary>
    public void Return(Job job, long untilMs) => Place(job with { Attempts = job.Attempts - 1 }, untilMs);

    /// <summary>Makes a dead job ready again.</summary>
    public void Revive(Job dead, long sinceMs)
    {
        _state.Write(_keys.Row(QueueRow.Dead, dead.Number), null);
        Store(dead with { Attempts = 0, Death = 0, Reason = null, SinceMs = sinceMs }, isRemoved: false, wasTaken: false);
    }

    /// <summary>Removes a job, dead or not.</summary>
    public void Remove(Job job)
    {
        _state.Write(_keys.Row(QueueRow.Content, job.Number), null);
        if (job.Death > 0)
        {
            _state.Write(_keys.Row(QueueRow.Dead, job.Number), null);
        }
        else
        {
            Store(job, isRemoved: true, wasTaken: job.Token > 0);
        }
    }

    /// <summary>Below <see cref="Levels.KeepsFailedWork"/>, drops the oldest dead jobs that are too many.</summary>
    public void DropDead()
    {
        while (_state.Level < Levels.KeepsFailedWork && DeadCount > Settings.DeadMax)
        {
            Remove(Dead.First());
            Dropped++;
        }
    }

    /// <summary>Gives all dead jobs a new order of deaths.</summary>
    public void ReplaceDead(IReadOnlyList<Job> dead)
    {
        _head = _head with { LastDeath = 0 };
        foreach (var job in dead)
        {
            AddDead(job);
        }
    }

    /// <summary>Stores the head. A queue that is empty leaves no row.</summary>
    public void EndChange()
    {
        if (_head.Dropped > 0 && HasNoJobs)
        {
            Dropped = 0;
        }

        if (_head.LastDeath > 0 && DeadCount == 0)
        {
            _head = _head with { LastDeath = 0 };
        }

        FlipEmptyPartsBack();
        if (_head != _storedHead)
        {
            _state.Write(_keys.Rows(QueueRow.Head), _head == QueueHead.None ? null : _head.Pack());
            _storedHead = _head;
        }
    }

    private long GetCount(QueueCount count) => _state.Index.GetSum(_keys.Count(count));

    public bool IsDying(Job job, long nowMs) => job.Token > 0 && job.UntilMs <= nowMs && job.Attempts >= Settings.AttemptsMax;

    private Job? FindJob(QueueRow kind, long number) =>
        _state.TryRead(_keys.Row(kind, number), out var reader) ? Job.Read(number, ref reader) : null;

    private Job? FindAlive(long number) => FindJob(QueueRow.Alive, number);

    private Job GetAlive(long number) => FindAlive(number) ?? throw new InvalidOperationException($"job {number} is not in the queue");

    /// <summary>Finds the number of the job that a worker gets next; 0 if none is offered.</summary>
    public long FindOffered() => _state.Index.FindFirst(_keys.List(QueueList.Offered)).Others?.Number() ?? 0;

    private Job? FindEnded(QueueList line, long nowMs) =>
        _state.Index.FindFirst(_keys.List(line)) is (var atMs, { } others) && atMs <= nowMs ? GetAlive(others.Number()) : null;

    private IEnumerable<Job> ListJobs(QueueRow kind, long after) =>
        _state.ListRows(_keys, kind, after).Select(static row => Job.Unpack(row.Number, row.Value));

    private IEnumerable<long> ListNumbers(QueueList line) => ListNumbers(line, last: long.MaxValue);

    /// <summary>Lists the numbers of the jobs in a line, up to a rank or time.</summary>
    private IEnumerable<long> ListNumbers(QueueList line, long last) =>
        _state.Index.ListUntil(_keys.List(line), last).Select(static entry => entry.Number());

    public IEnumerable<Job> ListEnded(QueueList line, long nowMs) => ListNumbers(line, nowMs).Select(GetAlive);

    /// <summary>Lists the living jobs with an order key from a number on, the oldest first.</summary>
    public IEnumerable<Job> ListOrdered(string orderKey, long first) => _state.Index
        .List(_keys.Ordered(orderKey).Finish(), _keys.Ordered(orderKey).Number(first).Finish())
        .Select(entry => GetAlive(entry.Others.Number()));

    public OrderTurn? FindTurn(string orderKey) => _state.TryRead(_keys.Turn(orderKey), out var reader) ? OrderTurn.Read(ref reader) : null;

    private void AddDead(Job job)
    {
        _head = _head with { LastDeath = _head.LastDeath + 1 };
        _state.Write(_keys.Row(QueueRow.Dead, job.Number), (job with { Death = _head.LastDeath }).Pack());
    }

    private Job Place(Job job, long untilMs, long token = 0, long leaseSeconds = 0)
    {
        var placed = job with { Token = token, UntilMs = untilMs, LeaseSeconds = leaseSeconds };
        Store(placed, isRemoved: false, wasTaken: job.Token > 0);
        return placed;
    }

    /// <summary>Writes or removes the row of a living job, and keeps the turn of its order key.</summary>
    private void Store(Job job, bool isRemoved, bool wasTaken)
    {
        _state.Write(_keys.Row(QueueRow.Alive, job.Number), isRemoved ? null : job.Pack());
        if (job.OrderKey is not { } orderKey)
        {
            return;
        }

        var former = FindTurn(orderKey);
        var isTaken = (!isRemoved && job.Token > 0) || (former is { IsTaken: true } && !wasTaken);
        var oldest = former?.Oldest < job.Number ? GetAlive(former.Oldest)
            : isRemoved ? ListOrdered(orderKey, job.Number).FirstOrDefault()
            : job;
        var turn = oldest is null ? null : new OrderTurn(oldest.Number, isTaken, oldest.UntilMs == 0, oldest.Priority);
        if (turn != former)
        {
            _state.Write(_keys.Turn(orderKey), turn?.Pack());
        }
    }
}
