using Cronos;

namespace Csmr.Services.Schedules;

/// <summary>
/// Computes times from cron expressions. The results depend on this server's time zone data and on the library's version. So gateways and leaders use this class, and
/// <see cref="ScheduleMachine.Apply"/> never does.
/// </summary>
internal static class CronTimes
{
    private const int FieldsWithSeconds = 6;
    private const string UnknownZone = "is no time zone of this server. Use a name such as Europe/Berlin or UTC; the server needs the package tzdata";
    private const string Never = "names no day that will come";

    /// <summary>Says what is wrong with an expression; null if it is valid.</summary>
    public static string? CheckExpression(string cron) =>
        Parse(cron, out var flaw) is not { } expression ? flaw : expression.GetNextOccurrence(DateTime.UnixEpoch) is null ? Never : null;

    /// <summary>Says what is wrong with the name of a time zone; null if this server knows it.</summary>
    public static string? CheckZone(string zone) => FindZone(zone) is null ? UnknownZone : null;

    /// <summary>Finds the first time after a given one, or says why there is none.</summary>
    public static (long? AtMs, string? Problem) FindNext(string cron, string zone, long afterMs) =>
        Parse(cron, out var flaw) is not { } expression ? (null, $"cron {flaw}.")
        : FindZone(zone) is not { } known ? (null, $"timeZone {UnknownZone}.")
        : expression.GetNextOccurrence(DateTimeOffset.FromUnixTimeMilliseconds(afterMs), known) is { } next ? (next.ToUnixTimeMilliseconds(), null)
        : (null, $"cron {Never}.");

    private static CronExpression? Parse(string cron, out string? flaw)
    {
        var fields = cron.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        try
        {
            flaw = null;
            return CronExpression.Parse(string.Join(' ', fields), fields.Length == FieldsWithSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard);
        }
        catch (Exception cause) when (cause is FormatException or ArgumentException or MissingSeedException)
        {
            flaw = $"is no cron expression ({cause.Message.Replace("\0", "", StringComparison.Ordinal)}). Write minute, hour, day, month and weekday, such as '30 2 * * MON-FRI'";
            return null;
        }
    }

    // On Linux, the names are those of files, so the look-up by name depends on the letter case.
    private static TimeZoneInfo? FindZone(string name) => TimeZoneInfo.TryFindSystemTimeZoneById(name.Trim(), out var zone)
        ? zone
        : TimeZoneInfo.GetSystemTimeZones(skipSorting: true).FirstOrDefault(known => known.Id.Equals(name.Trim(), StringComparison.OrdinalIgnoreCase));
}
