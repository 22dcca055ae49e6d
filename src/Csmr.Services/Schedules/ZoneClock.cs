namespace Csmr.Services.Schedules;

/// <summary>
/// Finds the moments at which the clocks of a time zone show certain times. It asks the zone only for its offset at a moment. The other answers of <see cref="TimeZoneInfo"/> are wrong
/// if a zone's data call its winter time the daylight time, as those of Dublin do. All times are seconds since 1970-01-01.
/// </summary>
internal sealed class ZoneClock(TimeZoneInfo zone)
{
    // The changes of a zone are more than a day apart, and none moves the clocks by more than a day.
    private const long DaySeconds = 86_400;
    private const int LastListedYear = 2037;

    private static readonly DateTimeOffset FarJanuary = new(2100, 1, 15, 0, 0, 0, TimeSpan.Zero);

    private bool HasSummerInJanuary => zone.GetUtcOffset(FarJanuary) > zone.GetUtcOffset(FarJanuary.AddMonths(6));

    /// <summary>Finds the first moment after a given one. If the clocks go forward over a local time, its moment is the change.</summary>
    /// <param name="after">The given moment.</param>
    /// <param name="findLocal">Finds the first wanted local time after a local time; null if there is none.</param>
    /// <param name="repeats">Whether a local time counts again after the clocks have gone back.</param>
    /// <returns>The moment; null if there is none.</returns>
    public long? FindNext(long after, Func<long, long?> findLocal, bool repeats)
    {
        var (from, offset) = (after, GetOffset(after));
        var passed = after + offset;
        if (!repeats && FindChange(after - DaySeconds, after) is { } last)
        {
            passed = Math.Max(passed, last - 1 + GetOffset(last - 1));
        }

        while (findLocal(passed) is { } local)
        {
            var found = FindChange(from, Math.Min(from + DaySeconds, local - offset));
            if (found is null)
            {
                // Further changes matter only if they are near the local time.
                from = Math.Max(from, local - (3 * DaySeconds));
                offset = GetOffset(from);
                found = FindChange(from, local - offset);
            }

            if (found is not { } change)
            {
                return local - offset;
            }

            var next = GetOffset(change);
            if (local < change + next)
            {
                return change;
            }

            (from, passed) = (change, change - 1 + (repeats ? next : Math.Max(offset, next)));
        }

        return null;
    }

    /// <summary>Finds the same date and weekday, in a given year or before it.</summary>
    private static DateTimeOffset FindListed(DateTimeOffset time, int lastYear) => Enumerable.Range(time.Year - lastYear, 28)
        .Select(years => time.AddYears(-years))
        .First(earlier => earlier.DayOfWeek == time.DayOfWeek);

    /// <summary>Finds the first moment with another offset, after one moment and up to another.</summary>
    private long? FindChange(long after, long upTo)
    {
        var (offset, high) = (GetOffset(after), after);
        while (GetOffset(high) == offset)
        {
            if (high >= upTo)
            {
                return null;
            }

            (after, high) = (high, Math.Min(high + DaySeconds, upTo));
        }

        while (high - after > 1)
        {
            var middle = after + ((high - after) / 2);
            (after, high) = GetOffset(middle) == offset ? (middle, high) : (after, middle);
        }

        return high;
    }

    /// <summary>
    /// The data list the changes up to 2037, and then give a rule. .NET misses a change by a day or two if the rule's time is outside of 0:00 to 23:59, as in Cairo and Santiago.
    /// So near a change, a listed year with the same weekdays and the same change decides.
    /// </summary>
    private long GetOffset(long moment)
    {
        var time = DateTimeOffset.FromUnixTimeSeconds(moment);
        if (time.AddDays(3).Year > LastListedYear && HasSummerInJanuary)
        {
            // .NET 11 misses the winter of these zones in the year in which the rule begins.
            time = FindListed(time, LastListedYear - 1);
        }
        else if (time.Year > LastListedYear && GetOffsetsAround(time) is var around && around.Before != around.After)
        {
            var listed = FindListed(time, LastListedYear);
            time = GetOffsetsAround(listed) == around ? listed : time;
        }

        return (long)zone.GetUtcOffset(time).TotalSeconds;
    }

    private (TimeSpan Before, TimeSpan After) GetOffsetsAround(DateTimeOffset time) => (zone.GetUtcOffset(time.AddDays(-3)), zone.GetUtcOffset(time.AddDays(3)));
}
