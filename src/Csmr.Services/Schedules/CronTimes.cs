using Cronos;

namespace Csmr.Services.Schedules;

/// <summary>
/// Computes times from cron expressions. The results depend on this server's time zone data and on the library's version. So gateways and leaders use this class, and
/// <see cref="IStateMachine.Apply"/> never does.
/// </summary>
internal static class CronTimes
{
    private const string Never = "names no day that will come";
    private const string Form = "Write minute, hour, day, month and weekday, such as '30 2 * * MON-FRI'";

    /// <summary>Says what is wrong with an expression; null if it is valid.</summary>
    public static string? CheckExpression(string cron) => CronDialects.Check(CronLine.Read(cron))
        ?? (Parse(cron, out var flaw) is not { } expression ? flaw : expression.GetNextOccurrence(DateTime.UnixEpoch) is null ? Never : null);

    /// <summary>Finds the first time after a given one, or says why there is none.</summary>
    public static (long? AtMs, string? Problem) FindNext(string cron, string zone, long afterMs) =>
        Parse(cron, out var flaw) is not { } expression ? (null, $"cron {flaw}.")
        : ServerZones.FindStored(zone) is not { } known ? (null, $"timeZone {ServerZones.DescribeUnknown()}.")
        : new ZoneClock(known).FindNext(afterMs / 1000, local => FindLocal(expression, local), CronLine.Read(cron).IsPeriodic) is { } next ? (next * 1000, null)
        : (null, $"cron {Never}.");

    // The library gets local times as times of UTC, whose clocks never change.
    private static long? FindLocal(CronExpression expression, long after) =>
        expression.GetNextOccurrence(DateTimeOffset.FromUnixTimeSeconds(after), TimeZoneInfo.Utc)?.ToUnixTimeSeconds();

    private static CronExpression? Parse(string cron, out string? flaw)
    {
        var fields = cron.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        try
        {
            flaw = null;
            return CronExpression.Parse(string.Join(' ', fields), fields.Length == CronLine.FieldCount ? CronFormat.IncludeSeconds : CronFormat.Standard);
        }
        catch (Exception cause) when (cause is FormatException or ArgumentException or MissingSeedException)
        {
            flaw = $"is no cron expression ({cause.Message.Replace("\0", "", StringComparison.Ordinal)}). {Form}";
            return null;
        }
    }
}
