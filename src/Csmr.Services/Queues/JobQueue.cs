using Csmr.Machines;

namespace Csmr.Services.Queues;

/// <summary>
/// A queue of jobs. Each operation first processes the expired leases and delays (<see cref="Settle"/>), so that
/// only operations on this queue change its state.
/// </summary>
/// <param name="defaults">The settings of its service.</param>
internal sealed partial class JobQueue(QueueSettings defaults)
{
    private OrderedMap<long, Job> _jobs = new();
    private ReadyJobs _ready = new();
    private OrderedMap<(long UntilMs, long Number), bool> _timed = new();
    private OrderedMap<OrdinalKey, long> _byId = new();
    private OrderedMap<(long SinceMs, long Number), bool> _byAge = new();

    // The dead jobs in the order of their deaths, and the position of each job in that order.
    private OrderedMap<long, Job> _dead = new();
    private OrderedMap<long, long> _deaths = new();
    private long _lastDeath;

    private QueueLimits? _limits;
    private QueueSettings? _settings;

    /// <summary>Identifies the state that may change this queue in place.</summary>
    public object? Owner { get; set; }

    /// <summary>Collects the numbers of changed jobs; null if they are not needed.</summary>
    public HashSet<long>? Changed { get; set; }

    /// <summary>The jobs that are not dead, sorted by number.</summary>
    public IEnumerable<Job> Jobs => _jobs.All().Select(static pair => pair.Value);

    /// <summary>The job with the highest number that is not dead; null if there is none.</summary>
    public Job? Newest => _jobs.TryLast(out _, out var job) ? job : null;

    /// <summary>The number of jobs that are not dead.</summary>
    public int Count => _jobs.Count;

    /// <summary>The stored dead jobs, in the order of their deaths.</summary>
    public IEnumerable<Job> Dead => _dead.All().Select(static pair => pair.Value);

    /// <summary>The number of stored dead jobs.</summary>
    public int DeadCount => _dead.Count;

    /// <summary>The number of dead jobs that were deleted below <see cref="Levels.KeepsFailedWork"/>, since the queue exists.</summary>
    public long Dropped { get; set; }

    /// <summary>Null if the queue has no limits and no settings of its own.</summary>
    public QueueLimits? Limits
    {
        get => _limits;
        set
        {
            var before = OwnSettings;
            _limits = value;
            _settings = before == OwnSettings ? _settings : OwnSettings.Over(defaults);
        }
    }

    public QueueSettings OwnSettings => _limits?.Settings ?? QueueSettings.None;

    /// <summary>The settings that hold for this queue.</summary>
    public QueueSettings Settings => _settings ?? defaults;

    /// <summary>The token of the latest attempt, for the figures. No snapshot has it, so no answer may depend on it.</summary>
    public long LastToken { get; set; }

    public int ReadyCount => _jobs.Count - _timed.Count;

    public int TakenCount { get; private set; }

    public int DelayedCount => _timed.Count - TakenCount;

    public bool HasNoJobs => _jobs.Count == 0 && _dead.Count == 0 && _results.Count == 0;

    public bool IsEmpty => HasNoJobs && Limits is null;

    /// <summary>Copies the queue in constant time.</summary>
    public JobQueue Copy() => new(defaults)
    {
        _jobs = _jobs.Copy(),
        _ready = _ready.Copy(),
        _timed = _timed.Copy(),
        _byId = _byId.Copy(),
        _byAge = _byAge.Copy(),
        _dead = _dead.Copy(),
        _deaths = _deaths.Copy(),
        _lastDeath = _lastDeath,
        _results = _results.Copy(),
        _resultEnds = _resultEnds.Copy(),
        Dropped = Dropped,
        LastToken = LastToken,
        _limits = _limits,
        _settings = _settings,
        TakenCount = TakenCount,
        NotedEndMs = NotedEndMs,
        Bytes = Bytes,
        NotedBytes = NotedBytes,
    };

    /// <summary>Returns the jobs after a number that are not dead, sorted by number.</summary>
    public IEnumerable<Job> JobsAfter(long number) => _jobs.From(number).Select(static pair => pair.Value).SkipWhile(job => job.Number == number);

    /// <summary>Returns the dead jobs after a number, sorted by number. Unlike the order of deaths, this order still has a job's place after the job was discarded.</summary>
    public IEnumerable<Job> DeadAfter(long number) => _deaths.From(number).SkipWhile(pair => pair.Key == number).Select(pair => FindDead(pair.Key)!);

    /// <summary>Finds a job by its number, dead or not.</summary>
    public Job? Find(long number) => _jobs.TryGet(number, out var job) ? job : FindDead(number);

    /// <summary>Finds a job by the caller's id, dead or not.</summary>
    public Job? FindById(string id) => !_byId.TryGet(id, out var number) ? null : Find(number);

    /// <summary>Finds a job that is taken with a token.</summary>
    public Job? Held(long number, long token) => _jobs.TryGet(number, out var job) && job.Token > 0 && job.Token == token ? job : null;

    /// <summary>Finds a dead job.</summary>
    public Job? FindDead(long number) => _deaths.TryGet(number, out var death) && _dead.TryGet(death, out var job) ? job : null;

    /// <summary>Returns the number of jobs that are not dead at a time, before <see cref="Settle"/> is called for that time.</summary>
    public int CountAt(long nowMs)
    {
        var over = _timed.All().TakeWhile(timed => timed.Key.UntilMs <= nowMs);
        var dying = over.Count(timed => IsDying(GetJob(timed.Key.Number), nowMs));
        return _jobs.Count - dying;
    }

    /// <summary>Returns the numbers of jobs that are not dead, and of stored dead jobs, as <see cref="Settle"/> would leave them at a time.</summary>
    public (int Alive, int Dead) CountAllAt(long nowMs, int version)
    {
        var alive = CountAt(nowMs);
        var dead = _dead.Count + (_jobs.Count - alive);
        return (alive, version >= Levels.KeepsFailedWork ? dead : (int)Math.Min(Settings.DeadMax, dead));
    }

    /// <summary>Computes <see cref="QueueFigures.Unattended"/>, as <see cref="Settle"/> would leave the queue at a time.</summary>
    public int CountUnattended(long nowMs)
    {
        var over = _timed.All().TakeWhile(timed => timed.Key.UntilMs <= nowMs).Select(timed => GetJob(timed.Key.Number));
        var isWorkedOn = TakenCount > 0 && TakenCount > over.Count(static job => job.Token > 0);
        return !isWorkedOn && (_ready.First is not null || over.Any(OffersJob)) ? ReadyCount + over.Count(Lives) : 0;

        bool Lives(Job job) => !IsDying(job, nowMs);

        bool OffersJob(Job job) => job.OrderKey is { } key ? _ready.ListOrdered(key).FirstOrDefault(Lives)?.UntilMs <= nowMs : Lives(job);
    }

    /// <summary>Finds since when the oldest job that is not dead has been due; null if none is.</summary>
    public long? FindOldestTime(long nowMs) => _byAge.All()
        .TakeWhile(pair => pair.Key.SinceMs <= nowMs)
        .Where(pair => !IsDying(GetJob(pair.Key.Number), nowMs))
        .Select(static pair => (long?)pair.Key.SinceMs)
        .FirstOrDefault();

    /// <summary>Whether the queue has no jobs and no limits, and only results whose time is over.</summary>
    public bool IsEmptyAt(long nowMs) =>
        Limits is null && _jobs.Count == 0 && _dead.Count == 0 && !(_resultEnds.TryLast(out var last, out _) && last.UntilMs > nowMs);

    /// <summary>Processes the expired leases and delays, the earliest first.</summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="reason">The reason for jobs that die.</param>
    public void Settle(long nowMs, string? reason)
    {
        while (_timed.TryFirst(out var first, out _) && first.UntilMs <= nowMs)
        {
            var job = GetJob(first.Number);
            if (job.Token > 0)
            {
                GiveBack(job, untilMs: 0, reason);
            }
            else
            {
                Place(job, untilMs: 0);
            }
        }
    }

    /// <summary>Adds a job.</summary>
    public void Add(Job job)
    {
        Changed?.Add(job.Number);
        _jobs.Set(job.Number, job);
        Register(job);
        Index(job);
        if (job.SinceMs > 0)
        {
            _byAge.Set((job.SinceMs, job.Number), true);
        }
    }

    /// <summary>Adds a dead job.</summary>
    public void AddDead(Job job)
    {
        Changed?.Add(job.Number);
        Register(job);
        _dead.Set(++_lastDeath, job);
        _deaths.Set(job.Number, _lastDeath);
    }

    /// <summary>Below <see cref="Levels.KeepsFailedWork"/>, drops the oldest dead jobs that are too many.</summary>
    public void DropDead(int version)
    {
        while (version < Levels.KeepsFailedWork && _dead.Count > Settings.DeadMax && _dead.TryFirst(out _, out var first))
        {
            Forget(first);
            Dropped++;
        }
    }

    /// <summary>Returns the first ready job; null if there is none, or if the limits allow none.</summary>
    public Job? FirstReady(long nowMs) => _ready.First is { } number && Limits?.Allow(TakenCount, nowMs) != false ? GetJob(number) : null;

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

        Remove(job);
        AddDead(job with { Token = 0, UntilMs = 0, LeaseSeconds = 0, Reason = reason });
        return true;
    }

    /// <summary>Returns a job that was not attempted. It becomes ready, at once or after a delay, and the attempt does not count.</summary>
    public void Return(Job job, long untilMs) => Place(job with { Attempts = job.Attempts - 1 }, untilMs);

    /// <summary>Removes a job that is not dead.</summary>
    public void Remove(Job job)
    {
        Unindex(job.Number);
        _jobs.Remove(job.Number);
        _byAge.Remove((job.SinceMs, job.Number));
        Unregister(job);
    }

    /// <summary>Removes the ready and the delayed jobs. It builds the indexes anew, because a queue may have millions of them.</summary>
    public void RemoveWaiting()
    {
        Job[] taken = [.. _timed.All().Select(timed => GetJob(timed.Key.Number)).Where(static job => job.Token > 0)];
        Changed?.UnionWith(Jobs.Select(static job => job.Number));
        (_jobs, _ready, _timed, _byId, _byAge, TakenCount) = (new(), new(), new(), new(), new(), 0);
        Bytes = Results.Sum(static done => (long)done.Bytes);
        Array.ForEach(taken, Add);
        foreach (var job in Dead)
        {
            Register(job);
        }
    }

    /// <summary>Removes a dead job.</summary>
    public void Forget(Job job)
    {
        Changed?.Add(job.Number);
        if (_deaths.Remove(job.Number, out var death))
        {
            _dead.Remove(death);
        }

        Unregister(job);
    }

    /// <summary>Restores the jobs that an update has changed.</summary>
    /// <param name="formers">The jobs before the update, the dead ones in the order of their deaths.</param>
    public void PutBack(IReadOnlyList<FormerJob> formers)
    {
        foreach (var (number, _, _) in formers)
        {
            if (_jobs.TryGet(number, out var job))
            {
                Remove(job);
            }
            else if (FindDead(number) is { } dead)
            {
                Forget(dead);
            }

            DropResult(number);
        }

        foreach (var former in formers.Where(static former => former is { Job: not null, DeadBefore: null }))
        {
            if (former.Job!.IsDone)
            {
                AddResult(former.Job);
            }
            else
            {
                Add(former.Job);
            }
        }

        PutBackDead([.. formers.Where(static former => former.DeadBefore is not null)]);
    }

    private void PutBackDead(FormerJob[] formers)
    {
        if (formers.Length == 0)
        {
            return;
        }

        var dead = Dead.ToList();
        foreach (var (_, job, deadBefore) in formers)
        {
            dead.Insert(deadBefore!.Value, job!);
            Register(job!);
        }

        (_dead, _deaths) = (new(), new());
        foreach (var job in dead)
        {
            _dead.Set(++_lastDeath, job);
            _deaths.Set(job.Number, _lastDeath);
        }
    }

    private bool IsDying(Job job, long nowMs) => job.Token > 0 && job.UntilMs <= nowMs && job.Attempts >= Settings.AttemptsMax;

    private Job GetJob(long number) =>
        _jobs.TryGet(number, out var job) ? job : throw new InvalidOperationException($"job {number} is not in the queue");

    private Job Place(Job job, long untilMs, long token = 0, long leaseSeconds = 0)
    {
        Unindex(job.Number);
        var placed = job with { Token = token, UntilMs = untilMs, LeaseSeconds = leaseSeconds };
        _jobs.Set(job.Number, placed);
        Index(placed);
        return placed;
    }

    private void Index(Job job)
    {
        _ready.Add(job);
        TakenCount += job.Token > 0 ? 1 : 0;
        if (job.UntilMs != 0)
        {
            _timed.Set((job.UntilMs, job.Number), true);
        }
    }

    // The index contains the stored version of the job, which may differ from the caller's.
    private void Unindex(long number)
    {
        Changed?.Add(number);
        var job = GetJob(number);
        _ready.Remove(job);
        TakenCount -= job.Token > 0 ? 1 : 0;
        if (job.UntilMs != 0)
        {
            _timed.Remove((job.UntilMs, number));
        }
    }

    private void Register(Job job)
    {
        Bytes += job.Bytes;
        if (job.Id is not null)
        {
            _byId.Set(job.Id, job.Number);
        }
    }

    private void Unregister(Job job)
    {
        Bytes -= job.Bytes;
        if (job.Id is not null)
        {
            _byId.Remove(job.Id);
        }
    }
}
