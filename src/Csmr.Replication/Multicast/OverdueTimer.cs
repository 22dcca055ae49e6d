namespace Csmr.Replication.Multicast;

/// <summary>
/// Tells a leader when composite operations are overdue. It counts the leader's own ticks. So no other group is blamed for a pause of
/// this process, a jump of its clock, or a time in which this group had no leader.
/// </summary>
/// <param name="limitTicks">How long an operation may wait.</param>
public sealed class OverdueTimer(int limitTicks)
{
    private const int ChecksInLimit = 10;

    // The entry times at the last checks.
    private readonly Queue<long> _times = new();
    private int _ticks;

    /// <summary>Returns the notice that the leader must propose; null if there is none.</summary>
    /// <param name="oldestMs">See <see cref="Machine.ReplicatedMachine.FindOldestWaitMs"/>; null also at a follower.</param>
    /// <param name="timeMs">The time of the last executed entry.</param>
    public CallsOverdue? Tick(long? oldestMs, long timeMs)
    {
        if (oldestMs is null)
        {
            _times.Clear();
            _ticks = 0;
        }

        if (oldestMs is null || --_ticks > 0)
        {
            return null;
        }

        _ticks = limitTicks / ChecksInLimit;
        _times.Enqueue(timeMs);
        return _times.Count > ChecksInLimit && _times.Dequeue() is var untilMs && oldestMs <= untilMs ? new CallsOverdue(untilMs) : null;
    }
}
