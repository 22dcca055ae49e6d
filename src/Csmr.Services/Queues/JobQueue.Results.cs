using Csmr.Machines.RowMachines;

namespace Csmr.Services.Queues;

/// <content>The results of completed jobs.</content>
internal sealed partial class JobQueue
{
    /// <summary>A batch of due calls can drop so many results in each queue.</summary>
    public const int FewResultsMax = 100;

    private const int EarlierResultsMax = 10_000;

    // The leader drops results as they expire. Older ones have gathered while it could not.
    private const long ResultsLateMs = 1000;

    /// <summary>The results, sorted by number.</summary>
    public IEnumerable<JobResult> Results => _state.ListRows(_keys, QueueRow.Result, after: 0).Select(row => FindResult(row.Number)!);

    public long ResultCount => GetCount(QueueCount.Results);

    /// <summary>Whether the queue has no jobs and no limits, and only results whose time is over.</summary>
    public bool IsEmptyAt(long nowMs)
    {
        var ends = _keys.List(QueueList.ResultEnds);
        return Limits is null && Count == 0 && DeadCount == 0
            && !_state.Index.List(ends, SortKey.Begin(ends).Number(nowMs + 1).Finish()).Any();
    }

    /// <summary>Q2: whether the leader's next call may change thousands of rows.</summary>
    public bool HasLongWork(long nowMs) => _head.Purged != QueueParts.None || _head.BehindAtMs > 0
        || (_head.ResultEndMs < nowMs - ResultsLateMs && ResultCount > FewResultsMax);

    public JobResult? FindResult(long number) =>
        _state.TryRead(_keys.Row(QueueRow.Result, number), out var reader) ? JobResult.Read(number, ref reader) : null;

    /// <summary>Below <see cref="Levels.KeepsFailedWork"/>, drops the result that would expire first if no further one fits.</summary>
    public void MakeRoomForResult()
    {
        if (_state.Level < Levels.KeepsFailedWork && ResultCount >= EarlierResultsMax)
        {
            DropResult(ListNumbers(QueueList.ResultEnds).First());
        }
    }

    public void AddResult(JobResult done)
    {
        _state.Write(_keys.Row(QueueRow.Result, done.Number), done.Pack());
        _head = _head with { ResultEndMs = Math.Min(_head.ResultEndMs, done.UntilMs) };
    }

    /// <summary>Drops purged rows, and expired results and counted takes. That is a write, so it wakes waiting workers.</summary>
    /// <returns>Whether there were any, or leases and delays that the last call has left.</returns>
    public bool DropResults(long nowMs)
    {
        var hasEnded = _storedHead.FirstEndMs <= nowMs;
        Sweep();
        Limits = Limits?.FreeAtMs <= nowMs ? Limits.WithoutOldTakes(nowMs) : Limits;
        DropEach([.. ListNumbers(QueueList.ResultEnds, nowMs).Take(EndedMax)]);
        return hasEnded;
    }

    public void DropResult(long number) => DropEach([number]);

    private void DropEach(ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
        {
            _state.Write(_keys.Row(QueueRow.Result, number), null);
        }

        _head = _head with { ResultEndMs = FindResultEnd() };
    }

    private long FindResultEnd() => _state.Index.FindFirst(_keys.List(QueueList.ResultEnds)).Number;
}
