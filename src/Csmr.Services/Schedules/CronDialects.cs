namespace Csmr.Services.Schedules;

/// <summary>Recognises cron expressions of other systems, which would mean other times here.</summary>
internal static class CronDialects
{
    /// <summary>Says how to write an expression of another system; null if it has no sign of one.</summary>
    public static string? Check(CronLine line) => line.Fields switch
    {
        var fields when Array.Exists(fields, static text => text.StartsWith("CRON_TZ=", StringComparison.Ordinal) || text.StartsWith("TZ=", StringComparison.Ordinal)) =>
            "has a time zone. Give the zone as timeZone, and only the times as cron",
        { Length: CronLine.FieldCount + 1 } => "has seven fields. Leave out the year: the fields are second, minute, hour, day, month and weekday",
        { Length: not CronLine.FieldCount } => null,
        var fields when fields.Where(static (_, field) => field is not (CronLine.Day or CronLine.Weekday)).Any(static text => text.Contains('?', StringComparison.Ordinal)) =>
            "has a '?' outside of the day and the weekday. If the expression ends with a year, as in Amazon EventBridge, leave out the year and write weekdays as names: '0 12 ? * MON-FRI'",
        [.., "?", _, var weekday] when line.HasSeconds && CountsFromOne(weekday) =>
            "has a '?' and a weekday as a number. Quartz counts Sunday as 1, and other systems count Monday as 1. Write weekdays as names: MON-FRI, FRIL, MON#2",
        _ => null,
    };

    /// <summary>Says how to write an expression that names days and weekdays; null if it does not, or if it has seconds, which the cron of Unix lacks.</summary>
    public static string? CheckDays(CronLine line) => line is { HasSeconds: false, Fields: [_, _, _, [not ('*' or '?'), ..], _, [not ('*' or '?'), ..]] }
        ? "names both a day and a weekday. To run if one of them matches, as the cron of Unix does, make two schedules. To run if both match, write the second in front: '0 30 2 13 * FRI'"
        : null;

    // The numbers after '#' and '/' are no weekdays. Quartz has no weekday 0.
    private static bool CountsFromOne(string weekday)
    {
        string[] numbers = [.. weekday.Split(',').SelectMany(static item => item.Split('#', '/', 'L')[0].Split('-')).Where(static value => value is [>= '0' and <= '9', ..])];
        return numbers.Length > 0 && !numbers.Contains("0", StringComparer.Ordinal);
    }
}
