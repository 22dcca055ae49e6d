using System.Globalization;

namespace Csmr.Services.Schedules;

/// <summary>The fields of a cron expression. Replicas compare expressions with this class, so it uses no library, and a change of its answers needs a new level.</summary>
/// <param name="Fields">Second, minute, hour, day, month and weekday, in capital letters. A wrong expression may have another number of fields.</param>
/// <param name="HasSeconds">Whether the text has the field of the seconds.</param>
internal sealed record CronLine(string[] Fields, bool HasSeconds)
{
    public const int FieldCount = 6;
    public const int Day = 3;
    public const int Month = 4;
    public const int Weekday = 5;

    private static readonly (int First, int Last)[] Bounds = [(0, 59), (0, 59), (0, 23), (1, 31), (1, 12), (0, 7)];
    private static readonly string[] MonthNames = ["JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"];
    private static readonly string[] WeekdayNames = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];

    /// <summary>Whether the time of day has a wildcard, a range or a step. Such a schedule runs in both passes of an hour that the clocks repeat.</summary>
    public bool IsPeriodic => Fields.Take(Day).Any(static text => text.AsSpan().ContainsAny("*?-/"));

    public static CronLine Read(string cron)
    {
        var text = ToUpper(cron.Trim()) switch
        {
            "@EVERY_SECOND" => "* * * * * *",
            "@EVERY_MINUTE" => "* * * * *",
            "@HOURLY" => "0 * * * *",
            "@DAILY" or "@MIDNIGHT" => "0 0 * * *",
            "@WEEKLY" => "0 0 * * 0",
            "@MONTHLY" => "0 0 1 * *",
            "@YEARLY" or "@ANNUALLY" => "0 0 1 1 *",
            var other => other,
        };
        var fields = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return fields.Length == FieldCount - 1 ? new CronLine(["0", .. fields], HasSeconds: false) : new CronLine(fields, fields.Length == FieldCount);
    }

    /// <summary>Whether two expressions name the same seconds, minutes, hours, days, months and weekdays.</summary>
    public static bool AreSame(string one, string other) => Read(one).Describe().SequenceEqual(Read(other).Describe(), StringComparer.Ordinal);

    /// <summary>Converts only the letters of ASCII, because the rules for others differ between runtimes.</summary>
    public static string ToUpper(string text) => string.Concat(text.Select(static letter => char.IsAsciiLetterLower(letter) ? (char)(letter - 'a' + 'A') : letter));

    private IEnumerable<string> Describe() => Fields.Length != FieldCount ? Fields : Fields.Select(Describe);

    private static string Describe(string text, int field)
    {
        // The last or the nth weekday of a month: FRIL, 5#2.
        var end = field != Weekday ? text.Length : text.IndexOfAny(['L', '#']) is > 0 and var at ? at : text.Length;
        var values = 0UL;
        foreach (var item in text[..end].Split(','))
        {
            if (ReadItem(item, field) is not { } more)
            {
                return $"text {text}";
            }

            values |= more;
        }

        return string.Create(CultureInfo.InvariantCulture, $"values {values} {text[end..]}");
    }

    /// <summary>Reads a value, a range or a step.</summary>
    /// <returns>One bit for each value; null if the item has another form.</returns>
    private static ulong? ReadItem(string item, int field)
    {
        var ((first, last), parts) = (Bounds[field], item.Split('/'));
        var (from, to) = parts[0].Split('-') switch
        {
            ["*" or "?"] => (first, last),
            [var only] => (ReadValue(only, field), parts.Length > 1 ? last : ReadValue(only, field)),
            [var start, var stop] => (ReadValue(start, field), ReadValue(stop, field)),
            _ => (-1, -1),
        };
        var step = parts switch { [_] => 1, [_, var text] => ReadNumber(text), _ => -1 };
        if (Math.Min(from, to) < first || Math.Max(from, to) > last || step < 1 || (from > to && step > 1))
        {
            return null;
        }

        // A range may pass the end of its field: FRI-MON. Sunday is both 0 and 7.
        return Enumerable.Range(first, last - first + 1)
            .Where(value => from <= to ? value >= from && value <= to && (value - from) % step == 0 : value >= from || value <= to)
            .Aggregate(0UL, (values, value) => values | (1UL << (field == Weekday ? value % 7 : value)));
    }

    private static int ReadValue(string text, int field) =>
        Array.IndexOf(field == Month ? MonthNames : field == Weekday ? WeekdayNames : [], text) is >= 0 and var index ? index + Bounds[field].First : ReadNumber(text);

    private static int ReadNumber(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
}
