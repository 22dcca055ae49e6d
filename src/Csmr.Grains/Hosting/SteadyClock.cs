namespace Csmr.Grains.Hosting;

/// <summary>
/// The clock for the membership of Orleans. It starts with the wall clock's time, and then follows the monotonic clock. Orleans compares times of day to decide when to read
/// the membership table and to probe other silos. If a wall clock went back by an hour, Orleans would do neither for an hour. Thread-safe.
/// Its timers fire together, on a <see cref="TimeGrid"/> of 100 ms: Orleans has one with that period in each silo.
/// </summary>
internal sealed class SteadyClock : TimeProvider
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Rare = TimeSpan.FromMinutes(1);

    private readonly DateTimeOffset _begin = System.GetUtcNow();
    private readonly long _begunAt = System.GetTimestamp();

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => _begin + System.GetElapsedTime(_begunAt);

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        (dueTime, period) == (Step, Step) ? new StepTimer(callback, state)
        : System.CreateTimer(callback, state, dueTime >= Step && dueTime < Rare ? System.UntilStep(Step, dueTime) : dueTime, period);

    // A periodic timer of the system would drift off the grid.
    private sealed class StepTimer : ITimer
    {
        private readonly ITimer _timer;
        private volatile bool _isChanged;

        public StepTimer(TimerCallback callback, object? state)
        {
            _timer = System.CreateTimer(_ => Fire(callback, state), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            Aim();
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _isChanged = true;
            return _timer.Change(dueTime, period);
        }

        public void Dispose() => _timer.Dispose();

        public ValueTask DisposeAsync() => _timer.DisposeAsync();

        private void Fire(TimerCallback callback, object? state)
        {
            if (!_isChanged)
            {
                Aim();
            }

            callback(state);
        }

        private void Aim() => _timer.Change(System.UntilStep(Step, Step / 2), Step);
    }
}
