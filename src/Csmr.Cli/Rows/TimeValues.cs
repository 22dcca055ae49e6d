using System.Globalization;
using System.Text.RegularExpressions;

namespace Csmr.Cli.Rows;

/// <summary>Reads dates, times and durations as spreadsheets and databases save them.</summary>
internal sealed partial class TimeValues
{
    /// <summary>The units of <c>--duration-unit</c>, with their ticks.</summary>
    public static readonly OrderedDictionary<string, long> Units = new()
    {
        ["milliseconds"] = TimeSpan.TicksPerMillisecond,
        ["seconds"] = TimeSpan.TicksPerSecond,
        ["minutes"] = TimeSpan.TicksPerMinute,
        ["hours"] = TimeSpan.TicksPerHour,
        ["days"] = TimeSpan.TicksPerDay,
    };

    private const string SpanForm = "is no duration such as 01:30:00, or 2.00:00:00 for two days.";

    private static readonly string[] Clocks = ["", " H:mm", " H:mm:ss", " h:mm tt", " h:mm:ss tt"];
    private static readonly string[] PlainDates =
        ["yyyy-M-d", "yyyy/M/d", "d.M.yyyy", "d MMM yyyy", "d-MMM-yyyy", "MMM d, yyyy", "d MMMM yyyy", "MMMM d, yyyy"];

    private readonly ImportOptions _options;
    private readonly string[] _formats;
    private readonly DateTimeFormatInfo _calendar = new();

    public TimeValues(ImportOptions options)
    {
        _options = options;
        var dates = options.DateFormat is { } format ? [format] : PlainDates;
        _formats = [.. dates.SelectMany(static date => Clocks.Select(clock => date + clock)), "yyyy-MM-dd", "s"];
        if (options.FirstYear is { } year)
        {
            _calendar.Calendar = new GregorianCalendar { TwoDigitYearMax = year + 99 };
        }
    }

    /// <summary>Returns null, or what is wrong with the text.</summary>
    /// <exception cref="RowFileException">The order of its day, month and year is not known.</exception>
    public string? TryReadTime(string text, bool isDate, CellPlace place, out string time)
    {
        // An export has this form, with its offset. The class reads it.
        if (text is [_, _, _, _, '-', _, _, '-', _, _, 'T' or ' ', _, _, ':', ..] && !isDate && !text.EndsWith('M'))
        {
            time = PlaceOfColon().Replace(text, ":");
            return null;
        }

        var isRead = DateTime.TryParseExact(text, _formats, _calendar, DateTimeStyles.None, out var read);
        if (!isRead && _options.DateFormat is null && OtherDate().IsMatch(text))
        {
            throw place.Ask(
                "is a date, but the order of its parts or its century is not known. Say its form, such as --date-format M/d/yyyy");
        }

        time = read.ToString(isDate ? "yyyy-MM-dd" : "s", CultureInfo.InvariantCulture);
        if (isRead && (!isDate || read == read.Date))
        {
            return null;
        }

        return _options.DateFormat is { } format
            ? $"is no {(isDate ? "date" : "time")} in the form {format}."
            : $"is no {(isDate ? "date such as 2030-01-31" : "time such as 2030-01-31 12:00")}. Say another form with --date-format.";
    }

    /// <summary>Reads a duration with colons. Returns null, or what is wrong with the text.</summary>
    /// <exception cref="RowFileException">It has two parts, and their units are not known.</exception>
    public string? TryReadSpan(string text, CellPlace place, out string span)
    {
        span = "";
        if (Span().Match(text) is not { Success: true, Groups: var parts })
        {
            return SpanForm;
        }

        var unit = TimeSpan.TicksPerHour;
        if (!parts["third"].Success)
        {
            unit = _options.DurationUnit is "hours" or "minutes" ? Units[_options.DurationUnit] : throw place.Ask(
                "could begin with hours or with minutes. Say --duration-unit hours or --duration-unit minutes");
        }

        var ticks = (Read("days") * TimeSpan.TicksPerDay) + (Read("first") * unit) + (Read("second") * (unit / 60))
            + (Read("third") * TimeSpan.TicksPerSecond);
        return TryFormat(text.StartsWith('-') ? -ticks : ticks, out span);

        decimal Read(string part) => parts[part].Success ? decimal.Parse(parts[part].ValueSpan, CultureInfo.InvariantCulture) : 0;
    }

    /// <summary>Reads a duration that is a number of JSON. Returns null, or what is wrong with it.</summary>
    /// <exception cref="RowFileException">Its unit is not known.</exception>
    public string? TryReadCount(string number, CellPlace place, out string span)
    {
        span = "";
        if (!decimal.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out var count) || Math.Abs(count) > 1e15m)
        {
            return SpanForm;
        }

        var unit = _options.DurationUnit is { } name ? Units[name] : 0;
        return unit > 0 || count == 0
            ? TryFormat(count * unit, out span)
            : throw place.Ask($"is a duration without a unit. Say --duration-unit with one of these: {string.Join(", ", Units.Keys)}");
    }

    private static string? TryFormat(decimal ticks, out string span)
    {
        var fits = ticks is >= long.MinValue and <= long.MaxValue;
        span = fits ? new TimeSpan((long)decimal.Round(ticks)).ToString("c", CultureInfo.InvariantCulture) : "";
        return fits ? null : SpanForm;
    }

    [GeneratedRegex(@"(?<=:[0-9.]+[-+][0-9]{2})(?=[0-9]{2}$)", RegexOptions.CultureInvariant, matchTimeoutMilliseconds: 1000)]
    private static partial Regex PlaceOfColon();

    // The day and the month could change places, or the year lacks its century.
    [GeneratedRegex(
        @"^([0-9]{1,2}[-/][0-9]{1,2}[-/][0-9]{4}|[0-9]{1,2}[-/. ]([0-9]{1,2}|[A-Za-z]{3})[-/. ][0-9]{2})( |$)",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex OtherDate();

    [GeneratedRegex(
        @"^-?((?<days>[0-9]{1,8})\.(?=.*:.*:))?(?<first>[0-9]{1,9}):(?<second>[0-5]?[0-9])"
            + @"(:(?<third>[0-5]?[0-9](\.[0-9]{1,7})?))?$",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Span();
}
