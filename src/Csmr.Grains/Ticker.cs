using Csmr.Calls;
using Csmr.Grains.Hosting;
using Microsoft.Extensions.Options;

namespace Csmr.Grains;

/// <summary>
/// One timer for all regular duties of a silo. With a timer for each duty, the process would wake as many times in a tick. A duty that is
/// awake runs each tick, and an idle one each beat. While all are idle, the timer fires once a second.
/// </summary>
internal sealed class Ticker : IDisposable
{
    // So many awake duties have a turn in each tick, however busy the server is.
    private const int QuickDuties = 16;

    // A leader whose ticks take so many times as long still sends its heartbeats in time for a quick follower.
    private const int SlownessMax = 4;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly TimeProvider _clock;
    private readonly ITimer _timer;
    private readonly TimeSpan _tick;
    private readonly int _beatSeconds;
    private Duty[] _duties = [];
    private Deadline _nextSecond;
    private int _second;
    private int _isTicking;
    private volatile int _awake;
    private bool _isSlow;

    /// <summary>Makes it.</summary>
    /// <param name="options">The times between two ticks and between two beats.</param>
    /// <param name="clock">The time.</param>
    public Ticker(IOptions<ReplicaOptions> options, TimeProvider clock)
    {
        (_clock, _tick, _beatSeconds) = (clock, TimeSpan.FromMilliseconds(options.Value.TickMs), options.Value.BeatSeconds);
        _timer = clock.CreateTimer(static state => ((Ticker)state!).Tick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(_tick, _tick); // only now, because a tick uses the field
    }

    /// <summary>Runs short work regularly, on any thread, never twice at a time. It does not throw. The duty begins idle.</summary>
    public Duty Add(Action work)
    {
        var duty = new Duty(this, work);
        Add(duty);
        return duty;
    }

    /// <summary>The same for work that uses its duty. The first beat may come before this method returns.</summary>
    public void Add(Duty duty)
    {
        lock (_lock)
        {
            _duties = [.. _duties, duty];
        }
    }

    /// <summary>
    /// Runs the work as turns of the grain that calls this. A tick is left out if the turn of the last one is not over. If many duties are
    /// awake, further ticks are left out after a late turn. Else their heartbeats would take the processors that the calls need.
    /// </summary>
    public Duty AddTurns(Action work)
    {
        var turns = TaskScheduler.Current;
        var isWaiting = 0;
        var queuedAt = 0L;
        var ticksToSkip = 0;
        Duty? duty = null;
        duty = new Duty(this, Queue);
        Add(duty);
        return duty;

        void Queue()
        {
            // No beat of an idle duty is left out.
            if (Volatile.Read(ref isWaiting) == 0 && (!duty!.IsAwake || --ticksToSkip < 0))
            {
                isWaiting = 1;
                queuedAt = _clock.GetTimestamp();
                _ = Task.Factory.StartNew(TakeTurn, CancellationToken.None, TaskCreationOptions.DenyChildAttach, turns);
            }
        }

        void TakeTurn()
        {
            work();
            ticksToSkip = CountTicksToSkip(_clock.GetElapsedTime(queuedAt));
            Volatile.Write(ref isWaiting, 0);
        }
    }

    /// <summary>Ends a duty.</summary>
    public void Remove(Duty duty)
    {
        lock (_lock)
        {
            _duties = [.. _duties.Where(other => other != duty)];
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    /// <summary>Counts the ticks to leave out after a turn that has ended so long after its tick.</summary>
    private int CountTicksToSkip(TimeSpan delay)
    {
        var ticksMax = Math.Clamp(_awake / QuickDuties, 1, SlownessMax);
        var ticks = Math.Min(Math.Ceiling(SlownessMax * delay / _tick), ticksMax);
        var passed = Math.Floor(delay / _tick);
        return (int)Math.Max(ticks - passed - 1, 0);
    }

    private void Tick()
    {
        // Late ticks are left out, and not made up for.
        if (Interlocked.Exchange(ref _isTicking, 1) != 0)
        {
            return;
        }

        // Each second has its share of the beats, so many idle groups do not hold up a busy one. A timer may fire a little early.
        var isNewSecond = _nextSecond.Left < _tick;
        if (isNewSecond)
        {
            (_nextSecond, _second) = (Deadline.After(_clock.UntilStep(Second, Second / 2), _clock), (_second + 1) % _beatSeconds);
        }

        var duties = Volatile.Read(ref _duties);
        for (var i = 0; i < duties.Length; i++)
        {
            if (duties[i].IsAwake || (isNewSecond && i % _beatSeconds == _second))
            {
                duties[i].Work();
            }
        }

        SetPace();
        Volatile.Write(ref _isTicking, 0);
    }

    private void SetPace()
    {
        lock (_lock)
        {
            _awake = _duties.Count(static duty => duty.IsAwake);
            var isSlow = _awake == 0;
            if (isSlow || _isSlow)
            {
                _timer.Change(isSlow ? _nextSecond.Left : _tick, isSlow ? Second : _tick);
            }

            _isSlow = isSlow;
        }
    }

    /// <summary>Regular work. Thread-safe.</summary>
    internal sealed class Duty(Ticker ticker, Action work)
    {
        private volatile bool _isAwake;

        public Action Work => work;

        /// <summary>Whether it runs each tick.</summary>
        public bool IsAwake
        {
            get => _isAwake;
            set
            {
                if (_isAwake != value)
                {
                    _isAwake = value;
                    if (value)
                    {
                        ticker.SetPace();
                    }
                }
            }
        }
    }
}
