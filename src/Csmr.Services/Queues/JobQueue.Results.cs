namespace Csmr.Services.Queues;

/// <content>The results of completed jobs.</content>
internal sealed partial class JobQueue
{
    private const int EarlierResultsMax = 10_000;

    private OrderedMap<long, Job> _results = new();
    private OrderedMap<(long UntilMs, long Number), bool> _resultEnds = new();

    /// <summary>The completed jobs that have a result, sorted by number.</summary>
    public IEnumerable<Job> Results => _results.All().Select(static pair => pair.Value);

    public int ResultCount => _results.Count;

    /// <summary>When the first result expires, or the limit allows a take again; <see cref="long.MaxValue"/> if neither will.</summary>
    public long FirstEndMs =>
        Math.Min(_resultEnds.TryFirst(out var first, out _) ? first.UntilMs : long.MaxValue, Limits?.FreeAtMs ?? long.MaxValue);

    /// <summary>The time under which <see cref="QueueState"/> has noted this queue.</summary>
    public long NotedEndMs { get; set; } = long.MaxValue;

    /// <summary>About the memory of its jobs and results.</summary>
    public long Bytes { get; private set; }

    /// <summary>The memory that its <see cref="QueueState"/> has counted for it.</summary>
    public long NotedBytes { get; set; }

    public Job? FindResult(long number) => _results.TryGet(number, out var job) ? job : null;

    /// <summary>Below <see cref="Levels.KeepsFailedWork"/>, drops the result that would expire first if no further one fits.</summary>
    public void MakeRoomForResult(int version)
    {
        if (version < Levels.KeepsFailedWork && _results.Count >= EarlierResultsMax && _resultEnds.TryFirst(out var first, out _))
        {
            DropResult(first.Number);
        }
    }

    public void AddResult(Job done)
    {
        Changed?.Add(done.Number);
        _results.Set(done.Number, done);
        Bytes += done.Bytes;
        _resultEnds.Set((done.UntilMs, done.Number), true);
    }

    /// <summary>Drops the results and the counted takes whose time is over. That is a write, so it wakes the workers that wait.</summary>
    /// <returns>Whether there were any.</returns>
    public bool DropResults(long nowMs)
    {
        var hasEnded = FirstEndMs <= nowMs;
        Limits = Limits?.FreeAtMs <= nowMs ? Limits.WithoutOldTakes(nowMs) : Limits;
        while (_resultEnds.TryFirst(out var first, out _) && first.UntilMs <= nowMs)
        {
            DropResult(first.Number);
        }

        return hasEnded;
    }

    public void DropResult(long number)
    {
        if (_results.Remove(number, out var done))
        {
            Changed?.Add(number);
            _resultEnds.Remove((done.UntilMs, number));
            Bytes -= done.Bytes;
        }
    }
}
