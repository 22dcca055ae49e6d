namespace Csmr.Calls;

/// <summary>A moment at which a wait ends. Steps of the wall clock do not move it. The default value is over.</summary>
internal readonly struct Deadline
{
    // Far enough for any wait, and no sum overflows.
    private const long TicksMax = long.MaxValue / 4;

    private readonly TimeProvider? _clock;
    private readonly long _timestamp;

    private Deadline(TimeProvider clock, long timestamp) => (_clock, _timestamp) = (clock, timestamp);

    /// <summary>The time until the end; never negative.</summary>
    public TimeSpan Left => _clock?.GetTimestamp() is { } now && now < _timestamp ? _clock.GetElapsedTime(now, _timestamp) : TimeSpan.Zero;

    public bool IsOver => _clock is null || IsOverAt(_clock.GetTimestamp());

    public static Deadline After(TimeSpan time, TimeProvider clock)
    {
        var ticks = time.Ticks * ((double)clock.TimestampFrequency / TimeSpan.TicksPerSecond);
        return new Deadline(clock, clock.GetTimestamp() + (long)Math.Min(ticks, TicksMax));
    }

    /// <summary>Compares with a timestamp of the same clock, so that a loop over many deadlines reads the clock once.</summary>
    public bool IsOverAt(long timestamp) => timestamp >= _timestamp;
}
