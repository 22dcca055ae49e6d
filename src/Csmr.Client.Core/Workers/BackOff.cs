namespace Csmr.Client;

/// <summary>Delays that double with each failure.</summary>
internal static class BackOff
{
    private static readonly TimeSpan OutagePauseMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ErrorPauseMax = TimeSpan.FromSeconds(30);

    public static TimeSpan After(long failures, TimeSpan first, TimeSpan max) =>
        TimeSpan.FromTicks((long)Math.Min(first.Ticks * Math.Pow(2, Math.Clamp(failures - 1, 0, 62)), max.Ticks));

    /// <summary>The pause after a failed call. An outage ends by itself, but a wrong call needs a person.</summary>
    public static TimeSpan AfterCall(Exception cause, long failures)
    {
        var pause = After(failures, LeaseKeeper.RetryPause, IsOutage(cause) ? OutagePauseMax : ErrorPauseMax);
        return cause is CsmrException { RetryAfter: { } asked } && asked > pause ? asked : pause;
    }

    public static bool IsOutage(Exception cause) => cause is CsmrUnavailableException or CsmrOutcomeUnknownException;

    public static long ToSeconds(TimeSpan time) => (long)Math.Ceiling(time.TotalSeconds);
}
