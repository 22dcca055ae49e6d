namespace Csmr.Calls;

/// <summary>
/// Suggests the logical clock at which all groups of an atomic call should propose it (M6). Only speed depends on it, so gateways need not agree. They go by the times of the
/// groups, which are nearly the same for all gateways, and not by wall clocks. Safe for concurrent use.
/// </summary>
internal sealed class ClockSuggestions
{
    // Groups take no clock that is further ahead of their time.
    private const long AheadUsMax = 1_000_000;

    // A late call gets its group's next clock. That one should not be the clock of the next suggestion.
    private const long Gap = 8;

    private long _last;

    /// <summary>
    /// The next suggestion. It is larger than the last one, unless that was too far ahead to be of use, as the first one may be before a group has told its time.
    /// </summary>
    /// <param name="groupTimeMs">The time of the call's groups, the latest of them.</param>
    /// <returns>The clock, in microseconds.</returns>
    public long Next(long groupTimeMs)
    {
        while (true)
        {
            var last = Volatile.Read(ref _last);
            var now = groupTimeMs * 1_000;
            var next = last < now || last - now > AheadUsMax ? now : last + Gap;
            if (Interlocked.CompareExchange(ref _last, next, last) == last)
            {
                return next;
            }
        }
    }
}
